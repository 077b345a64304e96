package javacluster.internal;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.CaseTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.TreeScanner;
import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Kinds.Kind;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCCompilationUnit;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.util.Name;
import com.sun.tools.javac.util.Position;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks one trusted source for the invariant: each name means what it means without the submission ({@link Meanings}).
 *
 * <p>The submission may supply a name that has no trusted meaning, and a class that the task asks for. A name can
 * change its meaning in two ways: the submission hides the trusted declaration, or a repair has removed it.
 */
final class NameCheck extends TreeScanner<Void, Void> {
    /** The compilation that is checked, and the receiver of the reports. */
    interface Subject {
        boolean isSubmitted(Symbol symbol);

        /** Whether a variable of a trusted source has no written type, as with {@code var}. */
        boolean isInferred(VariableTree variable);

        /** Whether the task asks for a top-level class of this qualified name. */
        boolean isAskedFor(String name);

        /** The submission supplies {@code supplier}, or a class that inherits it, in place of {@code hidden}. */
        void reportHidden(Symbol supplier, Declaration hidden);

        /** A trusted class or member is used in place of the one that the task asks for. */
        void reportDisplaced(Symbol found);

        /** The code at this position depends on a declaration that a repair has removed. */
        void reportRemoved(JCCompilationUnit unit, int position, Declaration removed);
    }

    private record Use(JCTree.JCIdent tree, Symbol symbol, Tree qualifier) {}

    /** Trees at whose end their local declarations go out of scope. A pattern's variable may do so earlier. */
    private static final Set<Tree.Kind> SCOPES = EnumSet.of(
            Tree.Kind.BLOCK,
            Tree.Kind.CATCH,
            Tree.Kind.CLASS,
            Tree.Kind.ENHANCED_FOR_LOOP,
            Tree.Kind.FOR_LOOP,
            Tree.Kind.INTERFACE,
            Tree.Kind.LAMBDA_EXPRESSION,
            Tree.Kind.METHOD,
            Tree.Kind.RECORD,
            Tree.Kind.SWITCH,
            Tree.Kind.SWITCH_EXPRESSION,
            Tree.Kind.TRY);

    private final JCCompilationUnit unit;
    private final Meanings meanings;
    private final Meanings.File file;
    private final Subject subject;
    private final Types types;
    private final boolean isRepaired;
    private final Deque<ClassSymbol> enclosing = new ArrayDeque<>();
    private final List<Symbol> locals = new ArrayList<>();
    private final Map<ClassSymbol, List<Declaration>> removed = new HashMap<>();
    private final Map<Name, List<Use>> openUses = new LinkedHashMap<>();

    /** Enum constants in {@code case} and elements of annotations: javac finds these by a type, not in the scope. */
    private final Set<Tree> labels = new HashSet<>();

    /** The expression before the latest dot. */
    private Tree qualifier;

    /**
     * @param source the unit's number in {@code meanings}
     * @param isRepaired whether {@link Omissions} has left out any code
     */
    NameCheck(JCCompilationUnit unit, int source, Meanings meanings, Subject subject, Types types, boolean isRepaired) {
        this.unit = unit;
        this.meanings = meanings;
        this.file = meanings.getFile(source);
        this.subject = subject;
        this.types = types;
        this.isRepaired = isRepaired;
    }

    @Override
    public Void scan(Tree tree, Void none) {
        if (tree == null) {
            return null;
        }
        Symbol declared = findDeclared(tree);
        if (declared != null && isLocal(declared)) {
            locals.add(declared);
        }
        int before = locals.size();
        super.scan(tree, none);
        if (SCOPES.contains(tree.getKind())) {
            locals.subList(before, locals.size()).clear();
        }
        return null;
    }

    private static Symbol findDeclared(Tree tree) {
        if (tree instanceof JCTree.JCVariableDecl variable) {
            return variable.sym;
        }
        if (tree instanceof JCTree.JCTypeParameter parameter && parameter.type != null) {
            return parameter.type.tsym;
        }
        return tree instanceof JCTree.JCClassDecl type ? type.sym : null;
    }

