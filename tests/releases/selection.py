"""Which of a release's integration tests apply to later releases: all that no rule excludes.

`python -m tests.releases.selection` prints the decision for each test.
"""

import ast
import re
from functools import cache

from tests.support.releases import RELEASES, list_later_trees, source_of

HARNESS = frozenset({"tests.integration.live", "tests.support.releases"})
"""The modules with which tests start clusters, run commands and find releases. They change with each one."""

RULES = {
    "does not use a cluster or the command": r"\A(?!.*tests\.integration\.live)",
    "names an address at which it does not listen": r"169\.254\.|localhost:\d|//127\.0\.0\.\d+/",
    "kills nodes": r"'kill'|os\.kill|'SIG[A-Z]+'|signal\.SIG(KILL|STOP|TERM)",
    "changes a running cluster's settings": r"'up', '--set'",
    "injects faults or load": r"host_faults|flooding|hostile_|namespaces|drill|half_open|failover",
    "needs several gateways": r"gateways=[2-9]",
    "needs another server or JDK": r"tests\.support\.(postgres|nginx|squid)|test_jdks",
    "checks the release's own files": r"test_(documentation|release|old_and_new_nodes)\.py|_is_in_the_table",
    "replaces private parts of the product": r"monkeypatch\.setattr",
    "takes minutes": r"by_hand|test_many_jobs|schemathesis|def test_fifty_",
}
"""Reasons for exclusion. Each pattern is searched in a test's path and in all code that the test uses."""

_SCHEDULING = re.compile(
    r"\n(@pytest\.mark\.(exhaustive|integration|lengthy|main_path|occasional)|pytestmark = (?!.*by_hand).*)$",
    re.MULTILINE,
)
"""Lines that only decide which command runs a test. A test that has moved to another one is the same test."""


def select_tests(version):
    """Return the ids of the tests to run."""
    return [test for test, reason in classify_tests(version).items() if not reason]


def classify_tests(version):
    """Map each test's id to the reason for its exclusion, or to an empty string."""
    seen = {code for tree in list_later_trees(version) for _, code in _read_tests(tree).values()}
    reasons = {}
    for test, (own, code) in _read_tests(source_of(RELEASES[version])).items():
        broken = [reason for reason, pattern in RULES.items() if re.search(pattern, own, re.DOTALL)]
        reasons[test] = broken[0] if broken else "same as in a later version" if code in seen else ""
    return reasons


@cache
def _read_tests(tree):
    """Map each test's id to the code that it uses, and to the code that must be equal in a duplicate."""
    tests = {}
    for file in sorted(tree.glob("tests/integration/**/test_*.py")):
        path = file.relative_to(tree).as_posix()
        names = _read_definitions(file)
        implicit = [name for name, node in names.items() if "autouse=True" in ast.unparse(node)]
        code = {}
        compared = {}
        for name, node in names.items():
            if name.startswith("test_") and isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                used = {}
                for root in (name, "pytestmark", *implicit):
                    _collect_code(tree, file, root, used)
                code[f"{path}::{name}"] = "\n".join([path, *used.values()])
                # The shared clusters belong to the harness: a change to them makes no test a new one.
                texts = [text for (source, _name), text in used.items() if source.name != "conftest.py"]
                compared[f"{path}::{name}"] = "\n".join([path, *texts])
        # Tests with a fixture in common may depend on each other, so they are duplicates only as a whole.
        whole = "\n".join(compared.values())
        for test, own in code.items():
            tests[test] = (own, _SCHEDULING.sub("", whole if "scope='module'" in own else compared[test]))
    return tests


def _collect_code(tree, file, name, used):
    """Add the definition of a name to `used`, and those of all names that it refers to."""
    if name not in _read_definitions(file):
        file = file.with_name("conftest.py")
    if (file, name) in used or not file.exists() or name not in _read_definitions(file):
        return
    node = _read_definitions(file)[name]
    if isinstance(node, ast.ImportFrom):
        original = next(alias.name for alias in node.names if (alias.asname or alias.name) == name)
        used[file, name] = f"{node.module}.{original}"
        module = tree / f"{node.module.replace('.', '/')}.py"
        if node.module.startswith("tests.") and node.module not in HARNESS and module.exists():
            _collect_code(tree, module, original, used)
        return
    used[file, name] = ast.unparse(node)
    for child in ast.walk(node):
        if isinstance(child, ast.Name | ast.arg):
            _collect_code(tree, file, child.id if isinstance(child, ast.Name) else child.arg, used)


@cache
def _read_definitions(file):
    """Map a module's top-level names to their statements, without docstrings."""
    module = ast.parse(file.read_text(encoding="utf-8"))
    for node in ast.walk(module):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef) and ast.get_docstring(
            node
        ):
            node.body = node.body[1:] or [ast.Pass()]
    names = {}
    for node in module.body:
        match node:
            case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
                names[node.name] = node
            case ast.ImportFrom():
                names |= {alias.asname or alias.name: node for alias in node.names}
            case ast.Assign() | ast.AnnAssign():
                targets = [each for each in ast.walk(node) if isinstance(each, ast.Name)]
                names |= {each.id: node for each in targets if isinstance(each.ctx, ast.Store)}
    return names


if __name__ == "__main__":
    for release in RELEASES:
        for test, reason in classify_tests(release).items():
            print(release, test, reason or "RUNS", sep="\t")
