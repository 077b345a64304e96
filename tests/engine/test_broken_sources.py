"""Sources that do not compile get the messages of plain `javac`."""

from __future__ import annotations

from pathlib import Path

from cluster.wire.jobs import Program, Source, Verdict
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.plain_javac import compile_each

REPORT = """import java.util.*;

public class Report {
    public static void main(String[] args) {
        List<Line> lines = new ArrayList<>();
        lines.add(new Line("a"));
        for (Line line : lines) {
            System.out.println(line.text);
        }
    }

    public static class Total {
        int sum;
    }
}

class Line {
    final String text;

    Line(String text) {
        this.text = text;
    }
}
"""

HELPER_FIRST = """class Helper {
    static int two() { return 2; }
}

class Start {
    public static void main(String[] args) {
        System.out.println(Helper.two());
    }
}
"""

BROKEN = [
    ("Report.java", REPORT + "}\n"),
    ("Report.java", REPORT.replace("        }\n    }\n", "        }\n", 1)),
    ("Report.java", REPORT.replace("Report {", "Report")),
    ("Report.java", REPORT.replace("args) {", "args)")),
    ("Report.java", REPORT.replace("sum;\n    }", "sum;")),
    ("Report.java", REPORT.replace("<>();", "<>()")),
    ("Report.java", REPORT.replace('"a"', '"a')),
    ("Report.java", REPORT.replace("import java.util.*;", "")),
    ("Report.java", REPORT.replace("class Line {", "class Row {")),
    ("Report.java", REPORT.replace("class Total", "Total")),
    ("Report.java", "Here is my program:\n" + REPORT),
    ("Report.java", "```java\n" + REPORT + "```\n"),
    ("Report.java", "/* public class Old { */ // public class Older {\n" + REPORT + "}\n"),
    ("Report.java", REPORT.replace('"a"', '"public class Quoted {" + 1').replace("sum;", "sum")),
    ("Report.java", REPORT.replace('"a"', '"""\n public class Quoted {\n"""').replace("sum;", "sum")),
    ("Report.java", "package shop;\n" + REPORT.replace("new Line", "new Lines")),
    ("Start.java", HELPER_FIRST + "}\n"),
    ("Start.java", HELPER_FIRST.replace("return 2; }", "return 2;")),
    ("Start.java", HELPER_FIRST.replace("two()", "three()", 1)),
    ("Pair.java", "record Pair(int a, int b) { int c; }\n"),
    ("Main.java", "fun main() {\n    println(1)\n}\n"),
    ("Main.java", "def main():\n    print(1)\n\nmain()\n"),
    ("Main.java", "#include <stdio.h>\nint main() { return 0; }\n"),
    ("Main.java", "module shop { }\n"),
    ("Main.java", "System.out.println(1);\n"),
    ("Main.java", "/* never closed\n" + REPORT),
]


def test_messages_are_those_of_plain_javac(java: JavaDriver, tmp_path: Path) -> None:
    """A source without a name has in them the name by which people save it."""
    for (_, text), (told, _) in zip(BROKEN, compile_each(tmp_path, BROKEN), strict=True):
        outcome = java.outcome(Program((Source("", text),)))
        assert outcome.verdict is Verdict.COMPILE_ERROR
        assert outcome.compilation is not None
        assert outcome.compilation.text == told
