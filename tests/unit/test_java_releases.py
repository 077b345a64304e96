"""Hints for programs that need a newer Java, from the text of a real javac 17."""

import re
import subprocess

import pytest

from cluster.java.jdk.discover import list_standard_homes, newest_by_release
from cluster.java_releases import TESTED_RELEASES, describe_need, describe_untested, find_newer_feature


def in_method(code):
    return (
        "import java.util.*; import java.util.concurrent.*;\n"
        f"class NAME {{ record P(int x) {{}}\n  void f(Object o) throws Exception {{\n    {code}\n  }}\n}}\n"
    )


# javac reports no missing symbol while any file has a syntax error, so the groups are compiled apart.
SYNTAX = {
    'void main() { IO.println("x"); }': 25,
    'String name = "x";\nvoid main() {\n}': 25,
    "import module java.base;\nclass NAME {}": 25,
    in_method("switch (o) { case String s when s.isEmpty() -> {} default -> {} }"): 21,
    in_method("switch (o) { case P(int x) -> {} default -> {} }"): 21,
    in_method("if (o instanceof P(int x)) {}"): 21,
    in_method("int _ = 1;"): 22,
    in_method("List.of(1).forEach(_ -> {});"): 22,
    in_method("int x = 1"): None,
    "class NAME { }\n    public static void main(String[] a) {\n    }\n}": None,
    "Here is the program:\nclass NAME {}": None,
}
SYMBOLS = {
    in_method("List.of(1).getFirst();"): 21,
    in_method("var l = new ArrayList<String>(); l.removeLast();"): 21,
    in_method("Thread.ofVirtual(); Executors.newVirtualThreadPerTaskExecutor();"): 21,
    in_method("SequencedMap<String, String> m;"): 21,
    in_method("List.of(1).getFirst(); IO.println(1);"): 25,
    in_method("List.of(1).stream().gather(java.util.stream.Gatherers.windowFixed(2));"): 24,
    in_method("try (var e = Executors.newFixedThreadPool(1)) {}"): 19,
    "class NAME { NAME(int x) {\n  x++;\n  super();\n} }": 25,
    in_method("Comparator.<String>naturalOrder().max(null, null);"): 26,
    in_method("UUID.ofEpochMillis(1);"): 26,
    in_method('"a".equalsFoldCase("A");'): 26,
    in_method("o = java.time.Duration.MAX;"): 26,
    in_method("try (Process p = null) {}"): 26,
    in_method("Math.asinh(1);"): 27,
    in_method("java.math.BigDecimal.ONE.rootn(3, null);"): 27,
    in_method("o = Integer.MAX;"): None,
    in_method("IO.readInt();"): None,
    in_method("new HashSet<String>().getFirst();"): None,
    in_method("getFirst();"): None,
}


@pytest.mark.exhaustive
@pytest.mark.parametrize("programs", [SYNTAX, SYMBOLS], ids=["syntax", "symbols"])
def test_javacs_errors_name_the_release(programs, tmp_path):
    home = newest_by_release(list_standard_homes()).get(17)
    if home is None:
        pytest.skip("needs JDK 17")
    files = [f"T{number}.java" for number in range(len(programs))]
    for file, source in zip(files, programs, strict=True):
        (tmp_path / file).write_text(source.replace("NAME", file.removesuffix(".java")))
    command = [home / "bin/javac", "-J-XX:TieredStopAtLevel=1", "-J-Duser.language=en", *files]
    texts, file = dict.fromkeys(files, ""), files[0]
    for line in subprocess.run(command, cwd=tmp_path, capture_output=True, text=True).stderr.splitlines(True):
        file = line.partition(":")[0] if line.partition(":")[0] in texts else file
        texts[file] += line
    assert all(texts.values())
    features = [find_newer_feature(text, 17) for text in texts.values()]
    assert dict(zip(programs, (found and found.release for found in features), strict=True)) == programs


GET_FIRST = """Main.java:3: error: cannot find symbol
  list.getFirst();
      ^
  symbol:   method getFirst()
  location: variable list of type List<String>
1 error
"""


def version_hint(text, jdk):
    return describe_need(find_newer_feature(text, jdk), jdk)


def test_the_hint_names_the_feature_and_both_releases():
    fact = "`java.util.List.getFirst()` needs Java 21 or newer, but the program was compiled with Java 17."
    assert version_hint(GET_FIRST, 17) == fact


def test_there_is_no_hint_if_the_jdk_has_the_feature_or_the_class_is_the_programs():
    assert find_newer_feature(GET_FIRST, 21) is None
    assert find_newer_feature(re.sub(r"\w+\.java", "List.java", GET_FIRST), 17) is None


def test_a_low_release_option_and_a_newer_library_are_named():
    text = "A.java:1: error: records are not supported in -source 11\nx\n^\n  (use -source 16 or higher"
    assert "Java 16 or newer, but the program was compiled for an older" in version_hint(text, 17)
    text = "A.java:1: error: cannot access B\nB b;\n^\n    class file has wrong version 65.0"
    assert version_hint(text, 17).startswith("A library needs Java 21")


def test_only_a_release_after_the_tested_ones_is_called_untested():
    newest = max(TESTED_RELEASES)
    assert describe_untested([17, 21, newest]) == ""
    assert describe_untested([17, newest + 1]).startswith(f"Java {newest + 1} is untested")
