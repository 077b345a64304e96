package javacluster.internal;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.source.util.TreeScanner;
import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.TypeTag;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.util.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the ties between a submission and its unit tests that class files do not show.
 *
 * <p>A name in the tests may resolve to the submission although the tests import it from elsewhere. And javac inlines
 * constants, so a submission can use one of the tests without a reference. The node decides what follows from these
 * ({@code cluster/java/unit_tests/integrity.py}).
 */
final class Entanglements implements TaskListener {
    /** The submission declares {@code name}, which the tests would otherwise get from elsewhere. */
    static final String HIDES = "hides";

    /** The submission declares a class like the JDK's {@code name}, and the tests got the JDK's. */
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
                    if (source >= own && !isNamed(submitted, name) && support.hasClass(name)) {
                        add(HIDES, source, type.pos, name);
                    }
                }
            }
        }
    }

    @Override
    public void finished(TaskEvent event) {
        Declared type = event.getKind() == TaskEvent.Kind.ANALYZE ? declared.get(event.getTypeElement()) : null;
        if (type == null) {
            return;
        }
        Set<Symbol> seen = new HashSet<>();
        new TreeScanner<Void, Void>() {
            @Override
            public Void visitIdentifier(IdentifierTree identifier, Void none) {
                Symbol symbol = TreeInfo.symbol((JCTree) identifier);
                if (type.source >= own) {
                    checkUse(type.source, (JCTree) identifier);
                } else if (symbol != null && seen.add(symbol)) {
                    checkHiding(units.get(type.source), symbol);
                }
                return null;
            }

            @Override
            public Void visitMemberSelect(MemberSelectTree selected, Void none) {
                if (type.source >= own) {
                    checkUse(type.source, (JCTree) selected);
                }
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

    private void checkHiding(CompilationUnitTree tests, Symbol symbol) {
        if (!isSubmitted(symbol) || symbol.name.toString().startsWith("<")) {
            return;
        }
        if (symbol.owner instanceof PackageSymbol && isNamed(submitted, symbol.flatName().toString())) {
            return;
        }
        String hidden = findHidden(tests, symbol);
        if (hidden != null) {
            Declared of = declarationOf(symbol);
            JCTree tree = TreeInfo.declarationFor(symbol, (JCTree) of.tree);
            add(HIDES, of.source, (tree == null ? (JCTree) of.tree : tree).pos, hidden);
        }
    }

    /** What the symbol's name would mean in the tests without the submission; null for nothing. */
    private String findHidden(CompilationUnitTree tests, Symbol symbol) {
        String name = symbol.name.toString();
        Symbol hidden = findMember(Symtab.instance(context).objectType.tsym.packge(), symbol);
        for (ImportTree imported : tests.getImports()) {
            Symbol scope = scopeOf(imported);
            String wanted = nameOf(imported);
            if (scope == null || !wanted.equals("*") && !wanted.equals(name)) {
                continue;
            }
            Symbol found = findMember(scope, symbol);
            if (found == null && wanted.equals(name) && imported.isStatic() == isSubmitted(scope)) {
                return null;  // the tests import the submission's by its name
            }
            hidden = hidden == null ? found : hidden;
        }
        if (hidden != null) {
            return hidden.owner.getQualifiedName() + "." + name;
        }
        // JUnit 3's assertions are inherited, not imported.
        boolean asserts = symbol instanceof Symbol.MethodSymbol && (name.startsWith("assert") || name.equals("fail"));
        return asserts || ROOTS.contains(name) || support.hasRootPackage(name) ? name : null;
    }

    /** A member of a package or class with the name and the kind of the submission's symbol, but from elsewhere. */
    private Symbol findMember(Symbol scope, Symbol like) {
        if (scope instanceof ClassSymbol type && type.type.hasTag(TypeTag.CLASS)) {
            for (Type each : Types.instance(context).closure(type.type)) {
                Symbol found = findDeclared(each.tsym, like, Flags.STATIC);
                if (found != null) {
                    return found;
                }
            }
        }
        return scope instanceof PackageSymbol ? findDeclared(scope, like, Flags.PUBLIC) : null;
    }

    private Symbol findDeclared(Symbol scope, Symbol like, long flag) {
        for (Symbol each : scope.members().getSymbolsByName(like.name)) {
            if (each.kind == like.kind && (each.flags() & flag) != 0 && !isSubmitted(each)) {
                return each;
            }
        }
        return null;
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
