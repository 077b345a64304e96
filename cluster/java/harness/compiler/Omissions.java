package javacluster.internal;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.BlockTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionStatementTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.PrimitiveTypeTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.lang.model.element.Modifier;

/**
 * Leaves out of sources what does not compile, so that the rest does, for unit tests: a method that is wrong or missing
 * costs the tests that call it and no others.
 *
 * <p>The texts are changed, not javac's trees: these only show where everything is. A body with an error becomes one
 * that throws a {@link StubError} with the compiler's message, and so does what an error in a field or in the head of a
 * class makes unusable. As little as possible is removed, because tests must be found by their names to be failed. All
 * lines keep their numbers.
 *
 * <p>What was left out already is seen in the texts. An error in it makes the next larger part go, so that each round
 * leaves less to go wrong.
 */
final class Omissions {
    /**
     * An error that javac reports.
     *
     * @param source number of the source
     * @param at offset in its text
     * @param place file and line, as they begin a message
     * @param said by javac, on several lines
     * @param missing the methods that a class lacks or fails to override, by their declarations, if that is the error
     */
    record Problem(
            int source, int at, String place, String code, String said, Map<String, MissingMethods.Missing> missing) {
        String message() {
            return place + onOneLine(said);
        }

        /** The simple name of the class that is not found, if that is the error; else empty. */
        String unknownClass() {
            return unknown(UNKNOWN_CLASS);
        }

        private String unknown(Pattern symbol) {
            Matcher found = symbol.matcher(said);
            return code.contains(".cant.resolve") && found.find() ? found.group(1) : "";
        }
    }

    /** What was left out: a method, or a class without any method's name. */
    record Place(String type, String method) {}

    private static final int MESSAGE_MAX = 500;
    private static final Pattern UNKNOWN_CLASS = Pattern.compile("symbol:\\s+class (\\w+)");
    private static final Pattern UNKNOWN_VARIABLE = Pattern.compile("symbol:\\s+variable (\\w+)");

    /** The code of an error about a name that does not resolve. */
    static final String UNRESOLVED = "compiler.err.cant.resolve";

    /** Annotations by which no member takes part in the tests that do not mention it. */
    private static final Set<String> PASSIVE = Set.of(
            "Override", "SuppressWarnings", "Deprecated", "SafeVarargs", "TempDir", "Mock", "Spy", "Captor", "InjectMocks");

    /** How often parts of the same source are left out before all of it is. */
    private static final int TIMES_MAX = 6;

    private final Function<Collection<Integer>, JavacTask> parser;
    private final List<String[]> texts;
    private final int own;
    private final int[] times;
    private final Map<Place, String> omissions = new LinkedHashMap<>();
    private final Set<String> replaced = new LinkedHashSet<>();
    private final Set<Integer> misnamed = new LinkedHashSet<>();

    private final Causes causes = new Causes();
    private final BrokenDeclarations broken = new BrokenDeclarations();

    /** Classes that can't be instantiated since an earlier round, by source: a program can reuse any binary name. */
    private final Map<Integer, Set<String>> spoiltBySource = new LinkedHashMap<>();

    /** Static fields that were removed, by simple name, with the message about the reason. */
    private final Map<String, String> removedFields = new LinkedHashMap<>();

    /**
     * @param texts pairs of name and text; they are replaced by changed ones
     * @param own how many sources, from the first one on, are the tests'
     * @param parser returns a task for the sources with these numbers, in their order
     */
    Omissions(List<String[]> texts, int own, Function<Collection<Integer>, JavacTask> parser) {
        this.texts = texts;
        this.own = own;
        this.parser = parser;
        this.times = new int[texts.size()];
    }

    /** What was left out, in the order in which it was met, with the first message about it. */
    Map<Place, String> all() {
        return omissions;
    }

    /** Names of the program's sources that don't count, or of which some classes don't. */
    Set<String> replaced() {
        return replaced;
    }

    /** Numbers of sources whose names are not those of their public classes. */
    Set<Integer> misnamed() {
        return misnamed;
    }

