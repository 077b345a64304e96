package javacluster.internal;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.ParameterizedTypeTree;
import com.sun.source.tree.Tree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.lang.model.element.Modifier;

/**
 * The unit tests that sources declare, by their syntax alone.
 *
 * <p>JUnit can't list a test that did not compile, or whose class fails during the discovery. With this list, such a
 * test still counts in the maximum of points.
 */
final class DeclaredTests {
    private static final Set<String> MARKS = Set.of("TestFactory", "TestTemplate", "Theory");
    private static final int TESTS_MAX = 5000;

    /** A test method of a class that JUnit would run; the method's tags come before those of the class. */
    record Test(String testClass, String method, List<String> tags) {}

    private record Type(
            String name,
            boolean runs,
            List<String> above,
            List<String> tags,
            Map<String, List<String>> methods,
            Set<String> oldTests) {}

    private final List<Type> types = new ArrayList<>();
    private final Map<String, Type> bySimpleName = new HashMap<>();

    /** Whether an annotation marks a test; as in {@code junit_marks.py}, most are called {@code ...Test}. */
    static boolean marksTest(AnnotationTree annotation) {
        return marksTest(simpleName(annotation.getAnnotationType()));
    }

    /** The same, by the annotation's simple name. */
    static boolean marksTest(String name) {
        return name.endsWith("Test") || MARKS.contains(name);
    }

    /** Whether a class, or one inside it, has a method that is marked as a test. */
    static boolean hasTests(ClassTree type) {
        for (Tree member : type.getMembers()) {
            if (member instanceof ClassTree nested && hasTests(nested)
                    || member instanceof MethodTree method && isMarked(method)) {
                return true;
            }
        }
        return false;
    }

    /** Adds the tests of a source that was just parsed: javac changes the trees later. */
    void add(CompilationUnitTree unit) {
        String prefix = unit.getPackageName() == null ? "" : unit.getPackageName() + ".";
        for (Tree declared : unit.getTypeDecls()) {
            if (declared instanceof ClassTree type) {
                add(type, prefix + type.getSimpleName(), true);
            }
        }
    }

    private void add(ClassTree type, String name, boolean isFound) {
        ModifiersTree modifiers = type.getModifiers();
        boolean runs = isFound
                && type.getKind() != Tree.Kind.INTERFACE
                && !modifiers.getFlags().contains(Modifier.ABSTRACT)
                && !modifiers.getFlags().contains(Modifier.PRIVATE)
                && !isDisabled(modifiers);
        List<String> above = new ArrayList<>();
        if (type.getExtendsClause() != null) {
            above.add(simpleName(type.getExtendsClause()));
        }
        for (Tree implemented : type.getImplementsClause()) {
            above.add(simpleName(implemented));
        }
        Type found = new Type(name, runs, above, findTags(modifiers), new LinkedHashMap<>(), new HashSet<>());
        types.add(found);
        bySimpleName.putIfAbsent(type.getSimpleName().toString(), found);
        for (Tree member : type.getMembers()) {
            if (member instanceof ClassTree nested) {
                boolean isStatic = nested.getModifiers().getFlags().contains(Modifier.STATIC);
                boolean isNested = runs && has(nested.getModifiers(), "Nested");
                add(nested, name + "$" + nested.getSimpleName(), isStatic || isNested);
            } else if (member instanceof MethodTree method) {
                List<String> tags = isRun(method) ? findTags(method.getModifiers()) : null;  // null overrides a test
                found.methods.putIfAbsent(method.getName().toString(), tags);
                if (isOldTest(method)) {
                    found.oldTests.add(method.getName().toString());
                }
            }
        }
    }

    /** All tests, inherited ones for each subclass. */
    List<Test> list() {
        List<Test> tests = new ArrayList<>();
        for (Type type : types) {
            Set<String> seen = new HashSet<>();
            List<Type> ancestry = type.runs && tests.size() < TESTS_MAX ? findAncestry(type) : List.of();
            boolean isOld = !bySimpleName.containsKey("TestCase")
                    && ancestry.stream().anyMatch(each -> each.above.contains("TestCase"));
            for (Type each : ancestry) {
                for (Map.Entry<String, List<String>> method : each.methods.entrySet()) {
                    boolean isTest = method.getValue() != null || isOld && each.oldTests.contains(method.getKey());
                    if (seen.add(method.getKey()) && isTest) {
                        List<String> tags = new ArrayList<>(method.getValue() == null ? List.of() : method.getValue());
                        tags.addAll(type.tags);
                        tests.add(new Test(type.name, method.getKey(), tags));
                    }
                }
            }
        }
        return tests.subList(0, Math.min(tests.size(), TESTS_MAX));
    }

    private List<Type> findAncestry(Type type) {
        List<Type> ancestry = new ArrayList<>(List.of(type));
        Set<String> seen = new HashSet<>();
        for (int at = 0; at < ancestry.size(); at++) {
            for (String name : ancestry.get(at).above) {
                if (seen.add(name) && bySimpleName.containsKey(name)) {
                    ancestry.add(bySimpleName.get(name));
                }
            }
        }
        return ancestry;
    }

    private static boolean isMarked(MethodTree method) {
        return method.getModifiers().getAnnotations().stream().anyMatch(DeclaredTests::marksTest);
    }

    private static boolean isRun(MethodTree method) {
        Set<Modifier> flags = method.getModifiers().getFlags();
        return isMarked(method)
                && !flags.contains(Modifier.PRIVATE)
                && !flags.contains(Modifier.STATIC)
                && !isDisabled(method.getModifiers());
    }

    /** Whether JUnit 3 runs a method, if its class extends {@code TestCase}. */
    private static boolean isOldTest(MethodTree method) {
        return method.getName().toString().startsWith("test")
                && method.getParameters().isEmpty()
                && method.getModifiers().getFlags().contains(Modifier.PUBLIC)
                && "void".equals(String.valueOf(method.getReturnType()));
    }

    private static boolean isDisabled(ModifiersTree modifiers) {
        return has(modifiers, "Disabled") || has(modifiers, "Ignore");
    }

    private static boolean has(ModifiersTree modifiers, String name) {
        return modifiers.getAnnotations().stream().anyMatch(each -> simpleName(each.getAnnotationType()).equals(name));
    }

    private static List<String> findTags(ModifiersTree modifiers) {
        List<String> tags = new ArrayList<>();
        for (AnnotationTree annotation : modifiers.getAnnotations()) {
            if (simpleName(annotation.getAnnotationType()).equals("Tag") && annotation.getArguments().size() == 1) {
                ExpressionTree argument = annotation.getArguments().get(0);
                ExpressionTree value = argument instanceof AssignmentTree named ? named.getExpression() : argument;
                if (value instanceof LiteralTree literal && literal.getValue() instanceof String tag) {
                    tags.add(tag);
                }
            }
        }
        return tags;
    }

    static String simpleName(Tree type) {
        String name = String.valueOf(type instanceof ParameterizedTypeTree generic ? generic.getType() : type);
        return name.substring(name.lastIndexOf('.') + 1);
    }
}
