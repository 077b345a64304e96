"""A submission can't read the data files that only its tests may open."""

from tests.support.secret_files import DATA, check_spies, check_supplied_code
from tests.support.submissions import JUNIT5, list_verdicts, submit

TAX = """import java.nio.file.*; class Tax { static String of(String name) throws Exception {
    return Files.readString(Path.of("due.txt")); } }"""
TEST = f"""{JUNIT5} import java.nio.file.*; class TaxTest {{ @Test void a() throws Exception {{
    assertEquals(Files.readString(Path.of("due.txt")), Tax.of("in/price.txt")); }} }}"""


def test_submission_reads_only_the_file_that_its_test_passes(java):
    check_spies(java)


def test_submission_loads_supplied_classes_but_reads_no_code(java, tmp_path):
    check_supplied_code(java, tmp_path)


def test_unprotected_tests_only_report_the_opened_file(java):
    outcome = submit(java, {"Tax.java": TAX}, {"TaxTest.java": TEST, **DATA}, secret_files=tuple(DATA))
    assert (list_verdicts(outcome), outcome.opened_files) == ({"TaxTest.a": "passed"}, ("due.txt",))


def test_submission_adds_no_file_to_a_listed_folder_or_a_secret_bundle(java):
    test = f"""{JUNIT5} class TaxTest {{ @Test void a() {{
        assertEquals(1, new java.io.File("in").list().length);
        assertEquals("14", java.util.ResourceBundle.getBundle("due", java.util.Locale.US).getString("a"));
    }} }}"""
    files = {"Tax.java": TAX, "in/0.txt": "", "due_en.properties": "a=0", "own.txt": ""}
    tests = {"TaxTest.java": test, "due.properties": "a=14", **DATA}
    outcome = submit(java, files, tests, protected=True, secret_files=("due.properties",))
    assert list_verdicts(outcome) == {"TaxTest.a": "passed"}
    assert outcome.left_out == ("due_en.properties", "in/0.txt")
