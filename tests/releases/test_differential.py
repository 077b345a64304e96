"""The working tree gives the results of the last release, except where a row explains the difference."""

import itertools

import pytest

from tests.releases.differential.case import combine_pairwise
from tests.releases.differential.comparison import Explanation, compare_records, find_unexplained, find_unused
from tests.releases.differential.explanations import EXPLANATIONS
from tests.releases.differential.release import TODAY
from tests.releases.differential.runner import list_cases, record_cases, report_differences
from tests.support.releases import LAST

ROW = Explanation("run+maven", r"^run stdout: [-+] [23]$", "1 + 1 gave 3")


@pytest.mark.lengthy
def test_each_difference_from_the_last_release_is_explained():
    cases = list_cases()
    recordings = [record_cases(version, cases) for version in (LAST, TODAY)]
    if report := report_differences(cases, recordings):
        pytest.fail("\n".join(report), pytrace=False)


@pytest.mark.lengthy
def test_cases_have_distinct_names_and_each_row_applies_to_one():
    names = [case.name for case in list_cases()]
    assert len(set(names)) == len(names)
    assert [row for row in EXPLANATIONS if not any(map(row.applies, names))] == []


def test_combinations_have_every_allowed_pair_and_no_other():
    dimensions = ("abcd", "efg", "hij", "kl")
    rows = combine_pairwise(*dimensions, conflicts=[("ab", "k")])
    pairs = {
        pair for one, other in itertools.combinations(dimensions, 2) for pair in itertools.product(one, other)
    }
    assert {pair for row in rows for pair in itertools.combinations(row, 2)} == pairs - {
        ("a", "k"),
        ("b", "k"),
    }
    assert len(rows) < 18


def test_records_differ_in_results_and_files_but_not_in_measurements():
    old = {"body": [".runs[0].cpu_s = 0.1", ".limits.cpu_s = 5", ".points = 1.0"], "file a": ["text"]}
    new = {"body": [".runs[0].cpu_s = 0.2", ".limits.cpu_s = 6", ".points = 1.0"], "file b": ["text"]}
    assert compare_records(old, new) == [
        "body: - .limits.cpu_s = 5",
        "body: + .limits.cpu_s = 6",
        "file a: - text",
        "file b: + text",
    ]


def test_records_do_not_differ_in_the_slowest_solution_or_its_share_of_the_limit():
    old = {"stdout": ["Slowest accepted: 0.07 s of 5 s (1%), accepted/A.java on sample/1"]}
    new = {"stdout": ["Slowest accepted: 0.08 s of 5 s (2%), accepted/B.java on secret/2"]}
    assert compare_records(old, new) == []


def test_a_row_with_a_prefix_explains_no_lost_or_new_line():
    row = Explanation("run", "^run stderr: ", "marked", prefix="warning: ")
    others = ["run stderr: - lost", "run stderr: + warning: new", "run stderr: + plain"]
    lines = ["run stderr: - kept", "run stderr: + warning: kept", *others]
    assert find_unexplained({"run": lines}, [row]) == {"run": others}


def test_a_row_explains_only_its_lines_in_its_cases():
    lines = ["run stdout: - 3", "run stdout: + 2"]
    differences = {"run+json+maven": [*lines, "run status: + 1"], "run+gradle": lines}
    assert find_unexplained(differences, [ROW]) == {
        "run+json+maven": ["run status: + 1"],
        "run+gradle": lines,
    }


def test_a_row_without_a_difference_is_unused_unless_one_of_its_cases_was_omitted():
    assert find_unused({"run+maven": []}, [ROW]) == [ROW]
    assert find_unused({"run+maven": []}, [ROW], omitted=["run+maven+json"]) == []
    assert find_unused({"run+maven": ["run stdout: + 2"]}, [ROW]) == []
