package javacluster.internal;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParameterizedTypeTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.Name;
import com.sun.tools.javac.util.Names;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import javax.lang.model.SourceVersion;
import javax.tools.JavaFileObject;

/**
 * Finds what in a program would change the meaning of its unit tests' own sources.
 *
 * <p>A class in the tests' package hides the class of the same name that these import with all others of a library's
 * package: with {@code import org.junit.jupiter.api.*}, a program's own {@code Assertions} would judge it. An import of
 * that name alone goes first. A class called {@code org} hides all packages that begin so, and one in a library's
 * package takes the place of the library's. Those don't count.
 *
 * <p>A class that is called like one of the JDK's hides that in the tests, too, as it should: many a program is asked
 * for a {@code Stack} or a {@code Module} of its own. But tests that call {@code Math.abs} or {@code List.of} mean the
 * JDK's: with others all numbers might be near each other, and all lists equal. That is a guess, unless the
 * request names the classes that the program is meant to provide: then these hide others, and no other class does.
 */
final class Precedence implements TaskListener {
    /** An import that is missing in a source of the tests: the one of the whole package, and the class's name. */
    record Import(int source, String all, String name) {}

    /** A class of the program that does not count. */
    record Hiding(int source, String name) {}

    private final int own;
    private final int count;
    private final Predicate<String> ofLibrary;
    private final Context context;
    private final List<CompilationUnitTree> units = new ArrayList<>();
    private final List<Import> imports = new ArrayList<>();
    private final Set<Hiding> hiding = new LinkedHashSet<>();
    private final Set<String> testClasses = new LinkedHashSet<>();
    private final List<Entanglements.Tie> displaced = new ArrayList<>();
    private final DeclaredTests tests = new DeclaredTests();
    private final Support support;
    private final Set<String> submitted;
    private boolean entered;

    /**
     * @param own how many sources, from the first one on, are the tests'
     * @param count how many sources there are; javac may read others beside them
     * @param ofLibrary whether a library has classes in the package
     * @param submitted names of the classes that the program is meant to provide; null if they are not known
     */
    Precedence(
            int own, int count, Predicate<String> ofLibrary, Support support, Set<String> submitted, Context context) {
        this.support = support;
        this.submitted = submitted;
        this.own = own;
        this.count = count;
        this.ofLibrary = ofLibrary;
        this.context = context;
    }

    /** The tests that the tests' own sources declare, or all sources if there are none. */
    DeclaredTests tests() {
        return tests;
    }

    /** Classes of the program for which the tests get the JDK's, by a guess. */
    List<Entanglements.Tie> displaced() {
        return displaced;
    }

    /** Names that the tests' own sources must import. */
    List<Import> imports() {
        return imports;
    }

    /** Classes of the program that don't count. */
    Set<Hiding> hiding() {
        return hiding;
    }

    /** Numbers of the program's sources that are in the package of a library, or declare a module. */
    Set<Integer> outside() {
        Set<Integer> numbers = new LinkedHashSet<>();
        for (int number = own; number < units.size(); number++) {
            CompilationUnitTree unit = units.get(number);
            if (unit.getModule() != null || unit.getPackageName() != null && ofLibrary.test(Syntax.packageOf(unit))) {
                numbers.add(number);
            }
        }
        return numbers;
    }

    @Override
    public void finished(TaskEvent event) {
        if (event.getKind() == TaskEvent.Kind.PARSE && units.size() < count) {
            findDuplicates(event.getCompilationUnit());
            if (own == 0 || units.size() < own) {
                tests.add(event.getCompilationUnit());
            }
            units.add(event.getCompilationUnit());
        }
    }

    /** A class that the tests declare, too, is replaced by theirs: that is no compile error of the program. */
    private void findDuplicates(CompilationUnitTree unit) {
        for (Tree declared : unit.getTypeDecls()) {
            if (declared instanceof ClassTree type && SourceVersion.isIdentifier(type.getSimpleName())) {
                String name = Syntax.packageOf(unit) + "." + type.getSimpleName();
                if (units.size() < own) {
                    testClasses.add(name);
                } else if (testClasses.contains(name) || replacesSupport(Syntax.qualify(unit, type.getSimpleName()))) {
                    hiding.add(new Hiding(units.size(), type.getSimpleName().toString()));
                }
            }
        }
    }

    private boolean replacesSupport(String name) {
        return submitted != null && !Entanglements.isNamed(submitted, name) && support.hasClass(name);
    }

    @Override
    public void started(TaskEvent event) {
        if (event.getKind() == TaskEvent.Kind.ANALYZE && !entered) {
            entered = true;
            for (int number = 0; number < Math.min(own, units.size()); number++) {
                look(number);
            }
        }
    }

