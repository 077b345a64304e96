package javacluster.internal;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.source.util.TreeScanner;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCCompilationUnit;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.util.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.tools.JavaFileObject;

/**
 * Finds, in one compilation, the ties between a submission and its unit tests that class files do not show.
 *
 * <p>A name in the tests may have changed its meaning ({@link NameCheck}). And javac inlines constants, so a submission
 * can use one of the tests without a reference. The node decides what follows from these
 * ({@code cluster/java/unit_tests/integrity.py}).
 */
final class Entanglements implements TaskListener, NameCheck.Subject {
    /** The submission declares {@code name}, which the tests would otherwise get from elsewhere. */
    static final String HIDES = "hides";

    /** The tests got {@code name} in place of a class that the submission has, or is asked for. */
    static final String DISPLACED = "displaced";

    /** The submission mentions {@code name}, a top-level class of the tests' sources. */
    static final String USES = "uses";

    /** As {@link #USES}, for a class that is known to have tests, even if it does not compile. */
    static final String TEST_CLASS = "test_class";

    /** As {@link #TEST_CLASS}, before the submission was repaired without that class. A remaining use is a further tie. */
    static final String ISOLATED = "isolated";

    /** Trusted code calls the method {@code name} through a type that the submission may have chosen. */
    static final String REACHES = "reaches";

    private static final String UNMOCKABLE = "javacluster.err.unmockable";

    /** One tie, at a line of the submission. */
    record Tie(String kind, String file, long line, String name) {}

    /** A top-level class; the numbers of support sources follow those of the request's. */
    private record Declared(int source, JCTree.JCClassDecl tree) {}

    private final int own;
    private final int sent;
    private final Support support;
    private final Set<String> submitted;
    private final Meanings meanings;
    private final boolean isRepaired;
    private final boolean isProtected;
    private final Types types;
    private final List<TreeScanner<Void, Void>> rewriters;
    private final Set<String> secretNames;
    private final Map<Integer, JCCompilationUnit> units = new HashMap<>();
    private final List<Declared> parsed = new ArrayList<>();
    private final Map<Symbol, Declared> declared = new HashMap<>();
    private final Set<Declared> checked = new HashSet<>();
    private final Set<Integer> checkedImports = new HashSet<>();
    private final Map<String, Tie> ties = new LinkedHashMap<>();
    private final List<Omissions.Problem> problems = new ArrayList<>();

    /** The variables of trusted sources that have no written type. Only the parser's trees show that on each JDK. */
    private final Set<VariableTree> untyped = new HashSet<>();

    private int count;
    private int checkedPackages;
    private String namedSecret = "";

    /**
     * @param sent how many sources came with the request
     * @param isRepaired whether {@link Omissions} has left out any code
     */
    Entanglements(Roles roles, int sent, Support support, Meanings meanings, boolean isRepaired, Context context) {
        this.own = roles.own();
        this.sent = sent;
        this.support = support;
        this.submitted = roles.askedFor();
        this.meanings = meanings;
        this.isRepaired = isRepaired;
        this.isProtected = roles.isProtected();
        types = Types.instance(context);
        rewriters = List.of(new EagerConditions(context), new FreshRandoms(context));
        secretNames = meanings.secret().stream().map(Entanglements::simplify).collect(Collectors.toSet());
    }

    /** The first tie of each kind and name. */
    List<Tie> ties() {
        return new ArrayList<>(ties.values());
    }

    /** The code of the tests that compiles only because a repair has removed what it means, or checks nothing. */
    List<Omissions.Problem> problems() {
        return problems;
    }

    /** The simple name of a class with tests that another class mentions; empty if javac can reach none from there. */
    String namedSecret() {
        return namedSecret;
    }

    /** Whether one of these simple or qualified names is that of the class. */
    static boolean isNamed(Set<String> names, String qualified) {
        return names.contains(qualified) || names.contains(simplify(qualified));
    }

    private static String simplify(String qualified) {
        return qualified.substring(qualified.lastIndexOf('.') + 1);
    }

