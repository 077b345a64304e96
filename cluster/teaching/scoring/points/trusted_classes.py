"""Infers the teacher's classes that a submission may use, from the assignment's own files.

The solution, the starter code and `trusted` show the classes that students need. Students may also call
each class that they were handed, because they could as well copy its code. `grade` has no complete list of
those, so it also trusts the classes that can't give away what the tests expect.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Set

from cluster.source.declarations import has_entry_point, list_classes, read_declarations
from cluster.source.java_text import find_words, fingerprint
from cluster.source.lexer import mask_code, strip_code
from cluster.source.members import DeclaredType, parse_members
from cluster.source.usage import find_closure
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.helper_classes import (
    find_needed,
    list_launched,
    select_helpers,
    select_students_code,
)
from cluster.teaching.scoring.points.java_names import collect_types

REFERENCE_WORDS = (
    "Solutions?|Sol|Reference|Ref|Oracle|Answer|Correct|Teacher|Staff|Muster|(?:Muster)?[Ll](?:ö|oe)sung"
)
REFERENCE_AFFIX = re.compile(rf"\A(?:{REFERENCE_WORDS})_?(?=[A-Z])|(?<=\w)_?(?:{REFERENCE_WORDS})\Z")
REFERENCE_PACKAGE = re.compile(rf"(?:\A|\.)(?:{REFERENCE_WORDS})(?:\.|\Z)", re.IGNORECASE)

_OPENS_TESTS = re.compile(
    r"\b(?:getDeclared(?:Constructor|Field|Method)s?|setAccessible|Object(?:In|Out)putStream|MethodHandles"
    r"|Class\s*+\.\s*+forName|lang\s*+\.\s*+reflect\s*+\.(?!\s*+(?:Array|Modifier|Type)\b)|XML(?:De|En)coder"
    r"|loadClass|ServiceLoader|ResourceBundle|Atomic\w+FieldUpdater"
    r"|getStackTrace|getAllStackTraces|StackWalker|setErr|printStackTrace\s*+\(\s*+(?!System\b)[^)])"
)
_ORACLE = re.compile(r"Naive|Brute|Golden|Expected")
_FAKE = re.compile(r"Fake|Mock|Stub|Spy|Dummy|Test|Counting|Recording|InMemory")
_STATIC_FIELD = re.compile(r"\bstatic\s[^;=(){}]{0,200}+[=;]")
_CONSTANT = re.compile(r"\bfinal\s++(?:int|long|double|float|char|boolean|String)\s++\w++\s*+=")


def infer_trusted(
    assignment: Assignment, solution: Collection[str], given: Collection[SourceFile]
) -> set[str]:
    """Return the supplied classes that a submission may use.

    Args:
        given: the supplied sources that students are known to have.
    """
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    code = select_students_code(assignment, solution)
    tested = find_needed(assignment, assignment.tests.values())
    if not solution and "" in list_launched(assignment):  # tests may start each `main`, except a helper's
        others = (each for each in supplied if each in given or tested.isdisjoint(list_classes([each.text])))
        code += [source.text for source in others if has_entry_point(source.text)]
    needed = find_needed(assignment, code, assignment.settings.trusted)
    test_classes = assignment.list_types(Role.TEST)
    secret = set()
    for source in supplied:
        names = list_classes([source.text])
        is_tested = not tested.isdisjoint(names)
        # No list says what the students of `grade` have, but only the tests need what the solution does not.
        may_be_given = not assignment.is_exercise and not (solution and is_tested)
        is_known = source in given or (may_be_given and source.reason is not FileReason.IN_TEST_FOLDER)
        is_handed_out = source in given and not any(map(is_named_like_reference, names))
        has_answers = not is_handed_out and may_have_answers(assignment, names)
        if not is_known or has_answers or reaches_tests(source, test_classes):
            secret |= names - needed
    harmless = (
        source.text for source in supplied if secret.isdisjoint(find_needed(assignment, [source.text]))
    )
    return needed | list_classes(harmless)


def list_handed(assignment: Assignment, sources: Collection[str]) -> set[str]:
    """Return the helpers that a submission uses and has unchanged, which shows that its student got them."""
    helpers = select_helpers(assignment)
    named = collect_types(sources) if helpers else set()
    if not (candidates := [helper for helper in helpers if helper.types <= named]):
        return set()
    own = {fingerprint(text): text for text in sources}
    tests = assignment.list_types(Role.TEST)
    copies = [each for each in candidates if fingerprint(each.text) in own and not reaches_tests(each, tests)]
    secret = list_classes(helper.text for helper in helpers if helper not in copies)
    harmless = list_classes(
        each.text for each in copies if secret.isdisjoint(find_needed(assignment, [each.text]))
    )
    originals = {fingerprint(each.text) for each in copies}
    return harmless & find_needed(assignment, (text for key, text in own.items() if key not in originals))


def list_guarded(assignment: Assignment, solution: Collection[str]) -> list[str]:
    """Return the classes of which a submission may call or change only the members that the solution does.

    These are the trusted classes with static fields that the tests use, and the helpers that could do the
    students' work: by their names, or because they have a supertype in common with a class of the solution.
    """
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    trusted = set(assignment.settings.trusted)
    tested = find_needed(assignment, assignment.tests.values()) if solution else set()
    stateful = list_classes(each.text for each in supplied if _may_have_state(strip_code(each.text)))
    code = select_students_code(assignment, solution)
    written = [each for text in code for each in parse_members(text).types]
    sources = (*supplied, *assignment.select(Role.TEST))
    types = [each for source in sources for each in parse_members(source.text).types]
    parents = {each.name: each.supertypes for each in (*written, *types)}

    def list_ancestors(names: Iterable[str]) -> set[str]:
        return parents.keys() & find_closure(names, lambda name: parents.get(name, ()))

    own = {each.name for each in written}
    tasks = list_ancestors(own) - own if solution else set()
    separate = {each.name for each in types if each.outer is None}  # a class inside a test is mostly a fake
    implemented = {name for each in written for name in each.supertypes if name[:1].isupper()}

    def is_reference(declared: DeclaredType) -> bool:
        name = declared.name
        inherited = list_ancestors(declared.supertypes)
        if is_named_like_reference(declared.binary_name.replace("$", ".")):
            return bool(inherited or implemented.intersection(declared.supertypes))
        is_suspect = _ORACLE.search(name) or (name in separate and not _FAKE.search(name))
        return bool(is_suspect and tasks & inherited)

    references = list_ancestors(each.name for each in types if is_reference(each))
    names = (each.binary_name for each in types if each.name in references)
    helpers = {name.replace("$", ".") for name in names if name.partition("$")[0] not in trusted}
    return sorted(helpers | (stateful & tested & trusted))


def _may_have_state(code: str) -> bool:
    """Whether some code may declare a static field that is no constant."""
    is_implicit = re.search(r"\benum\b|\binterface\b", code) and "=" in code
    return bool(is_implicit) or not all(map(_CONSTANT.search, _STATIC_FIELD.findall(code)))


def reaches_tests(source: SourceFile, test_classes: Set[str]) -> bool:
    """Whether a source could run or read the tests for its caller."""
    names_tests = read_declarations(source.text).imports_junit or test_classes & find_words(source.text)
    return bool(names_tests) or may_open_tests(source)


def may_open_tests(source: SourceFile) -> bool:
    """Whether a source uses reflection, serialization or stack traces, which it may do for its caller."""
    return _OPENS_TESTS.search(mask_code(source.text)) is not None


def is_named_like_reference(name: str) -> bool:
    """Whether the qualified name of a class suggests a solution."""
    return bool(REFERENCE_PACKAGE.search(name) or REFERENCE_AFFIX.search(name.rpartition(".")[2]))


def may_have_answers(assignment: Assignment, names: Iterable[str]) -> bool:
    """Whether one of the classes is named like a solution, or the tests use only its static members.

    The tests can't pass an object of such a class to a submission, so they take inputs or answers from it.
    """
    tests = "\n".join(map(strip_code, assignment.tests.values()))
    for name in names:
        word = re.escape(name.rpartition(".")[2])
        is_type = re.search(rf"\b{word}\b(?!\s*+(?:\.(?!class\b)|::|;))", tests)
        is_static = not is_type and re.search(rf"\b{word}\s*+[.:]", tests)
        creates_objects = rf"\b(?:new|enum|record|interface)\s++{word}\b"
        if is_named_like_reference(name) or (
            is_static and not any(re.search(creates_objects, each.text) for each in assignment.sources)
        ):
            return True
    return False
