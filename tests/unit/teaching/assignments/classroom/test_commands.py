"""Shell commands of grading configurations."""

import pytest

from cluster.teaching.assignments.classroom.commands import Program, Unsupported, parse_command

TESTS = {
    "pays": ("bank/", "shop.BankTest", "pays", {"fast"}),
    "paysTwice": ("bank/", "shop.BankTest", "paysTwice", set()),
    "owes": ("bank/", "shop.BankTest$Debts", "owes", {"bonus"}),
    "adds": ("cart/", "shop.cart.CartTest", "adds", {"fast"}),
}
ALL = " ".join(TESTS)
CONSOLE = "java -jar lib/junit-platform-console-standalone-1.9.3.jar -cp bin"


@pytest.mark.parametrize(
    ("command", "selected"),
    [
        ("mvn -B clean test", ALL),
        ("chmod +x mvnw && ./mvnw package", ALL),
        ("mvn test -Dtest=BankTest", "pays paysTwice owes"),
        ("mvn test -D test=BankTest#pays", "pays"),
        ('mvn -Dtest="shop.BankTest#pays*" test', "pays paysTwice"),
        ("mvn test -Dtest=*Test#pays+adds", "pays adds"),
        ("mvn test '-Dtest=BankTest$Debts'", "owes"),
        ("mvn test -Dtest=**/cart/*Test.java", "adds"),
        ("mvn test -Dtest=shop.*Test", "pays paysTwice owes"),
        ("mvn test '-Dtest=!BankTest'", "adds"),
        ("mvn test -Dtest=Bank", ""),
        ("timeout 5m mvn test -Dtest=CartTest 2>&1 | tee -a log", "adds"),
        ("mvn test -Dgroups=fast,bonus", "pays owes adds"),
        ("mvn test -DexcludedGroups=fast", "paysTwice owes"),
        ("cd cart && mvn test", "adds"),
        ("mvn -pl cart test", "adds"),
        ("mvn -f cart/pom.xml test", "adds"),
        ("sudo apt-get update\n# the tests\ngradle test --info\n", ALL),
        ("./gradlew :cart:test", "adds"),
        ("gradle test --tests BankTest", "pays paysTwice owes"),
        ("gradle test --tests BankTest.pays --tests '*adds'", "pays adds"),
        ("gradle test --tests=shop.cart.*", "adds"),
        ("gradle test --tests cart.CartTest", ""),
        (f"javac -d bin $(find . -name '*.java') && {CONSOLE} --scan-class-path", ALL),
        (f"{CONSOLE} -m shop.BankTest#pays --select-class=shop.cart.CartTest", "pays adds"),
        (f"{CONSOLE} -p shop.cart", "adds"),
        (f"{CONSOLE} --scan-classpath -t fast", "pays adds"),
        ("javac *.java; java -cp .:lib/* org.junit.runner.JUnitCore shop.cart.CartTest", "adds"),
    ],
)
def test_a_command_selects_the_tests_that_its_tool_runs(command, selected):
    (selection,) = parse_command(command)
    found = [name for name, (*test, tags) in TESTS.items() if selection.contains(*test, frozenset(tags))]
    assert " ".join(found) == selected


@pytest.mark.parametrize(
    ("script", "selected"),
    [
        ("task one(type: Test) { useJUnitPlatform(); filter.includeTestsMatching 'CartTest' }", "adds"),
        ("tasks.register('one', Test) { filter { excludeTestsMatching 'BankTest' } }", "adds"),
        ('tasks.register<Test>("one") { useJUnitPlatform { includeTags("bonus") } }', "owes"),
        ("task one(type: Test) { classpath = sourceSets.test.runtimeClasspath }", ALL),
        ("task one(type: Test) { systemProperty 'part', '1' }", None),
        ("task one(type: Exec) { description 'Test' }", None),
        ("task two(type: Test) { filter.includeTestsMatching 'CartTest' }", None),
    ],
)
def test_a_task_of_the_gradle_script_is_read_if_it_only_selects_tests(script, selected):
    try:
        (selection,) = parse_command("./gradlew clean one", {"build.gradle": script.encode()}.get)
    except Unsupported:
        assert selected is None
    else:
        found = [name for name, (*test, tags) in TESTS.items() if selection.contains(*test, frozenset(tags))]
        assert " ".join(found) == selected