    @Override
    public void started(TaskEvent event) {
        if (event.getKind() == TaskEvent.Kind.ANALYZE) {
            registerClasses();
            checkPackages();
        }
    }

    @Override
    public void finished(TaskEvent event) {
        switch (event.getKind()) {
            case PARSE -> addUnit((JCCompilationUnit) event.getCompilationUnit());
            case ANALYZE -> {
                registerClasses();
                check(declared.get(event.getTypeElement()));
            }
            case COMPILATION -> // after an error, the analysis of a class does not finish
                    declared.values().stream().filter(type -> isOfSubmission(type.source)).forEach(this::check);
            default -> { }
        }
    }

    private void addUnit(JCCompilationUnit unit) {
        int source = count++;
        if (source == sent && isRepaired) {
            return;  // the stubs' error
        }
        if (source >= sent) {
            source = sent + support.indexOf(Syntax.readText(unit));
        }
        units.put(source, unit);
        if (!isOfSubmission(source)) {
            findUntyped(unit);
        }
        boolean hasOtherClasses = unit.getTypeDecls().isEmpty();  // such as package-info.java
        for (Tree tree : unit.getTypeDecls()) {
            if (tree instanceof JCTree.JCClassDecl type) {
                parsed.add(new Declared(source, type));
                if (source >= own || !meanings.secret().contains(Syntax.qualify(unit, type.name))) {
                    hasOtherClasses = true;
                    findSecretNames(type);
                }
            }
        }
        if (hasOtherClasses) {
            findSecretNames(unit.getPackage());
            unit.getImports().forEach(this::findSecretNames);
        }
    }

    private void findUntyped(JCCompilationUnit unit) {
        for (JCTree.JCVariableDecl variable : Syntax.findAll(unit, JCTree.JCVariableDecl.class)) {
            // Since JDK 27, `var` has a tree of its own, so a missing type does not show it.
            if (variable.isImplicitlyTyped()) {
                untyped.add(variable);
            }
        }
    }

    private void findSecretNames(Tree tree) {
        for (JCTree name : Syntax.findNames(tree)) {
            String text = TreeInfo.name(name).toString();
            namedSecret = secretNames.contains(text) ? text : namedSecret;
        }
    }

    /** javac parses and enters a support source when it first needs it. */
    private void registerClasses() {
        parsed.removeIf(type -> {
            ClassSymbol symbol = type.tree.sym;
            if (symbol != null) {
                declared.put(symbol, type);
                if (isOfSubmission(type.source) && replacesTrustedClass(symbol)) {
                    add(HIDES, type.source, type.tree.pos, symbol.flatName().toString());
                }
            }
            return symbol != null;
        });
    }

    /** Such a class changes what the name means in class files too, and in all sources at once. */
    private boolean replacesTrustedClass(ClassSymbol type) {
        String name = type.flatName().toString();
        if (name.startsWith("java.") || name.startsWith("javax.")) {  // javac allows these with `--release 8`
            if (ClassLoader.getPlatformClassLoader().getResource(name.replace('.', '/') + ".class") != null) {
                return true;  // the JVM loads its own class, even if that release lacks the package
            }
            for (Symbol each : type.packge().members().getSymbols()) {
                if (each instanceof ClassSymbol other
                        && other.classfile != null
                        && other.classfile.getKind() == JavaFileObject.Kind.CLASS) {
                    return true;
                }
            }
        }
        return meanings.getType(name) != null || !isAskedFor(name) && support.hasClass(name);
    }

    /** The annotations of a package are the only code outside of classes. javac has resolved them before any class. */
    private void checkPackages() {
        for (; checkedPackages < sent; checkedPackages++) {
            int source = checkedPackages;
            if (isOfSubmission(source)) {
                Syntax.findNames(units.get(source).getPackage()).forEach(name -> checkUse(source, name));
            }
        }
    }