    /** Lets the tests' own sources mean what they say; false: they do. */
    boolean give(Precedence precedence) throws IOException {
        Map<Integer, List<Precedence.Import>> imports =
                precedence.imports().stream().collect(Collectors.groupingBy(Precedence.Import::source));
        Map<Integer, List<Precedence.Hiding>> hiding =
                precedence.hiding().stream().collect(Collectors.groupingBy(Precedence.Hiding::source));
        Set<Integer> outside = precedence.outside();
        for (int number : outside) {
            replaced.add(texts.get(number)[0]);
            texts.set(number, new String[] {texts.get(number)[0], ""});
        }
        Set<Integer> numbers = new LinkedHashSet<>(imports.keySet());
        numbers.addAll(hiding.keySet());
        numbers.removeAll(outside);
        for (Unit unit : parsed(numbers)) {
            imports.getOrDefault(unit.number, List.of()).forEach(unit::add);
            hiding.getOrDefault(unit.number, List.of()).forEach(unit::remove);
            unit.apply();
        }
        return !outside.isEmpty() || !numbers.isEmpty();
    }

    /** Removes these top-level classes from the tests' sources, until {@link #restore}. */
    void withhold(Set<String> classes) throws IOException {
        for (Unit unit : parsed(IntStream.range(0, own).boxed().toList())) {
            unit.withhold(classes);
        }
    }

    /** Puts back the tests' sources, and forgets what was left out of their classes, which have dots in their names. */
    void restore(List<String[]> tests, Predicate<String> isOfTests) {
        for (int number = 0; number < own; number++) {
            texts.set(number, tests.get(number));
            times[number] = 0;
            spoiltBySource.remove(number);
        }
        omissions.keySet().removeIf(place -> isOfTests.test(place.type.replace('$', '.')));
    }

    private List<Unit> parsed(Collection<Integer> numbers) throws IOException {
        List<Unit> units = new ArrayList<>();
        if (!numbers.isEmpty()) {
            JavacTask task = parser.apply(numbers);
            SourcePositions positions = Trees.instance(task).getSourcePositions();
            Iterator<Integer> number = numbers.iterator();
            for (CompilationUnitTree tree : task.parse()) {
                units.add(new Unit(number.next(), tree, positions));
            }
        }
        return units;
    }

    /** Leaves out what these problems are in; false: there is nothing that could be left out. */
    boolean leaveOut(List<Problem> problems) throws IOException {
        Map<Integer, List<Problem>> bySource = problems.stream()
                .filter(problem -> problem.source >= 0 && problem.at >= 0)
                .collect(Collectors.groupingBy(Problem::source));
        broken.beginRound();
        boolean changed = false;
        for (Unit unit : parsed(bySource.keySet())) {
            changed |= unit.change(bySource.get(unit.number));
        }
        return changed;
    }

    /** Replaces forbidden uses by stubs. The sources compile, so each later error follows from one of the uses. */
    void forbid(List<ForbiddenUse> uses) throws IOException {
        causes.addUses(uses);
        Arrays.fill(times, 0);
        Map<Integer, List<ForbiddenUse>> bySource = uses.stream().collect(Collectors.groupingBy(ForbiddenUse::source));
        for (Unit unit : parsed(bySource.keySet())) {
            new Excision(unit, unit.tree).cut(bySource.get(unit.number));
            unit.spoilt.addAll(unit.newlySpoilt);
            unit.apply();
        }
    }

    /** The beginning of a statement that reports the message of an error. */
    private String throwing(String message) {
        return StubError.createThrow(message, !causes.isEmpty());
    }

    /** The message about a problem; where a class or field is not found that was left out, the message about that. */
    private String describe(Problem problem) {
        String unknown = problem.unknownClass();
        for (Map.Entry<Place, String> omission : omissions.entrySet()) {
            Place place = omission.getKey();
            if (place.method.isEmpty() && !unknown.isEmpty() && place.type.matches("(.*[.$])?" + unknown)) {
                return omission.getValue();
            }
        }
        return removedFields.getOrDefault(problem.unknown(UNKNOWN_VARIABLE), problem.message());
    }

    private static String onOneLine(String message) {
        String line = message.strip().replaceAll("[;,]?\\s*\\R\\s*", ", ").replaceAll("\\s+", " ");
        return line.length() <= MESSAGE_MAX ? line : line.substring(0, MESSAGE_MAX);
    }

