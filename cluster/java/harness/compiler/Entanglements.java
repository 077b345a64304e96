package javacluster.internal;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.source.util.TreeScanner;
import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.TypeTag;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.Name;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import javax.tools.JavaFileObject;

/**
 * Finds the ties between a submission and its unit tests that class files do not show.
 *
 * <p>A name in the tests may resolve to the submission although the tests declare it or import it from elsewhere. And
 * javac inlines constants, so a submission can use one of the tests without a reference. The node decides what follows
 * from these ({@code cluster/java/unit_tests/integrity.py}).
 */
final class Entanglements implements TaskListener {
    /** The submission declares {@code name}, which the tests would otherwise get from elsewhere. */
    static final String HIDES = "hides";

    /** The tests got {@code name} in place of a class that the submission has, or is asked for. */
    static final String DISPLACED = "displaced";

    /** The submission mentions {@code name}, a top-level class of the tests' sources. */
    static final String USES = "uses";

    /** First parts of package names that a class must not obscure (JLS 6.4.2), besides those of the jars. */
    private static final Set<String> ROOTS = Set.of("java", "javax", "jdk", "com", "org", "junit");

    /** One tie, at a line of the submission. */
    record Tie(String kind, String file, long line, String name) {}

    private record Declared(int source, Tree tree) {}

    private final int own;
    private final List<CompilationUnitTree> units;
    private final Support support;
    private final Set<String> submitted;
    private final Context context;
    private final Map<Symbol, Declared> declared = new HashMap<>();
    private final Set<String> testClasses = new HashSet<>();
    private final Map<String, Tie> ties = new LinkedHashMap<>();

    /**
     * @param own how many sources, from the first one on, are the tests'
     * @param units has all sources once they are parsed
     * @param submitted simple or qualified names of the classes that the submission is meant to provide
     */
    Entanglements(int own, List<CompilationUnitTree> units, Support support, Set<String> submitted, Context context) {
        this.own = own;
        this.units = units;
        this.support = support;
        this.submitted = submitted;
        this.context = context;
    }

    /** The first tie of each kind and name. */
    List<Tie> ties() {
        return new ArrayList<>(ties.values());
    }

    /** Whether one of these simple or qualified names is that of the class. */
    static boolean isNamed(Set<String> names, String qualified) {
        return names.contains(qualified) || names.contains(qualified.substring(qualified.lastIndexOf('.') + 1));
    }

    /** The package or class from which an import takes its name or names; null if it does not exist. */
    static Symbol scopeOf(ImportTree imported) {
        return imported.getQualifiedIdentifier() instanceof MemberSelectTree selected
                ? TreeInfo.symbol((JCTree) selected.getExpression())
                : null;
    }

    /** The imported name, or an asterisk. */
    static String nameOf(ImportTree imported) {
        return imported.getQualifiedIdentifier() instanceof MemberSelectTree selected
                ? selected.getIdentifier().toString()
                : "";
    }

    @Override
    public void started(TaskEvent event) {
        if (event.getKind() != TaskEvent.Kind.ANALYZE || !declared.isEmpty()) {
            return;
        }
        for (int source = 0; source < units.size(); source++) {
            for (Tree tree : units.get(source).getTypeDecls()) {
                if (tree instanceof JCTree.JCClassDecl type && type.sym != null) {
                    declared.put(type.sym, new Declared(source, tree));
                    String name = type.sym.flatName().toString();
                    if (source < own) {
                        testClasses.add(name);
                    } else if (isInJdkPackage(type.sym) || !isNamed(submitted, name) && support.hasClass(name)) {
                        add(HIDES, source, type.pos, name);
                    }
                }
            }
        }
    }

    /** With {@code --release 8}, javac takes a source in place of the JDK's class, and inlines its constants. */
    private static boolean isInJdkPackage(ClassSymbol type) {
        String name = type.flatName().toString();
        return (name.startsWith("java.") || name.startsWith("javax.")) && type.packge().members().anyMatch(each ->
                each instanceof ClassSymbol other
                        && other.classfile != null
                        && other.classfile.getKind() == JavaFileObject.Kind.CLASS);
    }