    @Override
    public Void visitClass(ClassTree tree, Void none) {
        JCTree.JCClassDecl declaration = (JCTree.JCClassDecl) tree;
        if (declaration.sym == null) {
            return null;
        }
        checkDispatch(declaration);
        scan(tree.getModifiers(), none);
        scan(tree.getTypeParameters(), none);
        scan(tree.getExtendsClause(), none);
        scan(tree.getImplementsClause(), none);
        scan(tree.getPermitsClause(), none);
        enclosing.push(declaration.sym);
        scan(tree.getMembers(), none);
        enclosing.pop();
        if (enclosing.isEmpty()) {
            openUses.forEach(this::checkOpen);
        }
        return null;
    }

    @Override
    public Void visitVariable(VariableTree tree, Void none) {
        if (!subject.isInferred(tree)) {
            return super.visitVariable(tree, none);
        }
        scan(tree.getModifiers(), none);
        return scan(tree.getInitializer(), none);
    }

    @Override
    public Void visitCase(CaseTree tree, Void none) {
        for (Tree label : tree.getExpressions()) {
            Symbol symbol = TreeInfo.symbol((JCTree) label);
            if (symbol != null && symbol.isEnum()) {
                labels.add(label);
            }
        }
        return super.visitCase(tree, none);
    }

    @Override
    public Void visitAnnotation(AnnotationTree tree, Void none) {
        for (Tree argument : tree.getArguments()) {
            if (argument instanceof AssignmentTree element) {
                labels.add(element.getVariable());
            }
        }
        return super.visitAnnotation(tree, none);
    }

    @Override
    public Void visitMemberReference(MemberReferenceTree tree, Void none) {
        JCTree.JCMemberReference reference = (JCTree.JCMemberReference) tree;
        checkMember(reference, reference.sym, reference.expr.type);
        qualifier = reference.expr;
        return super.visitMemberReference(tree, none);
    }

    @Override
    public Void visitMemberSelect(MemberSelectTree tree, Void none) {
        JCTree.JCFieldAccess selected = (JCTree.JCFieldAccess) tree;
        if (TreeInfo.symbol(selected.selected) instanceof PackageSymbol) {
            checkQualified(selected);
        } else {
            checkMember(selected, selected.sym, selected.selected.type);
        }
        qualifier = selected.selected;
        return super.visitMemberSelect(tree, none);
    }

    @Override
    public Void visitIdentifier(IdentifierTree tree, Void none) {
        JCTree.JCIdent use = (JCTree.JCIdent) tree;
        Symbol symbol = use.sym == null ? null : use.sym.baseSymbol();  // a static import copies an inherited member
        if (!isResolved(use, symbol) || isLocal(symbol) || labels.contains(use)) {
            return null;
        }
        for (ClassSymbol type : enclosing) {
            if (reportRemoved(use, symbol, findRemoved(type))) {
                return null;
            }
            if (symbol.owner instanceof ClassSymbol && symbol.isMemberOf(type, types)) {
                if (!findTrusted(type, symbol.name).contains(symbol)) {
                    reportHidden(use, symbol, type, listRivals(symbol, type));
                }
                return null;
            }
        }
        if (symbol.kind == Kind.VAR && use == qualifier) {
            checkObscuring(use, symbol);
        }
        if (!file.open().contains(symbol.name.toString())) {
            checkInFile(use, symbol);
        } else if (symbol.kind != Kind.PCK) {
            openUses.computeIfAbsent(symbol.name, name -> new ArrayList<>()).add(new Use(use, symbol, qualifier));
        }
        return null;
    }