    static boolean isConstructorCall(Tree statement) {
        return statement instanceof ExpressionStatementTree expression
                && expression.getExpression() instanceof MethodInvocationTree call
                && call.getMethodSelect() instanceof IdentifierTree called
                && (called.getName().contentEquals("super") || called.getName().contentEquals("this"));
    }

    private record Edit(int from, int to, String text) {}

    /** One source with its tree. */
    final class Unit {
        private final int number;
        private final String text;
        private final String code;
        private final CompilationUnitTree tree;
        private final SourcePositions positions;
        private final List<Edit> edits = new ArrayList<>();
        private final Set<String> spoilt;
        private final Set<String> newlySpoilt = new LinkedHashSet<>();
        private boolean renamed;

        Unit(int number, CompilationUnitTree tree, SourcePositions positions) {
            this.number = number;
            this.text = texts.get(number)[1];
            this.code = Code.aligned(text);
            this.tree = tree;
            this.positions = positions;
            this.spoilt = spoiltBySource.computeIfAbsent(number, none -> new LinkedHashSet<>());
        }

        boolean change(List<Problem> problems) {
            for (Problem problem : problems) {
                meet(problem);
            }
            spoilt.addAll(newlySpoilt);
            if (++times[number] > TIMES_MAX) {
                removeAll(problems.get(0));
            }
            if (apply() || renamed) {
                return true;
            }
            removeAll(problems.get(0));  // where even the trees are wrong
            return apply();
        }

        private String messageOf(Problem problem) {
            if (causes.isEmpty()) {
                String message = describe(problem);
                boolean mayBeOfTests = own == 0 || number < own;
                String cause = mayBeOfTests && message.equals(problem.message()) ? broken.findCause(problem, code) : null;
                return cause == null ? message : cause;
            }
            return problem.place.isEmpty() ? problem.said : causes.find(problem, code);
        }

        /** Records that code which uses this name may no longer compile because of a forbidden use or an error. */
        void noteChange(CharSequence name, String message) {
            if (!causes.isEmpty()) {
                causes.addChange(name, message);
            } else if (number >= own) {
                broken.add(name, message);
            }
        }

        /** Lets one class of a package that is imported as a whole go before others of its name. */
        void add(Precedence.Import missing) {
            for (ImportTree imported : tree.getImports()) {
                if (!imported.isStatic() && imported.getQualifiedIdentifier().toString().equals(missing.all())) {
                    String name = missing.all().replace("*", missing.name());
                    edit(end(imported), end(imported), "import " + name + ";");
                    return;
                }
            }
            int first = tree.getPackage() == null ? 0 : end(tree.getPackage());  // the package is there unimported
            edit(first, first, "import " + missing.all().replace("*", missing.name()) + ";");
        }

        void remove(Precedence.Hiding hiding) {
            for (Tree declared : tree.getTypeDecls()) {
                if (declared instanceof ClassTree type && type.getSimpleName().contentEquals(hiding.name())) {
                    replace(type);
                }
            }
        }

        void withhold(Set<String> classes) {
            boolean hasOthers = false;
            for (Tree declared : tree.getTypeDecls()) {
                if (declared instanceof ClassTree type && classes.contains(Syntax.qualify(tree, type.getSimpleName()))) {
                    remove(type);
                } else {
                    hasOthers |= declared instanceof ClassTree;
                }
            }
            if (!hasOthers) {
                edit(0, text.length(), "");
            }
            apply();
        }

        /** Leaves out the member at an offset, as if a name there did not resolve. */
        void omit(int at, String message) {
            meet(new Problem(number, at, "", UNRESOLVED, message, Map.of()));
        }

        /** Removes the top-level class that is or contains the class with this binary name, without its package. */
        void removeClass(String name, String message) {
            for (Tree declared : tree.getTypeDecls()) {
                if (declared instanceof ClassTree type && (name + "$").startsWith(type.getSimpleName() + "$")) {
                    omissions.putIfAbsent(new Place(Syntax.qualify(tree, type.getSimpleName()), ""), message);
                    noteChange(type.getSimpleName(), message);
                    remove(type);
                }
            }
        }

        /** Replaces the text from the start of one part to the end of another. */
        void replace(Tree first, Tree last, String replacement) {
            edit(start(first), end(last), replacement + lines(start(first), end(last)));
        }

