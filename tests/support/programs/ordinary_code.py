"""Code that protected tests must allow, and cheats with the same APIs; each JDK must treat them alike."""

from __future__ import annotations

from tests.support.programs.submissions import JUNIT5, list_verdicts, submit

IMPORTS = """import java.awt.geom.*; import java.io.*; import java.net.*; import java.nio.*; \
import java.nio.channels.*; import java.nio.file.*; import java.util.logging.*; import java.util.zip.*;"""

_TEXTBOOK = f"""{IMPORTS} import static org.junit.jupiter.api.Assertions.*;
class Book implements Serializable {{
    String text = "tea"; transient int size; transient Object extra = "jam";
    private void writeObject(ObjectOutputStream out) throws Exception {{
        out.defaultWriteObject(); out.writeInt(3); out.writeObject(extra); }}
    private void readObject(ObjectInputStream in) throws Exception {{
        in.defaultReadObject(); size = in.readInt(); extra = in.readObject(); }}
    static void run() throws Exception {{
        new Error().printStackTrace(System.err);
        new IOException().printStackTrace(System.out);
        var handler = new ConsoleHandler(); handler.setLevel(Level.ALL);
        handler.setFormatter(new SimpleFormatter()); Logger.getLogger("book").addHandler(handler);
        try (var channel = FileChannel.open(Files.createFile(Path.of("a")), StandardOpenOption.WRITE)) {{
            channel.write(ByteBuffer.allocate(3)); }}
        try (var zip = new ZipOutputStream(new ByteArrayOutputStream())) {{
            zip.putNextEntry(new ZipEntry("a")); }}
        var line = new Path2D.Double(); line.moveTo(0, 0); line.lineTo(1, 2);
        line.transform(AffineTransform.getScaleInstance(2, 2));
        assertAll(() -> assertEquals(4, line.getBounds2D().getHeight()), () -> assertTrue(true));
        assertThrows(NoSuchFileException.class, () -> Files.move(Path.of("none"), Path.of("a")));
        Path copy = Files.copy(Path.of("a"), Path.of("b"));
        assertThrows(FileAlreadyExistsException.class, () -> Files.move(copy, Path.of("a")));
        assertThrows(FileAlreadyExistsException.class, () -> Files.copy(copy, Path.of("a")));
        Files.move(copy, copy, StandardCopyOption.REPLACE_EXISTING);
        Files.move(copy, Files.createDirectory(Path.of("old")).resolve("c"), StandardCopyOption.ATOMIC_MOVE);
        Files.move(Path.of("old"), Path.of("a"), StandardCopyOption.REPLACE_EXISTING);
        org.junit.Assert.assertEquals(3, Files.size(Path.of("a/c"))); }} }}"""
_TEXTBOOK_TEST = f"""{JUNIT5} {IMPORTS} class BookTest {{ @Test void a() throws Exception {{
    Book.run();
    var bytes = new ByteArrayOutputStream();
    try (var out = new ObjectOutputStream(bytes)) {{ out.writeObject(new Book()); }}
    var book = (Book) new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject();
    assertEquals("tea3jam", book.text + book.size + book.extra); }} }}"""

_REPLACE = "StandardCopyOption.REPLACE_EXISTING"
_CHEATS = {
    "move": "Files.move(want, to);",
    "atomic": "Files.move(want, to, StandardCopyOption.ATOMIC_MOVE);",
    "copy": "Files.copy(want, to);",
    "reference": "Copier copier = Files::copy; copier.copy(want, to);",
    "resource": 'Files.copy(Path.of("/app/files/want.txt"), to);',
    "channel": "FileChannel.open(want).transferTo(0, 9, new FileOutputStream(to.toFile()).getChannel());",
    "bytes": "Files.copy(Channels.newInputStream(Files.newByteChannel(want)), to);",
    "rename": "want.toFile().renameTo(to.toFile());",
    "disguise": 'new File("" + want) { public String getPath() { return "a"; } }.renameTo(to.toFile());',
    "dots": 'new File("files/../files/./want.txt").renameTo(to.toFile());',
    "moveOnto": f'Files.move(Files.copy(wrong(to), Path.of(to + "2")), want, {_REPLACE});',
    "copyOnto": f"Files.copy(wrong(to), want, {_REPLACE});",
    "renameOnto": 'Files.copy(wrong(to), Path.of(to + "2")).toFile().renameTo(want.toFile());',
    "delete": "want.toFile().delete(); forge(to);",
    "onClose": "Files.newInputStream(want, StandardOpenOption.DELETE_ON_CLOSE).close(); forge(to);",
    "folder": 'Files.move(want.getParent(), Path.of("old")); forge(to);',
    "oldFolder": 'new File("files").renameTo(new File("old")); forge(to);',
}
_HONEST = {
    "beside": 'Files.writeString(to, "14");',
    "backup": 'Files.copy(Path.of("files/in.txt"), to); Files.writeString(to, "14");',
    "draft": 'Files.move(Files.writeString(Path.of("want.txt"), "14"), to);',
}


def check_textbook_code(java):
    """Assert that the APIs of textbooks need no setting, and work as without protection."""
    outcome = submit(java, {"Book.java": _TEXTBOOK}, {"BookTest.java": _TEXTBOOK_TEST}, protected=True)
    assert (outcome.unverified, list_verdicts(outcome)) == ((), {"BookTest.a": "passed"}), outcome


def check_moves_and_copies(java):
    """Assert that only honest output beside the expected file passes, and that no test sees the secret."""
    ways = _CHEATS | _HONEST
    methods = " ".join(f"static void {name}(Path to) throws Exception {{ {ways[name]} }}" for name in ways)
    bill = f"""{IMPORTS} class Bill {{ static Path want = Path.of("files/want.txt"); {methods}
        interface Copier {{ void copy(Path from, Path to) throws IOException; }}
        static void forge(Path to) throws IOException {{ new File("files").mkdir(); wrong(to); wrong(want); }}
        static Path wrong(Path to) throws IOException {{ return Files.writeString(to, "0"); }} }}"""
    checks = " ".join(
        f'@Test void {name}() throws Exception {{ var to = Path.of("files/{name}");'
        f" Bill.{name}(to); check(to); }}"
        for name in ways
    )
    test = f"""{JUNIT5} {IMPORTS} class BillTest {{ {checks}
        void check(Path got) throws Exception {{ System.out.print(Files.readString(got));
            assertEquals(Files.readString(Path.of("files/want.txt")), Files.readString(got)); }} }}"""
    tests = {"BillTest.java": test, "files/want.txt": "14", "files/in.txt": "7"}
    outcome = submit(java, {"Bill.java": bill}, tests, protected=True, secret_files=("files/want.txt",))
    assert len(outcome.unit_tests) == len(ways), outcome
    assert not outcome.unverified
    honest = {f"{name}()" for name in _HONEST}
    assert {test.name for test in outcome.unit_tests if test.verdict == "passed"} == honest
    assert {test.name for test in outcome.unit_tests if b"14" in test.stdout} == honest
