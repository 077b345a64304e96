"""`javacluster grade` on a real cluster asks only about the restrictions that change points."""

import pytest

from cluster.client import Client
from cluster.teaching.scoring.plain_run import comparison
from cluster.teaching.scoring.points.gate import collect_doubts
from tests.support.folders import made

HEADER = "import org.junit.jupiter.api.*; import static org.junit.jupiter.api.Assertions.*;\n"
TEST = """class CalcTest { @Test void two() throws Exception { assertEquals(4, Calc.square(2)); }
    @Test void zero() throws Exception { assertEquals(0, Calc.square(0)); } }"""
REFLECTS = 'if (n == 0) Class.forName("java.lang.String");'
READ = "Integer.parseInt(java.nio.file.Files.readString(java.nio.file.Path.of(%s)))"


def calc(before="", result="n * n"):
    body = f"\n{before}\nreturn {result};"
    return {"Calc.java": f"class Calc {{ static int square(int n) throws Exception {{{body} }} }}"}


TASK = {"CalcTest.java": HEADER + TEST, "solution/Calc.java": calc()["Calc.java"]}


@pytest.fixture
def grade(shared, tmp_path):
    def run(assignment, settings="", **students):
        limits = "limits: {wall_s: 60, compile_s: 60}\n"
        made(tmp_path / "task", **assignment, **{"assignment.yml": limits + settings})
        folders = [made(tmp_path / name, **files) for name, files in students.items()]
        client = Client(f"http://127.0.0.1:{shared.http_port}")
        grades = list(client.grade(tmp_path / "task", folders))
        return {each.name: each.points for each in grades}, collect_doubts(grades)

    return run


def list_rows(doubt):
    return sorted((each.student, each.points, each.other_points) for each in doubt.evidence)


def test_one_doubt_has_the_students_whom_an_api_costs_points(grade):
    students = {
        "ann": calc(REFLECTS),
        "bo": calc('Calc.class.getDeclaredFields(); if (n < 0) System.setProperty("a", "b");'),
        "wrong": calc(REFLECTS, "n + 2"),
    }
    points, (doubt,) = grade(TASK, **students)
    assert points == {"ann": None, "bo": None, "wrong": 1}
    assert list_rows(doubt) == [("ann", 1, 2), ("bo", 0, 2)]
    (line,) = next(each.lines for each in doubt.evidence if each.student == "ann")
    assert (line.file, line.number, line.text) == ("Calc.java", 2, REFLECTS)
    allow, keep = doubt.answers
    assert allow.settings == {"protected": ["reflection"]}
    answers = f'confirmed: ["ann: {allow.subject}", "bo: {keep.subject}"]'
    assert grade(TASK, answers, **students) == ({"ann": 2, "bo": 0, "wrong": 1}, [])


@pytest.mark.lengthy
def test_a_helper_is_a_doubt_only_if_a_test_reaches_its_use(grade):
    test = TEST.replace("{", "{ int due = Due.of(2);", 1)
    helper = "class Due { static int of(int n) { return n * n; } }"
    task = TASK | {"CalcTest.java": HEADER + test, "Due.java": helper}
    ann = calc(result="n * n; } void demo() { Due.of(1)")
    points, (doubt,) = grade(task, ann=ann, bo=calc(result="Due.of(n)"))
    assert (points, doubt.answers[0].subject) == ({"ann": 2, "bo": None}, "may call Due")


def test_an_answer_allows_only_its_own_restriction(grade):
    test = f"""class CalcTest {{ @Test void a() throws Exception {{
        assertEquals({READ % '"want.txt"'}, Calc.square(3)); }} }}"""
    task = TASK | {"CalcTest.java": HEADER + test, "want.txt": "9"}
    spy = calc('Class.forName("Calc");', READ % '"want.txt"')
    points, (doubt,) = grade(task, 'confirmed: ["spy: may use reflection"]', spy=spy)
    assert (points, doubt.answers[0].subject) == ({"spy": None}, "may read want.txt")
    answers = 'confirmed: ["spy: may use reflection", may not read want.txt]'
    assert grade(task, answers, spy=spy) == ({"spy": 0}, [])


@pytest.mark.lengthy
def test_an_api_that_all_may_use_can_be_refused_for_one_student(grade):
    settings = 'protected: [reflection]\nconfirmed: ["bo: may not use reflection"]'
    assert grade(TASK, settings, ann=calc(REFLECTS), bo=calc(REFLECTS)) == ({"ann": 2, "bo": 1}, [])


@pytest.mark.lengthy
@pytest.mark.parametrize("test", [{"CalcTest.java": HEADER + TEST}, {"1.in": "", "1.out": "4"}, {}])
def test_a_changed_locked_class_is_a_doubt_in_each_kind_of_test(grade, test):
    main = {"Main.java": "class Main { public static void main(String[] a) throws Exception { %s } }"}
    main["Main.java"] %= "System.out.println(Calc.square(2));"
    task = {f"solution/{name}": text for name, text in (calc() | main).items()}
    task |= test | {"Times.java": "class Times { }"}
    settings = "provided_files: [Times.java]\n" + ("" if test else "calls: [Calc.square(2)]\n")
    ann = (
        calc(result="Times.of(n)")
        | main
        | {"Times.java": "class Times { static int of(int n) { return n * n; } }"}
    )
    points, (doubt,) = grade(task, settings, ann=ann)
    ((_ann, lower, full),) = list_rows(doubt)
    assert (points, lower, doubt.answers[0].subject) == ({"ann": None}, 0, "may replace Times.java")
    assert grade(task, f"{settings}confirmed: [may replace Times.java]", ann=ann) == ({"ann": full}, [])


@pytest.mark.lengthy
def test_a_module_gets_its_own_plain_run(grade):
    poms = "<project><modelVersion>4.0.0</modelVersion><artifactId>%s</artifactId>%s</project>"
    task = {"pom.xml": poms % ("all", "<modules><module>a</module><module>b</module></modules>")}
    ann = dict(task)
    for module, before in (("a", ""), ("b", REFLECTS)):
        task[f"{module}/pom.xml"] = ann[f"{module}/pom.xml"] = poms % (module, "")
        task[f"{module}/src/test/java/CalcTest.java"] = f"package {module}; {HEADER}{TEST}"
        task[f"solution/{module}/src/main/java/Calc.java"] = f"package {module}; {calc()['Calc.java']}"
        ann[f"{module}/src/main/java/Calc.java"] = f"package {module}; {calc(before)['Calc.java']}"
    _points, (doubt,) = grade(task, "dependencies: []", ann=ann)
    assert list_rows(doubt) == [("ann", 3, 4)]


@pytest.mark.lengthy
def test_a_forced_plain_run_finds_no_difference_in_ordinary_failures(grade, monkeypatch):
    monkeypatch.setattr(comparison, "ALWAYS", True)
    students = {"wrong": calc(result="n"), "broken": calc("int"), "throws": calc(result="4 / n * n")}
    assert grade(TASK, **students) == ({"wrong": 1, "broken": 0, "throws": 1}, [])