        void addInitialiser(ClassTree type, String statement) {
            edit(brace(type), brace(type) + 1, "{{" + statement + "}");
        }

        /** Reduces the interfaces in the head of a class to some of them. */
        void keepInterfaces(List<Tree> all, List<Tree> kept) {
            int from = start(all.get(0));
            int to = end(all.get(all.size() - 1));
            if (kept.isEmpty()) {
                from = Math.max(code.lastIndexOf("extends", from), code.lastIndexOf("implements", from));
            }
            edit(from, to, kept.stream().map(Tree::toString).collect(Collectors.joining(",")) + " " + lines(from, to));
        }

        /** Removes a class in favour of another one. */
        private void replace(ClassTree type) {
            String name = texts.get(number)[0];
            replaced.add(tree.getTypeDecls().size() == 1 ? name : name + " (" + type.getSimpleName() + ")");
            remove(type);
        }

        /** Changes the text; false: it stays as it is. */
        boolean apply() {
            StringBuilder changed = new StringBuilder(text);
            edits.sort(Comparator.comparingInt(Edit::from).thenComparing(Edit::to, Comparator.reverseOrder()));
            List<Edit> outermost = new ArrayList<>();
            int end = -1;
            for (Edit edit : edits) {
                if (edit.from >= end) {
                    outermost.add(edit);
                    end = Math.max(edit.to, edit.from + 1);
                }
            }
            for (int at = outermost.size() - 1; at >= 0; at--) {
                Edit edit = outermost.get(at);
                changed.replace(edit.from, edit.to, edit.text);
            }
            texts.set(number, new String[] {texts.get(number)[0], changed.toString()});
            return !text.contentEquals(changed);
        }

        private void meet(Problem problem) {
            for (Tree declared : tree.getTypeDecls()) {
                if (declared instanceof ClassTree type && within(type, problem.at)) {
                    inClass(type, Syntax.qualify(tree, type.getSimpleName()), problem);
                    return;
                }
            }
            for (ImportTree imported : tree.getImports()) {
                if (within(imported, problem.at)) {
                    remove(imported);  // what needs it has errors of its own
                    return;
                }
            }
            if (problem.at < text.length() && code.charAt(problem.at) == '}') {
                edit(problem.at, problem.at + 1, " ");
            } else {
                removeAll(problem);
            }
        }

        private void inClass(ClassTree type, String name, Problem problem) {
            for (Tree member : type.getMembers()) {
                if (!within(member, problem.at)) {
                    continue;
                }
                if (member instanceof ClassTree nested) {
                    inClass(nested, name + "$" + nested.getSimpleName(), problem);
                } else if (member instanceof MethodTree method) {
                    omissions.putIfAbsent(new Place(name, method.getName().toString()), messageOf(problem));
                    if (!within(method.getBody(), problem.at)) {
                        boolean isConstructor = method.getReturnType() == null;
                        noteChange(isConstructor ? type.getSimpleName() : method.getName(), messageOf(problem));
                        // JUnit 3 finds it by its name.
                        boolean isSuite = number < own && method.getName().contentEquals("suite");
                        if (isSuite || isCallback(method.getModifiers(), type)) {
                            failUsers(type, name, problem);
                        }
                    }
                    inMethod(method, problem);
                } else if (member instanceof VariableTree field && !isConstant(type, field)) {
                    inField(field, type, name, problem);
                } else if (member instanceof BlockTree block) {
                    omissions.putIfAbsent(new Place(name, ""), messageOf(problem));
                    int brace = code.indexOf('{', start(block));
                    int from = block.isStatic() ? code.lastIndexOf("static", brace) : brace;
                    edit(from, end(block), " " + lines(from, end(block)));
                    if (block.isStatic()) {
                        removeStaticFields(type, null, problem);
                    }
                    spoil(type, name, problem);  // an error at the start of a class would be reported only once
                } else {
                    inHead(type, name, problem);
                }
                return;
            }
            inHead(type, name, problem);
        }

