"""Cases of `javacluster run`: programs that find their data files, although the command names none."""

from functools import partial

from tests.releases.differential.case import Case

_APP = """import java.io.*; import java.nio.file.*; import java.util.*;
public class App {
    static final String FOLDER = "data";
    static void print(String name) throws Exception { System.out.println(Files.readString(Path.of(name))); }
    public static void main(String[] args) throws Exception { %s }
}
"""
_FILES = {name: name for name in ("a.txt", "day1.txt", "day2.txt", "data/b.txt", "data/c.txt", "out/.hidden")}
_PROGRAMS = {
    "literal": 'System.out.println(new Scanner(new File("a.txt")).next());',
    "argument": "print(args[0]);",
    "constant": 'print(FOLDER + "/b.txt");',
    "computed": 'for (int day = 1; day < 3; day++) print("day" + day + ".txt");',
    "listed": "for (var name : new TreeSet<>(List.of(new File(FOLDER).list()))) print(FOLDER + '/' + name);",
    "compared": 'String typed = new Scanner(System.in).nextLine(); if (typed.equals("a.txt")) print(typed);',
    "appended": 'try (var out = new FileWriter("a.txt", true)) { out.write("more"); }',
    "rewritten": 'Files.writeString(Path.of("a.txt"), "a.txt"); print("a.txt");',
    "output-folder": 'try (var out = new PrintWriter("out/new.txt")) { out.print("new"); }',
    "empty-folder": 'System.out.println(new File("out").list().length);',
}
_WRITERS = ("appended", "rewritten", "output-folder")


def list_cases():
    for name, code in _PROGRAMS.items():
        files = {**_FILES, "App.java": _APP % code}
        yield Case(("run", "found-data", name), files, partial(_run, name))


def _run(name, session):
    options = ["--save-files=saved"] if name in _WRITERS else []
    arguments = ["a.txt"] if name == "argument" else []
    session.command("run", "run", session.gateway, *options, "App.java", "--", *arguments, stdin="a.txt\n")
