"""The playbooks' references lead to files and to required collections."""

import re

import yaml

from tests.support.repository import ROOT

PLAYBOOKS = sorted(ROOT.glob("playbooks/*.yml"))
IMPORT = "ansible.builtin.import_playbook"


def walk(value):
    """Yield each key of a document's mappings, without `ansible.builtin.`, and its value."""
    if isinstance(value, list):
        for item in value:
            yield from walk(item)
    elif isinstance(value, dict):
        for key, item in value.items():
            yield key.removeprefix("ansible.builtin."), item
            yield from walk(item)


STATEMENTS = [
    (file, key, value)
    for file in [ROOT / "site.yml", *PLAYBOOKS, *ROOT.glob("roles/*/tasks/*.yml")]
    for key, value in walk(yaml.load(file.read_text(), yaml.CSafeLoader))
]
ENTRY_POINTS = {
    (value["name"], value.get("tasks_from", "main"))
    for _, key, value in STATEMENTS
    if key in {"import_role", "include_role"}
}
TARGETS = {ROOT / f"roles/{role}/tasks/{name}.yml" for role, name in ENTRY_POINTS} | {
    file.parent / (value if isinstance(value, str) else value["file"])
    for file, key, value in STATEMENTS
    if key in {"import_playbook", "import_tasks", "include_tasks"}
}


def test_each_imported_or_included_file_exists():
    """A syntax check does not follow `include_role` and `include_tasks`."""
    assert [file for file in TARGETS if not file.is_file()] == []


def test_each_task_file_is_used():
    unused = set(ROOT.glob("roles/*/tasks/*.yml")) - TARGETS
    assert {file.name for file in unused} <= {"main.yml"}


def test_requirements_name_exactly_the_collections_of_the_modules():
    used = {key.rpartition(".")[0] for _, key, _ in STATEMENTS if re.fullmatch(r"\w+\.\w+\.\w+", key)}
    required = yaml.safe_load((ROOT / "requirements.yml").read_text())["collections"]
    assert used == {collection["name"] for collection in required}


def test_only_one_task_calls_apt():
    assert [file.name for file, key, _ in STATEMENTS if key == "apt"] == ["install_packages.yml"]


def test_each_playbook_begins_with_the_check_of_the_hosts_cluster():
    def find_first(name):
        following = yaml.safe_load((ROOT / "playbooks" / name).read_text())[0].get(IMPORT)
        return find_first(following) if following and name != "survey.yml" else name

    unchecked = {file.name for file in PLAYBOOKS if find_first(file.name) != "survey.yml"}
    assert unchecked == {"address.yml", "guard.yml", "inventory.yml", "reach.yml", "report.yml"}
