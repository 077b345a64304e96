"""A program that uses files in each way that a job reports; each JDK must report the same."""

from __future__ import annotations

from tests.support.programs.submissions import JUNIT5, list_verdicts, submit

_USES = [
    ('new FileReader("data/a.txt").close();', "read", "data/a.txt"),
    ('Files.readString(Path.of("/tmp/data/../data/b.txt"));', "read", "data/b.txt"),
    ('Stock.class.getResourceAsStream("/data/c.txt").close();', "read", "data/c.txt"),
    ('Files.readString(Path.of("want.txt"));', "read", "want.txt"),
    ('new File("data").list();', "examined", "data"),
    ('Files.exists(Path.of("data/d.txt"));', "examined", "data/d.txt"),
    ('new FileReader("none.txt");', "missing", "none.txt"),
    ('Files.writeString(Path.of("none/out.txt"), "");', "missing", "none/out.txt"),
    ('new FileWriter("data/out.txt").close();', "written", "data/out.txt"),
    ('Files.delete(Path.of("own.txt"));', "written", "own.txt"),
    ('new RandomAccessFile("data/a.txt", "rw");', "read_only", "data/a.txt"),
    ('new File("data/b.txt").delete();', "read_only", "data/b.txt"),
    ('Files.move(Path.of("data/c.txt"), Path.of("c.txt"));', "read_only", "data/c.txt"),
]


def check_file_uses(java):
    """Assert that each use has its kind, path and line, and that the harness's own are left out."""
    lines = "\n".join(f"try {{ {code} }} catch (Exception refused) {{ }}" for code, *_ in _USES)
    stock = f"import java.io.*; import java.nio.file.*; class Stock {{ static void run() {{\n{lines} }} }}"
    test = f"""{JUNIT5} class StockTest {{ @Test void a() throws Exception {{
        Stock.run(); new java.io.FileReader("want.txt").close(); }} }}"""
    data = dict.fromkeys(["want.txt", "unused.txt", *(f"data/{name}.txt" for name in "abcd")], "")
    files, tests = {"Stock.java": stock, "own.txt": ""}, {"StockTest.java": test, **data}
    outcome = submit(java, files, tests, watches_files=True, protected=True, secret_files=tuple(data)[:2])
    assert list_verdicts(outcome) == {"StockTest.a": "passed"}, outcome
    found = {(use.kind, use.path, use.file, use.line) for use in outcome.file_uses}
    wanted = {(kind, path, "Stock.java", line) for line, (_, kind, path) in enumerate(_USES, 2)}
    assert wanted <= found
    assert [use.path for use in outcome.file_uses if use.kind == "read" and not use.by_program] == [
        "want.txt"
    ]
