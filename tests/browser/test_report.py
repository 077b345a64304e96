"""The report of `javacluster grade` in Chromium."""

import attrs
from selenium.webdriver.common.by import By

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade, Test

MARKUP = "<img src=x>"


def test_the_report_sorts_students_and_shows_their_text_as_text(chrome, tmp_path):
    (tmp_path / "Bank.java").write_text(f"class Bank {{\n  // </pre>{MARKUP}\n}}")
    passed = Test("pays", "BankTest.pays", "passed", 1, 10, "BankTest")
    failed = attrs.evolve(passed, verdict="failed", share=0, message=MARKUP, trace="\tat Bank.x(Bank.java:2)")
    grades = [
        Grade(Submission(Student(name), (entry_of(tmp_path / "Bank.java"),)), points, 10, (test,))
        for name, points, test in (("ann", 10, passed), (MARKUP, 9, failed), ("cy", 2, failed))
    ]
    write_results(tmp_path, "Bank", grades, None, Dialect())
    chrome.get((tmp_path / "report.html").as_uri())

    def texts(selector):
        return [each.text for each in chrome.find_elements(By.CSS_SELECTOR, selector)]

    chrome.find_element(By.CSS_SELECTOR, "#students th:nth-child(2) button").click()
    assert texts("#students a") == ["cy", MARKUP, "ann"]
    chrome.find_element(By.LINK_TEXT, "cy").click()
    assert texts("details[open] mark")[0].strip() == f"// </pre>{MARKUP}"
    assert texts("#tests td:last-child") == ["33%"]
    assert not chrome.find_elements(By.TAG_NAME, "img")
    chrome.save_screenshot(str(tmp_path / "report.png"))