    /** Before a dot, an imported variable wins over a class or a package of any scope (JLS 6.4.2). */
    private void checkObscuring(JCTree.JCIdent use, Symbol variable) {
        List<Declaration> inFile = file.simple().getOrDefault(variable.name.toString(), List.of());
        if (subject.isSubmitted(variable) || !inFile.contains(Declaration.of(variable))) {
            List<Declaration> rivals = listRivals(variable, null);
            inFile.stream().filter(each -> each.kind() == Kind.PCK).forEach(rivals::add);
            rivals.removeIf(each -> each.kind() == Kind.VAR);
            reportHidden(use, variable, null, rivals);
        }
    }

    /**
     * Checks the uses of a name that the source imports from the submission. Any kind of member satisfies a static
     * import, so with a field in place of a method, a call would get that of another import.
     */
    private void checkOpen(Name name, List<Use> uses) {
        boolean isImported = Scopes.importsByName(unit, name.toString());
        boolean hasTwoMeanings = hasTwoMeanings(uses);
        for (Use use : uses) {
            boolean isSubmitted = subject.isSubmitted(use.symbol);
            if (!isImported && !isSubmitted) {
                subject.reportRemoved(unit, use.tree.pos, Declaration.of(use.symbol));
            } else if (hasTwoMeanings) {  // the import may stand for either, so it excuses neither
                qualifier = use.qualifier;
                checkInFile(use.tree, use.symbol);
            } else if (!isSubmitted && !unit.namedImportScope.includes(use.symbol)) {
                subject.reportDisplaced(use.symbol);
            }
        }
    }

    /** Only the tests' syntax counts: before a dot, the submission chooses between a variable and a class. */
    private static boolean hasTwoMeanings(List<Use> uses) {
        return uses.stream().map(use -> use.symbol.kind == Kind.MTH).distinct().count() > 1
                || uses.stream().filter(use -> use.tree != use.qualifier).map(use -> use.symbol.kind).distinct().count() > 1;
    }

    /** Checks a simple name that is resolved by the package or the imports. */
    private void checkInFile(JCTree.JCIdent use, Symbol symbol) {
        Declaration actual = Declaration.of(symbol);
        List<Declaration> expected = file.simple().getOrDefault(actual.name(), List.of());
        boolean isSubmitted = subject.isSubmitted(symbol);
        if (isRepaired && !expected.isEmpty()) {
            List<Declaration> missing = subtract(expected, Scopes.findInFile(unit, symbol.name));
            missing.removeIf(each -> each.kind() == Kind.PCK);
            if (reportRemoved(use, symbol, missing)) {
                return;
            }
        }
        boolean isTopLevel = symbol.kind == Kind.TYP && symbol.owner instanceof PackageSymbol;
        if (isTopLevel && !isSubmitted) {
            String home = unit.packge.isUnnamed() ? "" : unit.packge + ".";
            if (symbol.owner != unit.packge
                    && subject.isAskedFor(home + actual.name())
                    && !Scopes.importsByName(unit, actual.name())) {
                subject.reportDisplaced(symbol);
            }
        } else if (isTopLevel && subject.isAskedFor(actual.qualifiedName())) {
            // A submitted class may hide a class of the JDK or of a jar, but none of the trusted sources.
            reportHidden(use, symbol, null, expected.stream().filter(this::isOfSources).toList());
        } else if (isSubmitted || !expected.contains(actual)) {
            reportHidden(use, symbol, null, expected);
        }
    }

    private boolean isOfSources(Declaration type) {
        return meanings.getType(type.qualifiedName()) != null;
    }

    /** Checks a name that follows that of a package. */
    private void checkQualified(JCTree.JCFieldAccess use) {
        Name name = TreeInfo.fullName(use);
        Declaration expected = name == null ? null : meanings.getQualified(name.toString());
        if (expected == null || !isResolved(use, use.sym)) {
            return;
        }
        if (!subject.isSubmitted(use.sym)) {
            if (use.sym.kind != expected.kind()) {
                subject.reportRemoved(unit, use.pos, expected);
            }
        } else if (expected.kind() == Kind.PCK || !subject.isAskedFor(name.toString())) {
            subject.reportHidden(use.sym, expected);
        }
    }

