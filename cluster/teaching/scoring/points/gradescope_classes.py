"""Supplies the classes of Gradescope's graders that tests import, so that the tests compile without a jar."""

from __future__ import annotations

from cluster.source.java_text import find_imports, find_words
from cluster.teaching.scoring.model.assignment import Assignment

_SOURCES = {
    "GradedTest": """package {package};
import java.lang.annotation.*;
@Retention(RetentionPolicy.RUNTIME)
public @interface GradedTest {{
    String name() default "";
    String number() default "";
    double max_score() default 1;
    double points() default 1;
    String visibility() default "visible";
}}
""",
    # jgrade keeps the values of `visibility` in this class.
    "GradedTestResult": """package {package};
public class GradedTestResult {{
    public static final String VISIBLE = "visible";
    public static final String HIDDEN = "hidden";
    public static final String AFTER_DUE_DATE = "after_due_date";
    public static final String AFTER_PUBLISHED = "after_published";
}}
""",
}

SUPPLIED_CLASSES = frozenset(_SOURCES)

_PACKAGES = ("com.gradescope.jh61b.grader", "jh61b.grader", "com.github.tkutcher.jgrade.gradedtest")
"""The known packages of these classes, which a test may import with `*`."""


def supply_gradescope_classes(assignment: Assignment) -> dict[str, str]:
    """Return the sources of the classes that the tests import and the assignment lacks, by their paths."""
    tests = assignment.tests.values()
    imports = {name for text in tests for name in find_imports(text)}
    sources = {}
    for name, source in _SOURCES.items():
        # A static import continues after the class's name.
        packages = {each.partition(f".{name}")[0] for each in imports if name in each.split(".")[1:]}
        whole = {package for package in _PACKAGES if f"{package}.*" in imports}
        if whole and any(name in find_words(text) for text in tests):
            packages |= whole
        for package in sorted(packages):
            path = f"{package.replace('.', '/')}/{name}"
            has_source = any(each.name == f"{path}.java" for each in assignment.sources)
            has_class = any(f"{path}.class".encode() in jar for jar in assignment.jars.values())
            if not has_source and not has_class:
                sources[f"{path}.java"] = source.format(package=package)
    return sources