    @Override
    public void finished(TaskEvent event) {
        Declared type = event.getKind() == TaskEvent.Kind.ANALYZE ? declared.get(event.getTypeElement()) : null;
        if (type == null) {
            return;
        }
        if (type.source < own) {
            new TestScanner(units.get(type.source)).scan(type.tree, null);
            return;
        }
        new TreeScanner<Void, Void>() {
            @Override
            public Void visitIdentifier(IdentifierTree identifier, Void none) {
                checkUse(type.source, (JCTree) identifier);
                return null;
            }

            @Override
            public Void visitMemberSelect(MemberSelectTree selected, Void none) {
                checkUse(type.source, (JCTree) selected);
                return super.visitMemberSelect(selected, none);
            }
        }.scan(type.tree, null);
    }

    private void checkUse(int source, JCTree name) {
        Symbol symbol = TreeInfo.symbol(name);
        Declared of = declarationOf(symbol);
        if (of != null && of.source < own) {
            add(USES, source, name.pos, symbol.outermostClass().flatName().toString());
        }
    }

    /** Checks what the names in one top-level class of the tests resolve to. */
    private final class TestScanner extends TreeScanner<Void, Void> {
        private final CompilationUnitTree tests;
        private final PackageSymbol home;
        private final Types types = Types.instance(context);
        private final List<ClassSymbol> enclosing = new ArrayList<>();
        private final List<Symbol> locals = new ArrayList<>();
        private final Set<Symbol> seen = new HashSet<>();

        /** The expression before the latest dot: there, a variable obscures a class (JLS 6.4.2). */
        private Tree qualifier;

        TestScanner(CompilationUnitTree tests) {
            this.tests = tests;
            home = ((JCTree.JCCompilationUnit) tests).packge;
        }

        @Override
        public Void scan(Tree tree, Void none) {
            int before = locals.size();
            super.scan(tree, none);
            locals.subList(before, locals.size()).clear();
            if (tree instanceof JCTree.JCVariableDecl variable
                    && variable.sym != null
                    && !(variable.sym.owner instanceof ClassSymbol)) {
                locals.add(variable.sym);
            }
            return null;
        }

        @Override
        public Void visitClass(ClassTree tree, Void none) {
            ClassSymbol type = ((JCTree.JCClassDecl) tree).sym;
            if (type != null) {
                checkDefaults(type);
                enclosing.add(type);
                super.visitClass(tree, none);
                enclosing.remove(type);
            }
            return null;
        }

        @Override
        public Void visitMemberReference(MemberReferenceTree reference, Void none) {
            qualifier = reference.getQualifierExpression();
            checkQualified(((JCTree.JCMemberReference) reference).sym);
            return super.visitMemberReference(reference, none);
        }

        @Override
        public Void visitMemberSelect(MemberSelectTree selected, Void none) {
            Symbol symbol = TreeInfo.symbol((JCTree) selected);
            if (isSubmitted(symbol)) {
                Name written = TreeInfo.fullName((JCTree) selected);
                if (written != null && testClasses.contains(written.toString())) {
                    addHiding(symbol, written.toString());
                }
            }
            qualifier = selected.getExpression();
            checkQualified(symbol);
            return super.visitMemberSelect(selected, none);
        }

        @Override
        public Void visitIdentifier(IdentifierTree identifier, Void none) {
            Symbol symbol = TreeInfo.symbol((JCTree) identifier);
            if (symbol == null || symbol.isConstructor()) {
                return null;
            }
            boolean isTopLevel = symbol instanceof ClassSymbol && symbol.owner instanceof PackageSymbol;
            if (!isSubmitted(symbol)) {
                if (isTopLevel && seen.add(symbol)) {
                    checkMissing(symbol);
                }
            } else if (!isTopLevel) {
                Predicate<Symbol> isRival = rivalOf(symbol, identifier == qualifier);
                String hidden = findEnclosing(symbol, isRival);
                addHiding(symbol, hidden != null ? hidden : findImported(symbol, isRival));
            } else if (seen.add(symbol) && !isNamed(submitted, symbol.flatName().toString())) {
                addHiding(symbol, findImported(symbol, rivalOf(symbol, false)));
            }
            return null;
        }