    /** Checks a name that follows an expression or a class of the type {@code site}. */
    private void checkMember(JCTree use, Symbol symbol, Type site) {
        if (site == null
                || !isResolved(use, symbol)
                || !(types.skipTypeVars(site, false).tsym instanceof ClassSymbol type)
                || subject.isSubmitted(type)
                || reportRemoved(use, symbol, findRemoved(type))
                || symbol.owner == type) {
            return;
        }
        List<Symbol> trusted = findTrusted(type, symbol.name);
        if (!trusted.contains(symbol)) {
            reportHidden(use, symbol, type, selectRivals(trusted, symbol, true));
        }
    }

    /** Checks the calls that reach a method or constructor of a class without naming it. */
    private void checkDispatch(JCTree.JCClassDecl tree) {
        ClassSymbol type = tree.sym;
        for (Declaration member : findRemoved(type)) {
            if (member.owner().equals(type.className()) && isSubstituted(member, type)) {
                subject.reportRemoved(unit, tree.pos, member);
            }
        }
        for (ClassSymbol each : listTrustedAncestry(type)) {
            if (!each.isInterface() || meanings.getType(each.className()) == null) {
                continue;
            }
            for (Symbol member : each.members().getSymbols()) {
                if (member instanceof MethodSymbol method && method.isDefault()) {
                    // A superclass's method wins over the default method of an interface that it knows nothing of.
                    Symbol called = method.implementation(type, types, true);
                    if (subject.isSubmitted(called) && !called.owner.isSubClass(each, types)) {
                        subject.reportHidden(called, Declaration.of(method));
                    }
                }
            }
        }
    }