    private void check(Declared type) {
        if (type == null || !checked.add(type)) {
            return;
        }
        if (isOfSubmission(type.source)) {
            Syntax.findNames(type.tree).forEach(name -> checkUse(type.source, name));
            return;
        }
        JCCompilationUnit unit = units.get(type.source);
        int number = type.source < own ? type.source : own + type.source - sent;
        NameCheck check = new NameCheck(unit, number, meanings, this, types, isRepaired);
        if (checkedImports.add(type.source)) {
            check.scan(unit.getImports(), null);
        }
        check.scan(type.tree, null);
        new ReceiverCheck(types, this, each -> findDeclaration(each) != null, name -> addToSubmission(REACHES, name))
                .scan(type.tree, null);
        if (isProtected && type.source < own) {
            new MockCheck(types, this::isSubmitted, (use, message) -> addProblem(type.source, use.pos, UNMOCKABLE, message))
                    .check(type.tree);
            rewriters.forEach(each -> each.scan(type.tree, null));
        }
    }

    private void addProblem(int source, int position, String code, String message) {
        JCCompilationUnit unit = units.get(source);
        String place = unit.getSourceFile().getName() + ":" + unit.getLineMap().getLineNumber(position) + ": ";
        problems.add(new Omissions.Problem(source, position, place, code, message, Map.of()));
    }

    private void checkUse(int source, JCTree name) {
        Declared of = findDeclaration(TreeInfo.symbol(name));
        if (of != null && of.source < own) {
            String used = of.tree.sym.flatName().toString();
            add(meanings.secret().contains(used) ? TEST_CLASS : USES, source, name.pos, used);
        }
    }

    @Override
    public boolean isSubmitted(Symbol symbol) {
        Declared of = findDeclaration(symbol);
        return of != null && isOfSubmission(of.source);
    }

    @Override
    public boolean isInferred(VariableTree variable) {
        return untyped.contains(variable);
    }

    @Override
    public boolean isAskedFor(String name) {
        return isNamed(submitted, name);
    }

    @Override
    public void reportHidden(Symbol supplier, Declaration hidden) {
        String name = hidden.qualifiedName();
        if (!isSubmitted(supplier)) {
            addToSubmission(HIDES, name);
        } else if (!ties.containsKey(HIDES + name)) {
            Declared of = findDeclaration(supplier);
            JCTree tree = TreeInfo.declarationFor(supplier, of.tree);
            add(HIDES, of.source, (tree == null ? of.tree : tree).pos, name);
        }
    }

    @Override
    public void reportDisplaced(Symbol found) {
        addToSubmission(
                DISPLACED, found instanceof ClassSymbol ? found.flatName().toString() : Declaration.of(found).qualifiedName());
    }

    @Override
    public void reportRemoved(JCCompilationUnit unit, int position, Declaration removed) {
        for (int source = 0; source < own; source++) {
            if (units.get(source) == unit) {
                String kind = switch (removed.kind()) {
                    case MTH -> "method";
                    case VAR -> "variable";
                    default -> "class";
                };
                String message = "cannot find symbol\nsymbol: " + kind + " " + removed.name();
                addProblem(source, position, Omissions.UNRESOLVED, message);
                return;
            }
        }
        addToSubmission(HIDES, removed.qualifiedName());  // a support source is never edited
    }

    private boolean isOfSubmission(int source) {
        return own <= source && source < sent;
    }

    private Declared findDeclaration(Symbol symbol) {
        Symbol at = symbol == null ? null : symbol.baseSymbol();
        while (at != null && at.owner != null && !(at.owner instanceof PackageSymbol)) {
            at = at.owner;
        }
        return declared.get(at);
    }

    /** Adds a tie that has no place in the submission. */
    private void addToSubmission(String kind, String name) {
        add(kind, Math.min(own, sent - 1), 0, name);
    }

    private void add(String kind, int source, int position, String name) {
        ties.computeIfAbsent(kind + name, key -> locate(kind, units.get(source), position, name));
    }

    /** A tie at an offset of a source. */
    static Tie locate(String kind, CompilationUnitTree unit, int position, String name) {
        return new Tie(kind, unit.getSourceFile().getName(), unit.getLineMap().getLineNumber(position), name);
    }
}