        /** Checks a member that is selected from a class of the tests, as by {@code this}. */
        private void checkQualified(Symbol symbol) {
            Type site = ((JCTree) qualifier).type;
            if (isSubmitted(symbol) && !symbol.isConstructor() && site != null
                    && site.tsym instanceof ClassSymbol type && !isSubmitted(type)) {
                addHiding(symbol, findShadowed(type, symbol, rivalOf(symbol, false)));
            }
        }

        /** A submission without the {@code Stack} that the task asks for would be tested with the JDK's. */
        private void checkMissing(Symbol found) {
            String name = found.name.toString();
            if (found.owner == home || !isNamed(submitted, home.isUnnamed() ? name : home + "." + name)) {
                return;
            }
            if (tests.getImports().stream().noneMatch(imported -> nameOf(imported).equals(name))) {
                add(DISPLACED, Math.min(own, units.size() - 1), 0, found.flatName().toString());
            }
        }

        /** A method of a superclass overrides the default method of an interface that it knows nothing of. */
        private void checkDefaults(ClassSymbol type) {
            for (Type each : type.getInterfaces().isEmpty() ? List.<Type>of() : types.closure(type.type)) {
                if (!each.isInterface() || declarationOf(each.tsym) == null || isSubmitted(each.tsym)) {
                    continue;
                }
                for (Symbol member : each.tsym.members().getSymbols()) {
                    if (member instanceof MethodSymbol method && method.isDefault()) {
                        Symbol called = method.implementation(type, types, true);
                        if (isSubmitted(called) && !called.owner.isSubClass(each.tsym, types)) {
                            addHiding(called, describe(method));
                        }
                    }
                }
            }
        }

        /** Whether a symbol of the same name is one from elsewhere that the tests could mean in its place. */
        private Predicate<Symbol> rivalOf(Symbol symbol, boolean isQualifier) {
            boolean obscures = isQualifier && symbol instanceof Symbol.VarSymbol;
            return other -> (other.kind == symbol.kind || obscures && other instanceof ClassSymbol) && !isSubmitted(other);
        }

        /** The local variable or the member of a class around the name that an inherited member shadows, or null. */
        private String findEnclosing(Symbol symbol, Predicate<Symbol> isRival) {
            for (Symbol local : locals) {
                if (local.name == symbol.name && isRival.test(local)) {
                    return describe(local);
                }
            }
            for (ClassSymbol type : enclosing) {
                String found = findShadowed(type, symbol, isRival);
                if (found != null) {
                    return found;
                }
            }
            return null;
        }

        /** The member of a class that competes with the symbol, or null; one that the symbol overrides does not. */
        private String findShadowed(ClassSymbol type, Symbol symbol, Predicate<Symbol> isRival) {
            Symbol found = findMember(type, symbol.name, isRival.and(other ->
                    (other.owner == type || (other.flags() & Flags.PRIVATE) == 0)
                            && !symbol.owner.isSubClass(other.owner, types)
                            && (!(other instanceof MethodSymbol method) || takesCalls(method, (MethodSymbol) symbol))));
            return found == null ? null : describe(found);
        }

        /** A test is often named after the method that it calls, and is no overload of that. */
        private static boolean takesCalls(MethodSymbol method, MethodSymbol of) {
            return (method.flags() & Flags.ABSTRACT) == 0
                    && method.getAnnotationMirrors().stream().noneMatch(each -> each.type.toString().endsWith("Test"))
                    && (method.isVarArgs()
                            || of.isVarArgs()
                            || method.getParameters().size() == of.getParameters().size());
        }

