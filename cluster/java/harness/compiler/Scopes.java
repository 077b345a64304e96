package javacluster.internal;

import com.sun.source.tree.ImportTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Kinds.Kind;
import com.sun.tools.javac.code.Scope;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.TypeTag;
import com.sun.tools.javac.tree.JCTree.JCCompilationUnit;
import com.sun.tools.javac.tree.JCTree.JCImport;
import com.sun.tools.javac.util.Name;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Looks up names in javac's scopes, to detect a submission that changes the meaning of a name in the teacher's tests.
 *
 * <p>The tests are read once alone and once with the submission, and the results are compared. Both readings use these
 * methods, so that every difference is due to the submission. A lookup returns all candidates that the source can
 * access, and not only the one that javac chooses, so that a hidden declaration is found too.
 */
final class Scopes {
    /** The field with the classes of a source's imported modules; empty on a JDK without such imports. */
    private static final Optional<Field> MODULE_IMPORTS = Stream.of(JCCompilationUnit.class.getFields())
            .filter(field -> field.getName().equals("moduleImportScope"))
            .findAny();

    private Scopes() {}

    /** All that a simple name can mean by the package and the imports of a source. */
    static List<Declaration> findInFile(JCCompilationUnit unit, Name name) {
        Set<Symbol> found = findImported(unit, name);
        found.addAll(findAccessible(unit.packge.members(), name, unit));
        return found.stream().map(Declaration::of).toList();
    }

    /** All that a simple name can mean by the imports of a source, including that of {@code java.lang}. */
    static Set<Symbol> findImported(JCCompilationUnit unit, Name name) {
        Set<Symbol> found = findAccessible(unit.namedImportScope, name, unit);
        found.addAll(findAccessible(unit.starImportScope, name, unit));
        if (found.stream().noneMatch(each -> each.kind == Kind.TYP)) {  // other imports shadow those of modules
            MODULE_IMPORTS.ifPresent(field -> found.addAll(findAccessible(readScope(field, unit), name, unit)));
        }
        return found;
    }

    private static Set<Symbol> findAccessible(Scope scope, Name name, JCCompilationUnit unit) {
        Set<Symbol> found = new LinkedHashSet<>();
        scope.getSymbolsByName(name, symbol -> isAccessible(symbol, unit)).forEach(found::add);
        return found;
    }

    private static Scope readScope(Field field, JCCompilationUnit unit) {
        try {
            return (Scope) field.get(unit);
        } catch (IllegalAccessException unexpected) {
            throw new IllegalStateException(unexpected);
        }
    }

    private static boolean isAccessible(Symbol symbol, JCCompilationUnit unit) {
        try {
            return symbol.kind != Kind.ERR && (symbol.packge() == unit.packge || (symbol.flags() & Flags.PUBLIC) != 0);
        } catch (Symbol.CompletionFailure unreadable) {
            return false;
        }
    }

    /** The members that the source of a class declares. */
    static List<Declaration> listMembers(ClassSymbol type) {
        List<Declaration> members = new ArrayList<>();
        for (Symbol member : type.members().getSymbols()) {
            if ((member.flags() & (Flags.GENERATEDCONSTR | Flags.SYNTHETIC)) == 0) {
                members.add(Declaration.of(member));
            }
        }
        return members;
    }

    /** The superclass and the interfaces, without those that do not exist. */
    static List<ClassSymbol> listSupertypes(ClassSymbol type) {
        List<ClassSymbol> supertypes = new ArrayList<>();
        for (Type each : type.getInterfaces().prepend(type.getSuperclass())) {
            if (each.hasTag(TypeTag.CLASS)) {
                supertypes.add((ClassSymbol) each.tsym);
            }
        }
        return supertypes;
    }

    /** A class and its supertypes, the nearest first, without the rejected ones and those that only they lead to. */
    static List<ClassSymbol> listAncestry(ClassSymbol type, Predicate<ClassSymbol> isAccepted) {
        List<ClassSymbol> ancestry = new ArrayList<>(List.of(type));
        for (int at = 0; at < ancestry.size(); at++) {
            for (ClassSymbol above : listSupertypes(ancestry.get(at))) {
                if (isAccepted.test(above) && !ancestry.contains(above)) {
                    ancestry.add(above);
                }
            }
        }
        return ancestry;
    }

    /** The imported name, or an asterisk; empty for a module. */
    static String getImportedName(ImportTree imported) {
        return imported instanceof JCImport && imported.getQualifiedIdentifier() instanceof MemberSelectTree selected
                ? selected.getIdentifier().toString()
                : "";
    }

    /** Whether a source has a single import of this name. */
    static boolean importsByName(JCCompilationUnit unit, String name) {
        return unit.getImports().stream().anyMatch(imported -> getImportedName(imported).equals(name));
    }
}