@pytest.mark.parametrize(
    ("command", "program"),
    [
        ("javac Main.java && java -ea -cp . Main 1 'a b'", Program("Main", ("1", "a b"), assertions=True)),
        ("java src/Main.java", Program("src/Main.java")),
        ("echo 1 2 | java Main", Program("Main", stdin="1 2\n")),
        (
            "cd a; cat ../1.in | java Main | diff - 1.out",
            Program("Main", stdin_file="1.in", expected_file="a/1.out"),
        ),
        (
            "java Main < 1.in > got && diff -q 1.out got",
            Program("Main", stdin_file="1.in", expected_file="1.out"),
        ),
        ('mvn -q exec:java -Dexec.mainClass="a.App" -Dexec.args="1 2"', Program("a.App", ("1", "2"))),
        ("gradle run", Program("", has_log=True)),
        ("mvn package -DskipTests && java -jar target/app.jar", Program("")),
    ],
)
def test_a_command_that_starts_a_program_gives_its_arguments_and_files(command, program):
    assert parse_command(command) == [program]


@pytest.mark.parametrize(
    ("command", "part"),
    [
        ("./grade.sh", "./grade.sh"),
        ("mvn test || true", "||"),
        ("mvn test; echo done", "echo done"),
        ("mvn test | grep SUCCESS", "grep"),
        ("mvn test -Phidden", "-Phidden"),
        ("mvn checkstyle:check", "checkstyle:check"),
        ("mvn test -Dtest=%regex[.*]", "%regex"),
        ("mvn test '-Dgroups=a & b'", "a & b"),
        ("gradle q1test", "q1test"),
        ("rm src/test/java/OtherTest.java && mvn test", "rm"),
        ("java Main $ARGUMENT", "$ARGUMENT"),
        ("java -Xmx8m Main", "-Xmx8m"),
        ("java Main 2>&1 | tee log", ">&"),
        ("java Main > out.txt", "> out.txt"),
        ("java Main | diff -w - 1.out", "diff -w"),
        ("java Main < ../secret", "../secret"),
        ("java Main < /etc/passwd", "/etc/passwd"),
        ("java 'Main", "quotation"),
    ],
)
def test_an_unknown_part_of_a_command_is_named(command, part):
    with pytest.raises(Unsupported) as raised:
        parse_command(command)
    assert part in str(raised.value)


MAKEFILE = """# Rules
JAVA = java -cp bin
.PHONY: compile
compile : Main.java
\tjavac Main.java -d bin

run: compile
\t@cd bin && $(JAVA) Main \\
\t  $(ARGUMENT)
ARGUMENT := 7
"""


@pytest.mark.parametrize(
    ("command", "files", "checks"),
    [
        ("make", {"Makefile": MAKEFILE}, []),
        ("make -s run", {"Makefile": MAKEFILE, "compile": ""}, [Program("Main", ("7",))]),
        (
            "cd a && make run",
            {"a/makefile": MAKEFILE},
            [Program("Main", ("7",), log="javac Main.java -d bin")],
        ),
        (
            "bash t/a.sh",
            {"t/a.sh": "#!/bin/sh\necho Start\njavac Main.java\njava Main < 1.in\n"},
            [Program("Main", stdin_file="1.in", log="Start")],
        ),
        ("./a.sh", {"a.sh": "set -eu\njava A\njava B"}, [Program("A"), Program("B")]),
    ],
)
def test_the_commands_of_scripts_and_makefiles_are_read(command, files, checks):
    assert parse_command(command, {path: text.encode() for path, text in files.items()}.get) == checks


@pytest.mark.parametrize(
    ("command", "text", "part"),
    [
        ("./a.sh", "mvn test\necho done", "echo done"),
        ("./a.sh", "set -e\nmvn test && echo good\necho done", "echo done"),
        ("./a.sh; echo done", "set -e\nmvn test", "echo done"),
        ("./a.sh 1", "mvn test", "./a.sh"),
        ("./a.sh", "./a.sh", "./a.sh"),
        ("make a", "a:\n\t-mvn test", "-mvn"),
        ("make a", "a:\n\tjava $<", "$<"),
        ("make a", "a:\n\tmake a", "make"),
        ("make a", "include b\na:\n\tmvn test", "include b"),
        ("make a", ".IGNORE:\na:\n\tmvn test", ".IGNORE"),
        ("make a", "B = 1\nB = 2\na:\n\tjava A $(B)", "B = 2"),
        ("make -i a", "a:\n\tmvn test", "make -i"),
    ],
)
def test_an_unknown_part_of_a_script_or_makefile_is_named(command, text, part):
    with pytest.raises(Unsupported) as raised:
        parse_command(command, dict.fromkeys(["a.sh", "Makefile"], text.encode()).get)
    assert part in str(raised.value)
