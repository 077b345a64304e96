"""The texts of a program that may be paths. In each program, `a` is the text in question."""

import pytest

from cluster.source.path_texts import can_open_files, find_path_texts

OPENS_ANY_TEXT = "new FileReader(names.get(0));"


def find(code, arguments=(), **options):
    statements, _, members = code.partition("###")
    source = f"class A {{ public static void main(String[] args) {{ {statements} }} {members} }}"
    return find_path_texts([source], arguments, **options)


@pytest.mark.parametrize(
    "code",
    [
        'new Scanner(new java.io.File("a"));',
        'System.out.println(Files.readString(Path.of("a")));',
        'new ImageIcon("a");',
        'Paths.get("", "a");',
        'course.Settings.file = "a";',
        'String s = in.nextLine(); if (List.of("a").contains(s)) new FileReader(s);',
        'Toolkit.getDefaultToolkit().getImage("a");',
        'FileSystems.getDefault().getPath("a");',
        'new FileWriter("a", true);',
        'new FileOutputStream(new File("a"), appends);',
        'Files.writeString(Path.of("a"), text, StandardOpenOption.APPEND);',
        'Files.write(Path.of("a"), bytes, StandardOpenOption.CREATE);',
        'Files.copy(Path.of("a"), target);',
        'File f = new File("a"); if (f.exists()) return; new PrintWriter(f);',
        'String s; s = args.length > 0 ? args[0] : "a"; new FileReader(s);',
        'String t = "b", s = "a"; new FileReader(s.trim());',
        'String[] all = {"b", "a"}; for (String s : all) new FileReader(s);',
        'String[][] all = {{"b"}, {"a"}}; new FileReader(all[1][0]);',
        'all[0] = "a"; new FileReader(other[0]);',
        'Stream.of("a").map(File::new);',
        'String s = "b"; List.of("a").forEach(s -> new File(s));',
        'List.of("a").forEach(A::load); ### static void load(String s) { new File(s); }',
        'print("a"); ### static void print(String s) throws IOException { new FileReader(s); }',
        'IO.print("a"); ### class IO { static void print(String s) { new FileReader(s); } }',
        'new A().contains("a"); ### boolean contains(String s) { new FileReader(s); }',
        'load(1, "b", "a"); ### static void load(int n, String... all) { new File(all[n]); }',
        'load(new HashMap<K, V>(), "a"); ### static void load(Map<K, V> m, String s) { new File(s); }',
        'new File(name()); ### static String name() { return "a"; }',
        'new File(switch (n) { case 1 -> "a"; default -> "b"; });',
        'var s = switch (n) { default: yield "a"; }; new File(s);',
        'new File(new R("a").name()); ### record R(String name) { }',
        '### enum E { X("a"); final String s; E(String t) { this.s = t; } void f() { new File(s); } }',
        '### class Icon extends ImageIcon { Icon() { super("a"); } }',
        'new File(A.NAME); ### static final String NAME = "a";',
        'var b = new StringBuilder(); b.append("a"); new File(b + "");',
        'Object o = "a"; if (o instanceof String s) new File(s);',
        'String s = in.nextLine(); if (s.equals("a")) new FileReader(s);',
        'String s = in.nextLine(); switch (s) { case "a", "b": new FileReader(s); }',
        'for (File f : new File(".").listFiles()) if ("a".equals(f.getName())) new Scanner(f);',
        'javax.xml.parsers.DocumentBuilder b = null; b.parse("a");',
        'new java.util.zip.ZipFile("a");',
        '### @CsvFileSource(resources = {"a"}) void test(int n) { }',
    ],
)
def test_a_text_that_may_reach_a_reader_is_read(code):
    assert "a" in find(code).read


@pytest.mark.parametrize(
    "code",
    [
        'new PrintWriter(System.out, true).println("a");',
        'System.out.printf("%s", n > 1 ? "a" : "b");',
        'System.out.println(String.format("%9s", "a".toUpperCase()));',
        'String title = "a"; title += n; writer.write(title);',
        'show("a"); ### static void show(String s) { System.out.println(s); }',
        'IO.print("a"); ### class IO { static void print(String s) { System.out.print(s); } }',
        'System.out.print("a"); ### static void print(String s) { new FileReader(s); }',
        'if (word.equals("a") || "a".endsWith(".csv") || word == "a") list.add(word);',
        'switch (word) { case "a": break; } switch (word) { case "b", "a" -> f(); }',
    ],
)
def test_a_text_that_is_only_printed_or_compared_is_no_path_whatever_else_is_opened(code):
    texts = find(OPENS_ANY_TEXT + code)
    assert "a" not in texts.read + texts.written


@pytest.mark.parametrize(
    "code",
    [
        'new PrintStream(new File("a"));',
        'new PrintWriter(new BufferedWriter(new FileWriter("a", false)));',
        'File f = new File("a"); f.getParentFile().mkdirs(); new FileWriter(f); out.println(f.getName());',
        'Path p = Paths.get("a"); Files.write(p, lines, StandardCharsets.UTF_8);',
        'Files.copy(source, Path.of("a"));',
        'ImageIO.write(image, "png", new File("a"));',
        'copy("b", "a"); ### static void copy(String s, String t) { new FileReader(s); new Formatter(t); }',
    ],
)
def test_a_file_that_is_only_overwritten_is_not_read(code):
    texts = find(OPENS_ANY_TEXT + code)
    assert ("a" in texts.read, "a" in texts.written) == (False, True)


@pytest.mark.parametrize("opened", ['"b"', "in.nextLine()", '"b" + n'])
def test_stored_texts_and_arguments_are_not_read_if_all_paths_have_other_origins(opened):
    assert "a" not in find(f'list.add("a"); int n = f(); new Scanner(new File({opened}));', ["a"]).read


def test_only_with_a_library_may_a_program_without_file_classes_read_its_texts():
    code = 'new In("a"); StdOut.println("b");'
    assert (find(code, ["c"]).read, find(code, ["c"], has_libraries=True).read) == ((), ("c", "a"))
    assert can_open_files(["import edu.course.In;"])
    assert not can_open_files(["import java.util.*; import own.B;", "package own; class B { }"])


@pytest.mark.parametrize("path", ['DIR + "/a"', 'DIR, "a"', '"d" + File.separator + "a"'])
def test_constant_parts_of_a_path_name_the_file_and_not_its_folder(path):
    assert find(f'new File({path}); ### static String DIR = "d";').read == ("d/a",)


def test_deep_nesting_needs_no_recursion():
    assert find("new File(" * 2000 + '"a"' + ")" * 2000).read == ("a",)