        /** Whether JUnit may use a member around tests: without the member or its annotation, these pass unchecked. */
        private boolean isCallback(ModifiersTree modifiers, ClassTree type) {
            List<String> names = new ArrayList<>();
            modifiers.getAnnotations().forEach(each -> names.add(DeclaredTests.simpleName(each.getAnnotationType())));
            boolean isOfTests = own > 0 ? number < own : DeclaredTests.hasTests(type)
                    || names.stream().anyMatch(name -> name.startsWith("Before") || name.startsWith("After"));
            return isOfTests && names.stream().noneMatch(DeclaredTests::marksTest) && !PASSIVE.containsAll(names);
        }

        private void inMethod(MethodTree method, Problem problem) {
            BlockTree body = method.getBody();
            Tree unknown = unknown(method, body, problem);
            if (isBadOverride(problem) && body != null && !within(body, problem.at) && !isLeftOut(body)) {
                // Without a stub, tests would call the inherited method, and might pass.
                String head = problem.missing.keySet().iterator().next();
                String stub = head + "{" + throwing(messageOf(problem)) + ";}";
                replace(method, method, stub);
            } else if (within(body, problem.at) ? !isLeftOut(body) : removeAnnotation(method, problem)) {
                leaveOut(body, problem);
            } else if (!within(body, problem.at) && unknown != null && (body != null || number >= own)) {
                // Only a stub may get a wider type: code that javac rejects would otherwise compile, and pass.
                boolean thrown = method.getThrows().stream().anyMatch(each -> within(each, problem.at));
                replace(unknown, unknown, thrown ? "Error" : "Object");
                leaveOut(body, problem);
            } else {
                remove(method);
            }
        }

        private static boolean isBadOverride(Problem problem) {
            return problem.code.startsWith(MissingMethods.BAD_OVERRIDE) && !problem.missing.isEmpty();
        }

        /** Makes a body throw; a constructor's call of another constructor stays, if it is not what is wrong. */
        private void leaveOut(BlockTree body, Problem problem) {
            if (body == null || isLeftOut(body)) {
                return;
            }
            int from = start(body) + 1;
            if (!body.getStatements().isEmpty()) {
                StatementTree first = body.getStatements().get(0);
                if (isConstructorCall(first) && !within(first, problem.at)) {
                    from = end(first);
                }
            }
            int to = end(body);
            edit(from, to, throwing(messageOf(problem)) + ";" + lines(from, to) + "}");
        }

        private void inField(VariableTree field, ClassTree type, String name, Problem problem) {
            Tree value = field.getInitializer();
            Tree unknown = unknown(field, value, problem);
            if (within(value, problem.at) && !isLeftOut(value)) {
                omissions.putIfAbsent(new Place(name, ""), messageOf(problem));
                if (type.getKind() == Tree.Kind.CLASS && isStatic(field.getModifiers())) {
                    removeStaticFields(type, field, problem);
                    spoil(type, name, problem);
                    return;
                }
                String thrown = throwing(messageOf(problem)) + ";" + lines(start(value), end(value));
                edit(start(value), end(value), "java.util.Objects.requireNonNullElseGet(null,()->{" + thrown + "})");
            } else if (within(value, problem.at) || !removeAnnotation(field.getModifiers(), problem)) {
                if (unknown == null || number < own) {
                    removeField(field, type, name, problem);
                } else {
                    noteChange(field.getName(), messageOf(problem));
                    replace(unknown, unknown, "Object");
                }
            } else {
                spoilTests(type, name, problem);
            }
        }

        /** Removes a declaration of fields. Tests may depend on its initialiser or annotation without naming it. */
        private void removeField(VariableTree field, ClassTree type, String name, Problem problem) {
            boolean hasEffect = isCallback(field.getModifiers(), type);
            for (Tree member : type.getMembers()) {
                if (member instanceof VariableTree each && start(each) == start(field)) {
                    Tree value = each.getInitializer();
                    hasEffect |= number < own && value != null && !(value instanceof LiteralTree);
                    removedFields.putIfAbsent(each.getName().toString(), messageOf(problem));
                    noteChange(each.getName(), messageOf(problem));
                    remove(each);
                }
            }
            if (hasEffect) {
                if (isStatic(field.getModifiers())) {
                    removeStaticFields(type, field, problem);
                }
                failUsers(type, name, problem);
            }
        }

        /** Fails the tests of a class that lost an annotation: it may have set their parameters or checked results. */
        private void spoilTests(ClassTree type, String name, Problem problem) {
            if (number < own || DeclaredTests.hasTests(type)) {
                failUsers(type, name, problem);
            }
        }