    /** Whether another constructor or an inherited method takes the place of a removed member. */
    private boolean isSubstituted(Declaration member, ClassSymbol type) {
        if (member.kind() != Kind.MTH) {
            return false;
        }
        Name name = type.name.table.fromString(member.name());
        boolean isConstructor = name == name.table.names.init;
        for (Type above : types.closure(type.type)) {
            for (Symbol other : above.tsym.members().getSymbolsByName(name)) {
                if (isConstructor || other.owner != type && member.competesWith(Declaration.of(other), false)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** All trusted declarations in scope with the name of a member that comes through the submission. */
    private List<Declaration> listRivals(Symbol symbol, ClassSymbol heir) {
        List<Declaration> rivals = new ArrayList<>();
        locals.stream().filter(local -> local.name == symbol.name).map(Declaration::of).forEach(rivals::add);
        for (ClassSymbol type : enclosing) {
            rivals.addAll(selectRivals(findTrusted(type, symbol.name), symbol, type == heir));
        }
        if (!file.open().contains(symbol.name.toString())) {
            rivals.addAll(file.simple().getOrDefault(symbol.name.toString(), List.of()));
        }
        return rivals;
    }

    /**
     * Leaves out the methods that the symbol may override, and tests: these are often named after what they call.
     *
     * @param areOfHeir whether the members are those of the class that inherits the symbol, and not of one around it
     */
    private List<Declaration> selectRivals(List<Symbol> members, Symbol symbol, boolean areOfHeir) {
        List<Declaration> rivals = new ArrayList<>();
        for (Symbol member : members) {
            boolean isOverridden = areOfHeir
                    ? (member.flags() & Flags.ABSTRACT) != 0 || symbol.owner.isSubClass(member.owner, types)
                    : member.owner.getQualifiedName().contentEquals("java.lang.Object");
            boolean isTest = member.getAnnotationMirrors().stream()
                    .anyMatch(each -> DeclaredTests.marksTest(each.type.tsym.name.toString()));
            boolean isExempt = member.kind == Kind.MTH && !member.isStatic() && (isOverridden || isTest);
            if (!isExempt) {
                rivals.add(Declaration.of(member));
            }
        }
        return rivals;
    }

    /** The members of this name that a class has without the submission. */
    private List<Symbol> findTrusted(ClassSymbol type, Name name) {
        List<Symbol> found = new ArrayList<>();
        for (ClassSymbol owner : listTrustedAncestry(type)) {
            for (Symbol member : owner.members().getSymbolsByName(name)) {
                if (owner == type || member.isInheritedIn(type, types)) {
                    found.add(member);
                }
            }
        }
        return found;
    }

    /** A class and its supertypes, without the submission's and those that only they lead to. */
    private List<ClassSymbol> listTrustedAncestry(ClassSymbol type) {
        return Scopes.listAncestry(type, above -> !subject.isSubmitted(above));
    }

    /** The members that a class declared or inherited from trusted sources before the repairs, and now lacks. */
    private List<Declaration> findRemoved(ClassSymbol type) {
        if (!isRepaired) {
            return List.of();
        }
        return removed.computeIfAbsent(type, none -> {
            List<String> names = new ArrayList<>();
            List<Declaration> present = new ArrayList<>();
            for (Type each : types.closure(type.type)) {
                if (each.tsym instanceof ClassSymbol above && meanings.getType(above.className()) != null) {
                    names.add(above.className());
                    present.addAll(Scopes.listMembers(above));
                }
            }
            List<Declaration> expected = new ArrayList<>();
            for (int at = 0; at < names.size(); at++) {
                Meanings.Type known = meanings.getType(names.get(at));
                if (known != null) {
                    expected.addAll(known.members());
                    known.supertypes().stream().filter(name -> !names.contains(name)).forEach(names::add);
                }
            }
            return subtract(expected, present);
        });
    }

    /** Overloads can have equal declarations, so each counts as often as it occurs. */
    private static List<Declaration> subtract(List<Declaration> expected, List<Declaration> present) {
        Map<Declaration, Integer> counts = new HashMap<>();
        present.forEach(each -> counts.merge(each, 1, Integer::sum));
        List<Declaration> missing = new ArrayList<>(expected);
        missing.removeIf(each -> counts.merge(each, -1, Integer::sum) >= 0);
        return missing;
    }

    private boolean reportRemoved(JCTree use, Symbol symbol, List<Declaration> missing) {
        for (Declaration each : missing) {
            if (symbol.name.contentEquals(each.name()) && each.competesWith(Declaration.of(symbol), use == qualifier)) {
                subject.reportRemoved(unit, use.pos, each);
                return true;
            }
        }
        return false;
    }

    /** @param heir the class that inherits the symbol; null if it is no member of a class around the use */
    private void reportHidden(JCTree use, Symbol symbol, ClassSymbol heir, List<Declaration> rivals) {
        Declaration actual = Declaration.of(symbol);
        for (Declaration rival : rivals) {
            boolean isSibling = symbol.owner instanceof ClassSymbol && rival.hasOwnerOf(actual);
            if (symbol.kind != Kind.PCK && !isSibling && rival.competesWith(actual, use == qualifier)) {
                subject.reportHidden(findSupplier(symbol, heir), rival);
                return;
            }
        }
    }

    /** The submission's symbol or class through which a symbol came; the symbol itself if that is not known. */
    private Symbol findSupplier(Symbol symbol, ClassSymbol heir) {
        if (heir != null && !subject.isSubmitted(symbol)) {
            for (Type each : types.closure(heir.type)) {
                if (subject.isSubmitted(each.tsym) && each.tsym.isSubClass(symbol.owner, types)) {
                    return each.tsym;
                }
            }
        }
        return symbol;
    }

    /** False for errors, for constructors, which are not inherited, and for types that javac has inferred. */
    private static boolean isResolved(JCTree use, Symbol symbol) {
        return symbol != null && symbol.kind != Kind.ERR && !symbol.isConstructor() && use.pos != Position.NOPOS;
    }

    private static boolean isLocal(Symbol symbol) {
        return symbol instanceof Symbol.TypeVariableSymbol || !(symbol.owner instanceof Symbol.TypeSymbol);
    }
}
