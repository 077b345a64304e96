package javacluster.internal;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.Tree;
import com.sun.tools.javac.api.JavacTaskImpl;
import com.sun.tools.javac.code.Attribute;
import com.sun.tools.javac.code.Kinds.Kind;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCCompilationUnit;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.util.Name;
import com.sun.tools.javac.util.Names;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The meanings of the names in the trusted sources without a submission: those of the tests, and the support sources.
 *
 * <p>javac only enters these sources. It skips parts of an expression that mentions a missing class, so attributed
 * trees would have gaps, while the scopes are complete. {@link NameCheck} compares a compilation with the result.
 */
final class Meanings {
    /** Names that {@link Omissions} writes into sources. */
    private static final List<String> OF_REPAIRS = List.of("Object", "Error", "java.util.Objects");

    /**
     * The names of one source.
     *
     * @param simple what each simple name can mean by the package and the imports, or as the start of a qualified name
     * @param open names whose single imports do not resolve: the submission is to declare them
     */
    record File(Map<String, List<Declaration>> simple, Set<String> open) {}

    /** A top-level or member class; {@code supertypes} are qualified names. */
    record Type(List<Declaration> members, List<String> supertypes) {}

    private final List<File> files = new ArrayList<>();
    private final Map<String, Type> types = new HashMap<>();
    private final Map<String, Declaration> qualified = new HashMap<>();
    private final Set<String> secret = new LinkedHashSet<>();
    private int size;

    private Meanings() {}

    /**
     * Resolves the sources of a task.
     *
     * @param own how many sources, from the first one on, are the tests'
     * @param submitted names of the classes that the submission is meant to provide
     * @param helpers further names for {@link #secret}
     */
    static Meanings resolve(JavacTaskImpl task, int own, Set<String> submitted, Set<String> helpers) throws IOException {
        List<JCCompilationUnit> units = new ArrayList<>();
        for (CompilationUnitTree unit : task.parse()) {
            units.add((JCCompilationUnit) unit);
        }
        task.enter();
        Meanings meanings = new Meanings();
        Resolver resolver = meanings.new Resolver(Symtab.instance(task.getContext()), Names.instance(task.getContext()));
        for (int source = 0; source < units.size(); source++) {
            meanings.files.add(resolver.resolveFile(units.get(source)));
            for (Tree tree : units.get(source).getTypeDecls()) {
                if (tree instanceof JCTree.JCClassDecl type
                        && type.sym != null
                        && (source < own || !Entanglements.isNamed(submitted, type.sym.flatName().toString()))) {
                    meanings.addClass(type, source < own);
                }
            }
        }
        meanings.secret.addAll(helpers);
        meanings.secret.retainAll(meanings.types.keySet());
        return meanings;
    }

    /** The names of a source, by its number in the task. */
    File getFile(int source) {
        return files.get(source);
    }

    /** The class with this qualified name; null if no trusted source declares it. */
    Type getType(String name) {
        return types.get(name);
    }

    /** The package or top-level class that a qualified name means; null if it belongs to the submission. */
    Declaration getQualified(String name) {
        return qualified.get(name);
    }

    /** Qualified names of the top-level classes that have tests, of their superclasses, and of untrusted helpers. */
    Set<String> secret() {
        return secret;
    }

    /** The number of names and declarations, as a measure of memory. */
    int size() {
        return size + qualified.size();
    }

    private void addClass(JCTree.JCClassDecl tree, boolean isOfTests) {
        ClassSymbol type = tree.sym;
        if (type == null || type.kind != Kind.TYP) {
            return;
        }
        List<String> supertypes = Scopes.listSupertypes(type).stream().map(ClassSymbol::className).toList();
        List<Declaration> members = Scopes.listMembers(type);
        types.putIfAbsent(type.className(), new Type(members, supertypes));
        size += 1 + members.size();
        List<ClassSymbol> ancestry = Scopes.listAncestry(type, each -> true);
        if (isOfTests && ancestry.stream().anyMatch(Meanings::declaresTests)) {
            for (ClassSymbol each : ancestry) {
                if (!each.isInterface() || declaresTests(each)) {
                    secret.add(each.outermostClass().className());
                }
            }
        }
        for (Tree member : tree.getMembers()) {
            if (member instanceof ClassTree nested) {
                addClass((JCTree.JCClassDecl) nested, isOfTests);
            }
        }
    }

    private static boolean declaresTests(ClassSymbol type) {
        for (Symbol member : type.members().getSymbols()) {
            if (member.kind == Kind.MTH && isMarked(member, new HashSet<>())) {
                return true;
            }
        }
        return type.className().equals("junit.framework.TestCase");
    }

    /** Whether an annotation of the symbol marks a test, also through its own annotations. */
    private static boolean isMarked(Symbol symbol, Set<Symbol> seen) {
        for (Attribute.Compound annotation : symbol.getAnnotationMirrors()) {
            Symbol type = annotation.type.tsym;
            if (DeclaredTests.marksTest(type.name.toString()) || seen.add(type) && isMarked(type, seen)) {
                return true;
            }
        }
        return false;
    }

    /** Looks up the names of sources in one context. */
    private final class Resolver {
        private final Symtab symbols;
        private final Names names;

        Resolver(Symtab symbols, Names names) {
            this.symbols = symbols;
            this.names = names;
        }

        File resolveFile(JCCompilationUnit unit) {
            Map<String, List<Declaration>> simple = new HashMap<>();
            Set<String> roots = new HashSet<>();
            for (String name : collectNames(unit)) {
                String[] parts = name.split("\\.");
                if (parts.length == 1) {
                    simple.put(name, new ArrayList<>(Scopes.findInFile(unit, names.fromString(name))));
                } else if (resolveQualified(unit, parts)) {
                    roots.add(parts[0]);
                }
            }
            for (String root : roots) {
                simple.computeIfAbsent(root, none -> new ArrayList<>()).add(new Declaration(Kind.PCK, "", "", root, 0));
            }
            simple.values().removeIf(List::isEmpty);
            simple.values().forEach(each -> size += each.size());
            Set<String> open = new HashSet<>();
            for (ImportTree imported : unit.getImports()) {
                String name = Scopes.getImportedName(imported);
                Symbol found = unit.namedImportScope.findFirst(names.fromString(name));
                if (found == null || found.kind == Kind.ERR) {
                    open.add(name);
                }
            }
            return new File(simple, open);
        }

        /** The simple names of a source, and its chains of names with dots. */
        private Set<String> collectNames(JCCompilationUnit unit) {
            Set<String> found = new HashSet<>(OF_REPAIRS);
            for (JCTree name : Syntax.findNames(unit)) {
                Name chain = TreeInfo.fullName(name);
                if (chain != null) {
                    found.add(chain.toString());
                }
            }
            return found;
        }

        /** Records a name and its prefixes if it is that of a top-level class or imports a package; false if not. */
        private boolean resolveQualified(JCCompilationUnit unit, String[] parts) {
            String last = parts[parts.length - 1];
            String owner = String.join(".", List.of(parts).subList(0, parts.length - 1));
            PackageSymbol home = symbols.lookupPackage(unit.modle, names.fromString(owner));
            Symbol type = home.members().findFirst(names.fromString(last));
            if (last.equals("*") ? home.members().isEmpty() : type == null || type.kind != Kind.TYP) {
                return false;
            }
            if (type != null) {
                qualified.put(owner + "." + last, Declaration.of(type));
            }
            for (Symbol each = home; !each.getQualifiedName().isEmpty(); each = each.owner) {
                qualified.put(each.getQualifiedName().toString(), Declaration.of(each));
            }
            return true;
        }
    }
}