        /** Fails all tests that a type has or contributes to. Only a class can stay for that: it can't be instantiated. */
        private void failUsers(ClassTree type, String name, Problem problem) {
            omissions.putIfAbsent(new Place(name, ""), messageOf(problem));
            if (type.getKind() == Tree.Kind.CLASS) {
                spoil(type, name, problem);
            } else {
                remove(type);
            }
        }

        /** Removes the fields that a broken static initialisation would leave with wrong values: all but constants. */
        private void removeStaticFields(ClassTree type, VariableTree broken, Problem problem) {
            String message = messageOf(problem);
            Set<Integer> declarations = new LinkedHashSet<>();  // the fields of one declaration have the same start
            for (Tree member : type.getMembers()) {
                if (member instanceof VariableTree field
                        && isStatic(field.getModifiers())
                        && (field == broken || !isImmutable(field) || declarations.contains(start(field)))) {
                    declarations.add(start(field));
                    removedFields.putIfAbsent(field.getName().toString(), message);
                    noteChange(field.getName(), message);
                    remove(field);
                }
            }
        }

        private static boolean isImmutable(VariableTree field) {
            return field.getModifiers().getFlags().contains(Modifier.FINAL)
                    && field.getInitializer() != null
                    && (field.getType() instanceof PrimitiveTypeTree || "String".equals(String.valueOf(field.getType())));
        }

        private void inHead(ClassTree type, String name, Problem problem) {
            if (problem.code.endsWith(".duplicate.class")) {
                replace(type);
                return;
            }
            if (problem.code.endsWith(".class.public.should.be.in.file")) {
                renamed |= misnamed.add(number);
                return;
            }
            if (!problem.missing.isEmpty() && !isBadOverride(problem)) {
                StringBuilder stubs = new StringBuilder(";");
                problem.missing.forEach((head, method) -> {
                    Place place = new Place(name, method.name());
                    String why = causes.isEmpty() ? problem.place + method.message() : messageOf(problem);
                    omissions.putIfAbsent(place, why);  // or why it was removed before
                    stubs.append(head).append('{').append(throwing(omissions.get(place))).append(";}");
                });
                edit(end(type) - 1, end(type) - 1, stubs.toString());
                return;
            }
            omissions.putIfAbsent(new Place(name, ""), messageOf(problem));
            noteChange(type.getSimpleName(), messageOf(problem));
            if (removeAnnotation(type.getModifiers(), problem)) {
                spoilTests(type, name, problem);
                return;
            }
            if (spoilt.contains(name) && clauses(type).isEmpty()
                    || type.getKind() != Tree.Kind.CLASS && (type.getKind() != Tree.Kind.INTERFACE || number < own)) {
                remove(type);
                return;
            }
            cutClauses(type);
            spoil(type, name, problem);
        }

        /** Makes a class useless that is still there: no object of it can be made, and its static methods throw. */
        private void spoil(ClassTree type, String name, Problem problem) {
            boolean isClass = type.getKind() == Tree.Kind.CLASS;
            if (isClass && !spoilt.contains(name)) {
                edit(brace(type), brace(type) + 1, "{{if(true)" + throwing(messageOf(problem)) + ";}");
            }
            newlySpoilt.add(name);
            for (Tree member : type.getMembers()) {
                if (member instanceof MethodTree method && (!isClass || isStatic(method.getModifiers()))) {
                    leaveOut(method.getBody(), problem);
                }
            }
        }

        private static boolean isStatic(ModifiersTree modifiers) {
            return modifiers.getFlags().contains(Modifier.STATIC);
        }

        /** Removes what the class extends and implements. */
        private void cutClauses(ClassTree type) {
            List<Tree> named = clauses(type);
            if (named.isEmpty()) {
                return;
            }
            int from = named.stream().mapToInt(this::start).min().getAsInt();
            int to = named.stream().mapToInt(this::end).max().getAsInt();
            int word = Math.max(code.lastIndexOf("extends", from), code.lastIndexOf("implements", from));
            word = Math.max(word, code.lastIndexOf("permits", from));
            if (word > start(type)) {
                edit(word, to, " " + lines(word, to));
            }
        }

