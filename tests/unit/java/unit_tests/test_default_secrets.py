"""The files that are secret in a request without `secret_files`."""

import pytest

from cluster.projects.data_files import list_tests_own

READ = "assertEquals(Files.readString(Path.of(name)), Calc.run());"
PATHS = ["a.out", "b.out", "words.txt"]


def find_secret(members):
    return list_tests_own([f"class T {{ {members} }}"], (), PATHS)


@pytest.mark.parametrize(
    "members",
    [
        f'@Test void t() {{ for (String name : new String[] {{"a.out", "b.out"}}) {READ} }}',
        f'@Test void t() {{ for (var name : List.of("a.out", "b.out")) {READ} }}',
        f'@ParameterizedTest @ValueSource(strings = {{"a.out", "b.out"}}) void t(String name) {{ {READ} }}',
        f'@ParameterizedTest @CsvSource({{"1, a.out", "2, b.out"}}) void t(int n, String name) {{ {READ} }}',
        'static Stream<?> all() { return Stream.of(arguments(1, "a.out"), Arguments.of(2, "b.out")); }'
        f'@ParameterizedTest @MethodSource("all") void t(int n, String name) {{ {READ} }}',
    ],
)
def test_files_that_tests_read_by_listed_names_are_secret_but_a_passed_file_is_not(members):
    assert find_secret(members + '@Test void loads() { Calc.load("words.txt"); }') == ["a.out", "b.out"]


def test_listed_files_are_open_if_the_tests_read_only_another_file():
    body = 'for (var name : List.of("words.txt")) Calc.load(name); Files.readString(Path.of("a.out"));'
    assert find_secret(f"@Test void t() {{ {body} }}") == ["a.out"]