        /** What the symbol's name would mean by the tests' package and imports without the submission, or null. */
        private String findImported(Symbol symbol, Predicate<Symbol> isRival) {
            String name = symbol.name.toString();
            Symbol hidden = findMember(home, symbol.name, isRival);
            if (hidden == null) {
                hidden = findExported(Symtab.instance(context).objectType.tsym.packge(), symbol.name, isRival);
            }
            for (ImportTree imported : tests.getImports()) {
                Symbol scope = scopeOf(imported);
                String wanted = nameOf(imported);
                if (scope == null || !wanted.equals("*") && !wanted.equals(name)) {
                    continue;
                }
                Symbol found = findExported(scope, symbol.name, isRival);
                if (found == null && wanted.equals(name) && imported.isStatic() == isSubmitted(scope)) {
                    return null;  // the tests import the submission's by its name
                }
                hidden = hidden == null ? found : hidden;
            }
            if (hidden != null) {
                return describe(hidden);
            }
            return ROOTS.contains(name) || support.hasRootPackage(name) ? name : null;
        }

        private Symbol findExported(Symbol scope, Name name, Predicate<Symbol> isRival) {
            long flag = scope instanceof PackageSymbol ? Flags.PUBLIC : Flags.STATIC;
            return findMember(scope, name, isRival.and(other -> (other.flags() & flag) != 0));
        }

        /** A member of a package, or one that a class declares or inherits; null for none. */
        private Symbol findMember(Symbol scope, Name name, Predicate<Symbol> fits) {
            List<Symbol> owners = new ArrayList<>();
            if (scope instanceof PackageSymbol) {
                owners.add(scope);
            } else if (scope instanceof ClassSymbol type && type.type.hasTag(TypeTag.CLASS)) {
                types.closure(type.type).forEach(each -> owners.add(each.tsym));
            }
            for (Symbol owner : owners) {
                for (Symbol each : owner.members().getSymbolsByName(name)) {
                    if (fits.test(each) && isCurrent(each)) {
                        return each;
                    }
                }
            }
            return null;
        }
    }

    /** In a context that is reused, the unnamed package may still list a class of an earlier compilation. */
    private boolean isCurrent(Symbol symbol) {
        return !(symbol instanceof ClassSymbol type && type.owner instanceof PackageSymbol home && home.isUnnamed())
                || declared.containsKey(type)
                || support.hasClass(type.flatName().toString());
    }

    private static String describe(Symbol symbol) {
        boolean isMember = symbol.owner instanceof Symbol.TypeSymbol && !symbol.owner.getQualifiedName().isEmpty();
        return (isMember ? symbol.owner.getQualifiedName() + "." : "") + symbol.name;
    }

    /** Notes that a symbol of the submission hides this name, unless that is null. */
    private void addHiding(Symbol symbol, String hidden) {
        if (hidden != null && !ties.containsKey(HIDES + hidden)) {
            Declared of = declarationOf(symbol);
            JCTree tree = TreeInfo.declarationFor(symbol, (JCTree) of.tree);
            add(HIDES, of.source, (tree == null ? (JCTree) of.tree : tree).pos, hidden);
        }
    }

    private boolean isSubmitted(Symbol symbol) {
        Declared of = declarationOf(symbol);
        return of != null && of.source >= own;
    }

    private Declared declarationOf(Symbol symbol) {
        Symbol at = symbol;
        while (at != null && at.owner != null && !(at.owner instanceof PackageSymbol)) {
            at = at.owner;
        }
        return declared.get(at);
    }

    private void add(String kind, int source, int position, String name) {
        ties.computeIfAbsent(kind + name, key -> locate(kind, units.get(source), position, name));
    }

    /** A tie at an offset of a source. */
    static Tie locate(String kind, CompilationUnitTree unit, int position, String name) {
        return new Tie(kind, unit.getSourceFile().getName(), unit.getLineMap().getLineNumber(position), name);
    }
}