        private List<Tree> clauses(ClassTree type) {
            List<Tree> named = new ArrayList<>(type.getImplementsClause());
            named.addAll(type.getPermitsClause());
            if (type.getExtendsClause() != null) {
                named.add(type.getExtendsClause());
            }
            return named;
        }

        /** Where the body of a class begins. */
        private int brace(ClassTree type) {
            List<Tree> before = clauses(type);
            before.addAll(type.getTypeParameters());
            before.add(type.getModifiers());
            int from = Math.max(start(type), before.stream().mapToInt(this::end).max().getAsInt());
            return code.indexOf('{', from);
        }

        /** An enum's constant, unlike a field, has its name first. */
        private boolean isConstant(ClassTree type, VariableTree field) {
            return type.getKind() == Tree.Kind.ENUM
                    && text.startsWith(field.getName().toString(), start(field))
                    || type.getKind() == Tree.Kind.RECORD
                    && !isStatic(field.getModifiers());
        }

        private boolean removeAnnotation(MethodTree method, Problem problem) {
            return removeAnnotation(method.getModifiers(), problem)
                    || method.getParameters().stream().anyMatch(each -> removeAnnotation(each.getModifiers(), problem));
        }

        private boolean removeAnnotation(ModifiersTree modifiers, Problem problem) {
            for (AnnotationTree annotation : modifiers.getAnnotations()) {
                if (within(annotation, problem.at)) {
                    // Without its arguments, the annotation still lets JUnit find the test.
                    int arguments = end(annotation.getAnnotationType());
                    boolean stays = DeclaredTests.marksTest(annotation) && problem.at >= arguments;
                    int from = stays ? arguments : start(annotation);
                    edit(from, end(annotation), " " + lines(from, end(annotation)));
                    return true;
                }
            }
            return false;
        }

        /** The name of a type that the problem is in, if it is none, and not in `except`. */
        private Tree unknown(Tree declaration, Tree except, Problem problem) {
            if (!problem.code.contains(".cant.resolve") && !problem.code.endsWith(".doesnt.exist")) {
                return null;
            }
            Tree[] found = new Tree[1];
            new TreeScanner<Void, Void>() {
                @Override
                public Void scan(Tree part, Void none) {
                    if (part == except || found[0] != null) {
                        return null;
                    }
                    boolean isName = part instanceof IdentifierTree || part instanceof MemberSelectTree;
                    if (isName && within(part, problem.at)) {
                        found[0] = part;
                        return null;
                    }
                    return super.scan(part, none);
                }
            }.scan(declaration, null);
            return found[0];
        }

        private boolean isLeftOut(Tree part) {
            return part != null && start(part) >= 0 && code.substring(start(part), end(part)).contains(StubError.THROWING);
        }

        void remove(Tree part) {
            if (end(part) == start(part) && tree.getTypeDecls().size() == 1 && tree.getTypeDecls().get(0) == part) {
                edit(0, text.length(), lines(0, text.length()));  // the class of a compact source file has no extent
            } else {
                replace(part, part, " ");
            }
        }

        private void removeAll(Problem problem) {
            for (Tree declared : tree.getTypeDecls()) {
                if (declared instanceof ClassTree type) {
                    omissions.putIfAbsent(new Place(Syntax.qualify(tree, type.getSimpleName()), ""), messageOf(problem));
                    noteChange(type.getSimpleName(), messageOf(problem));
                }
            }
            edit(0, text.length(), lines(0, text.length()));
        }

        private void edit(int from, int to, String text) {
            if (from >= 0 && to >= from) {
                edits.add(new Edit(from, to, text));
            }
        }

        /** The line ends of a part, so that what follows it keeps its line numbers. */
        private String lines(int from, int to) {
            String part = from < 0 || to <= from ? "" : text.substring(from, to);
            return "\n".repeat((int) part.chars().filter(each -> each == '\n').count());
        }

        int start(Tree part) {
            return (int) positions.getStartPosition(tree, part);
        }

        /** Where javac has found an error, a part may have no end. */
        int end(Tree part) {
            return Math.max(start(part), (int) positions.getEndPosition(tree, part));
        }

        private boolean within(Tree part, int at) {
            return part != null && start(part) >= 0 && start(part) <= at && at < end(part);
        }
    }
}