    private void look(int number) {
        CompilationUnitTree tests = units.get(number);
        Set<String> roots = new LinkedHashSet<>(Set.of("java", "org"));
        List<String> packages = new ArrayList<>();
        Set<String> known = new LinkedHashSet<>();
        for (ImportTree imported : tests.getImports()) {
            if (Scopes.getImportedName(imported).isEmpty()) {
                continue;
            }
            String name = imported.getQualifiedIdentifier().toString();
            roots.add(name.substring(0, name.indexOf('.')));
            known.add(imported.isStatic() ? "" : name.substring(name.lastIndexOf('.') + 1));
            if (!imported.isStatic() && name.endsWith(".*")
                    && (isOfJdk(name) || ofLibrary.test(name.substring(0, name.length() - 2)))) {
                packages.add(name);
            }
        }
        for (int other = own; other < units.size(); other++) {
            if (!Syntax.packageOf(units.get(other)).equals(Syntax.packageOf(tests))) {
                continue;
            }
            for (Tree declared : units.get(other).getTypeDecls()) {
                String name = declared instanceof ClassTree type ? type.getSimpleName().toString() : "";
                if (roots.contains(name)) {
                    hiding.add(new Hiding(other, name));
                }
                if (submitted != null) {
                    if (!known.contains(name) && !Entanglements.isNamed(submitted, Syntax.qualify(tests, name))) {
                        importHidden(number, name);
                    }
                    continue;
                }
                Set<String> candidates = new LinkedHashSet<>(packages);
                listJdkPackages(tests, name).forEach(each -> candidates.add(each.getQualifiedName() + ".*"));
                for (String all : known.contains(name) ? Set.<String>of() : candidates) {
                    Symbol library = member(all.substring(0, all.length() - 2), name);
                    if (library == null) {
                        continue;
                    }
                    if (isOfJdk(all) ? isCalled(library, name, tests) : isMeant(library, name, tests)) {
                        imports.add(new Import(number, all, name));
                        if (isOfJdk(all)) {
                            int position = ((JCTree) declared).pos;
                            displaced.add(Entanglements.locate(
                                    Entanglements.DISPLACED, units.get(other), position, all.replace("*", name)));
                        }
                    }
                }
            }
        }
    }

    /** Imports the class of this name from the first of the tests' on-demand imports that has one. */
    private void importHidden(int number, String name) {
        CompilationUnitTree unit = units.get(number);
        List<Symbol> scopes = new ArrayList<>();
        for (ImportTree imported : unit.getImports()) {
            if (!imported.isStatic() && Scopes.getImportedName(imported).equals("*")) {
                scopes.add(TreeInfo.symbol((JCTree) ((MemberSelectTree) imported.getQualifiedIdentifier()).getExpression()));
            }
        }
        scopes.addAll(listJdkPackages(unit, name));
        for (Symbol scope : scopes) {
            if (scope != null
                    && !scope.getQualifiedName().contentEquals(Syntax.packageOf(unit))
                    && scope.members().findFirst(Names.instance(context).fromString(name))
                            instanceof Symbol.ClassSymbol type
                    && (type.flags() & Flags.PUBLIC) != 0) {
                imports.add(new Import(number, scope.getQualifiedName() + ".*", name));
                return;
            }
        }
    }

    /** The JDK's packages from which a source gets a class of this name, also implicitly or with their module. */
    private List<Symbol> listJdkPackages(CompilationUnitTree unit, String name) {
        return Scopes.findImported((JCTree.JCCompilationUnit) unit, Names.instance(context).fromString(name)).stream()
                .map(type -> type.owner)
                .filter(owner -> owner instanceof PackageSymbol && owner.toString().matches("javax?\\..+"))
                .toList();
    }

    private static boolean isOfJdk(String packageName) {
        return packageName.startsWith("java.");
    }

    /** The public class of a package of a library, or of the JDK's main module. */
    private Symbol member(String packageName, String name) {
        Names names = Names.instance(context);
        Symtab symbols = Symtab.instance(context);
        PackageSymbol of = symbols.enterPackage(
                isOfJdk(packageName) ? symbols.java_base : symbols.unnamedModule, names.fromString(packageName));
        Name simple = names.fromString(name);
        Symbol found = simple.isEmpty() ? null : of.members().findFirst(simple);
        return found instanceof Symbol.ClassSymbol type
                        && type.classfile != null
                        && type.classfile.getKind() == JavaFileObject.Kind.CLASS
                        && (type.flags() & Flags.PUBLIC) != 0
                ? type
                : null;
    }

    /** Whether tests that use the name mean the library's class: the program is asked for some like {@code Order}. */
    private static boolean isMeant(Symbol library, String name, CompilationUnitTree tests) {
        if ((library.flags() & Flags.ANNOTATION) == 0) {
            return !isCreated(name, tests);
        }
        return Syntax.findAll(tests, AnnotationTree.class).stream()
                .anyMatch(annotation -> annotation.getAnnotationType().toString().equals(name));
    }

    /**
     * Whether tests call static methods of the JDK's class. If they make an object of it, call one that it does not
     * have, or have it in their own name, such as {@code ListTest}, it is what the program is asked for.
     */
    private static boolean isCalled(Symbol ofJdk, String name, CompilationUnitTree tests) {
        for (Tree declared : tests.getTypeDecls()) {
            if (declared instanceof ClassTree type && type.getSimpleName().toString().contains(name)) {
                return false;
            }
        }
        List<Name> members = new ArrayList<>();
        for (JCTree part : Syntax.findAll(tests, JCTree.class)) {
            if (part instanceof JCTree.JCFieldAccess selected && isIdentifier(selected.selected, name)) {
                members.add(selected.name);
            } else if (part instanceof JCTree.JCMemberReference referred && isIdentifier(referred.expr, name)) {
                members.add(referred.name);
            }
        }
        members.removeIf(member -> member.contentEquals("class"));
        return !members.isEmpty()
                && members.stream().allMatch(member -> ofJdk.members().findFirst(member, Symbol::isStatic) != null)
                && !isCreated(name, tests);
    }

    private static boolean isIdentifier(Tree tree, String name) {
        return tree instanceof IdentifierTree && tree.toString().equals(name);
    }

    private static boolean isCreated(String name, CompilationUnitTree tests) {
        return Syntax.findAll(tests, NewClassTree.class).stream().anyMatch(made -> nameOf(made).equals(name));
    }

    /** The name of the class that an object is made of, without what is between angle brackets. */
    private static String nameOf(NewClassTree made) {
        Tree type = made.getIdentifier();
        return (type instanceof ParameterizedTypeTree generic ? generic.getType() : type).toString();
    }
}
