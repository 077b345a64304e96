"""The pages' reader finds what `tests/support/programs/java_cases.py` says."""

from importlib.resources import files

from tests.support.programs.java_cases import CASES

READ = """const [module, texts, done] = arguments;
import(`data:text/javascript,${encodeURIComponent(module)}`).then((java) =>
  done(texts.map((text) => [java.packageOf(text), java.fileNameFor(text), java.hasTests(text)])));"""


def test_the_pages_read_packages_file_names_and_tests(browser):
    module = (files("cluster.gateway") / "pages" / "java-text.js").read_text("utf-8")
    browser.get("about:blank")
    found = browser.execute_async_script(READ, module, [case.text for case in CASES])
    for case, (package, file, has_tests) in zip(CASES, found, strict=True):
        assert (package, file) == (case.package, case.file), case.name
        assert has_tests == bool(case.tests) or not case.is_direct, case.name
