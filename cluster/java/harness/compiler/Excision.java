package javacluster.internal;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.BlockTree;
import com.sun.source.tree.CaseTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.EnhancedForLoopTree;
import com.sun.source.tree.ForLoopTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.IfTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParameterizedTypeTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.TryTree;
import com.sun.source.tree.UnionTypeTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.tree.WhileLoopTree;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Replaces the forbidden uses in one source by stubs, each in as small a part as it can find.
 *
 * <p>Nothing depends on its accuracy but the points of honest programs: the node analyses the new classes, and asks
 * for a larger part if a use is left.
 */
final class Excision {
    private static final Set<Tree.Kind> JUMPS = Set.of(
            Tree.Kind.RETURN, Tree.Kind.THROW, Tree.Kind.BREAK, Tree.Kind.CONTINUE, Tree.Kind.YIELD);
    private static final Set<String> ALWAYS_CATCHABLE = Set.of("Exception", "Throwable");

    private final Omissions.Unit unit;
    private final CompilationUnitTree tree;

    /** The identifiers, selections and method references outside of imports, by their last name. */
    private final Map<String, List<TreePath>> names = new HashMap<>();

    /** The methods, fields and initialisers of all classes, the outer ones first. */
    private final List<TreePath> members = new ArrayList<>();

    /** Members of which a part is replaced. */
    private final Set<Tree> edited = new HashSet<>();

    /** For each class, the supertypes that it loses, with their messages. */
    private final Map<ClassTree, Map<Tree, String>> supertypes = new LinkedHashMap<>();

    Excision(Omissions.Unit unit, CompilationUnitTree tree) {
        this.unit = unit;
        this.tree = tree;
        new TreePathScanner<Void, Void>() {
            @Override
            public Void scan(Tree part, Void none) {
                if (part == null || part instanceof ImportTree) {
                    return null;
                }
                TreePath path = new TreePath(getCurrentPath(), part);
                if (!getName(part).isEmpty()) {
                    names.computeIfAbsent(getName(part), name -> new ArrayList<>()).add(path);
                } else if (isMember(path)) {
                    members.add(path);
                }
                return super.scan(part, none);
            }
        }.scan(new TreePath(tree), null);
    }

    /** Adds the edits for these uses to the unit. */
    void cut(List<ForbiddenUse> uses) {
        List<ForbiddenUse> unnamed = new ArrayList<>();
        for (ForbiddenUse use : uses) {
            List<TreePath> places = names.getOrDefault(use.name(), List.of());
            List<TreePath> inCode = places.stream().filter(place -> !isDeclaredType(place)).toList();
            switch (use.extent()) {
                case STATEMENT -> {
                    List<TreePath> written = inCode.stream().filter(place -> isAt(place, use)).toList();
                    written.forEach(place -> cutAround(place, use));
                    if (written.isEmpty()) {
                        unnamed.add(use);
                    }
                }
                case MEMBER -> findMembers(use).forEach(member -> cutMember(member, use));
                case SUPERTYPE -> places.stream().filter(Excision::isSupertype).forEach(place -> cutAround(place, use));
                case USE -> inCode.forEach(place -> cutAround(place, use));
                case TYPE -> places.forEach(place -> cutAround(place, use));
                default -> unit.removeClass(use.name(), use.message());
            }
        }
        // A call that javac adds, such as that of `close`, mostly goes with the statement that creates the object.
        for (ForbiddenUse use : unnamed) {
            findMembers(use).stream().filter(each -> !edited.contains(each.getLeaf())).forEach(each -> cutMember(each, use));
        }
        supertypes.forEach(this::cutSupertypes);
    }

    private boolean isAt(TreePath place, ForbiddenUse use) {
        TreePath statement = place;
        while (statement != null && !(statement.getLeaf() instanceof StatementTree) && !isMember(statement)) {
            statement = statement.getParentPath();
        }
        return statement != null && spans(statement.getLeaf(), use.line()) && isIn(place, use.method());
    }

    /** Whether code belongs to the method of this name; class files call constructors and initialisers {@code <…>}. */
    private static boolean isIn(TreePath path, String method) {
        TreePath member = path;
        while (member != null && !isMember(member)) {
            member = member.getParentPath();
        }
        boolean isMethod = member != null && member.getLeaf() instanceof MethodTree;
        String name = isMethod ? ((MethodTree) member.getLeaf()).getName().toString() : "<init>";
        return name.equals(method) || name.startsWith("<") && method.startsWith("<");
    }

    private List<TreePath> findMembers(ForbiddenUse use) {
        return members.stream().filter(each -> spans(each.getLeaf(), use.line()) && isIn(each, use.method())).toList();
    }

    private boolean spans(Tree part, int line) {
        return unit.start(part) >= 0
                && tree.getLineMap().getLineNumber(unit.start(part)) <= line
                && line <= tree.getLineMap().getLineNumber(unit.end(part));
    }

    /** Replaces the innermost annotation, lambda body, statement, supertype or declaration around a name. */
    private void cutAround(TreePath place, ForbiddenUse use) {
        for (TreePath each = place; each != null; each = each.getParentPath()) {
            if (isMember(each)) {
                edited.add(each.getLeaf());
            }
        }
        for (TreePath path = place; path.getParentPath() != null; path = path.getParentPath()) {
            Tree part = path.getLeaf();
            Tree parent = path.getParentPath().getLeaf();
            if (part instanceof AnnotationTree) {
                unit.remove(part);
            } else if (parent instanceof LambdaExpressionTree lambda && lambda.getBody() == part) {
                unit.replace(part, part, "{" + StubError.forbid(use.message()) + "}");
            } else if (parent instanceof CaseTree rule && rule.getBody() == part) {
                String stub = StubError.forbid(use.message());  // an expression's semicolon is not part of it
                unit.replace(part, part, part instanceof StatementTree ? stub : stub.substring(0, stub.length() - 1));
            } else if (parent instanceof BlockTree block && !Omissions.isConstructorCall(part)) {
                cutStatements(block.getStatements(), path, use);
            } else if (part instanceof StatementTree && isConditional(part, parent)) {
                cutStatements(List.of((StatementTree) part), path, use);
            } else if (parent instanceof CaseTree group && part instanceof StatementTree) {
                cutStatements(group.getStatements(), path, use);
            } else if (parent instanceof ClassTree type && isClause(type, part) && !type.getSimpleName().isEmpty()) {
                supertypes.computeIfAbsent(type, none -> new HashMap<>()).put(part, use.message());
            } else if (isMember(path) && !isLocal(path.getParentPath())) {
                unit.omit(unit.start(place.getLeaf()), use.message());
            } else {
                continue;
            }
            return;
        }
    }

    /**
     * Replaces a statement and those that follow it. After {@code if (true)}, the code behind the block stays reachable
     * for javac, and all variables count as assigned.
     */
    private void cutStatements(List<? extends StatementTree> statements, TreePath first, ForbiddenUse use) {
        Tree last = statements.get(statements.size() - 1);
        String condition = JUMPS.contains(last.getKind()) ? "" : "if(true)";
        unit.replace(first.getLeaf(), last, "{" + declareCaught(first) + condition + StubError.forbid(use.message()) + "}");
    }

    /** Returns dead code that throws what is caught around a statement: javac refuses a catch clause without a source. */
    private static String declareCaught(TreePath statement) {
        StringBuilder code = new StringBuilder();
        for (TreePath path = statement; !isMember(path) && !(path.getLeaf() instanceof LambdaExpressionTree); ) {
            Tree part = path.getLeaf();
            path = path.getParentPath();
            if (path.getLeaf() instanceof TryTree attempt && attempt.getBlock() == part) {
                attempt.getCatches().stream()
                        .map(clause -> clause.getParameter().getType())
                        .flatMap(type -> type instanceof UnionTypeTree union
                                ? union.getTypeAlternatives().stream()
                                : Stream.of(type))
                        .filter(type -> !ALWAYS_CATCHABLE.contains(getName(type)))
                        .forEach(type -> code.append("if(false)throw(").append(type).append(")null;"));
            }
        }
        return code.toString();
    }

    private void cutMember(TreePath member, ForbiddenUse use) {
        if (isLocal(member.getParentPath())) {
            cutAround(member.getParentPath(), use);
        } else if (member.getLeaf() instanceof MethodTree method && method.getBody() != null) {
            unit.omit(unit.end(method.getBody()) - 1, use.message());
        } else if (member.getLeaf() instanceof VariableTree field && field.getInitializer() != null) {
            unit.omit(unit.start(field.getInitializer()), use.message());
        } else if (member.getLeaf() instanceof BlockTree block) {
            unit.omit(unit.end(block) - 1, use.message());
        }
    }

    /** Without an interface, a class works as before. Without its superclass, only its static members do. */
    private void cutSupertypes(ClassTree type, Map<Tree, String> lost) {
        Tree first = lost.keySet().stream().min(Comparator.comparingInt(unit::start)).orElseThrow();
        unit.noteChange(type.getSimpleName(), lost.get(first));
        if (lost.containsKey(type.getExtendsClause())) {
            unit.replace(type.getExtendsClause(), type.getExtendsClause(), "Object");
            unit.addInitialiser(type, "if(true)" + StubError.forbid(lost.get(type.getExtendsClause())));
        }
        List<Tree> interfaces = new ArrayList<>(type.getImplementsClause());
        if (interfaces.stream().anyMatch(lost::containsKey)) {
            interfaces.sort(Comparator.comparingInt(unit::start));
            unit.keepInterfaces(interfaces, interfaces.stream().filter(each -> !lost.containsKey(each)).toList());
        }
    }

    /** Whether a statement is a branch, or the body of a loop that may never run it. */
    private static boolean isConditional(Tree statement, Tree parent) {
        return parent instanceof IfTree
                || parent instanceof WhileLoopTree
                || parent instanceof ForLoopTree loop && loop.getStatement() == statement
                || parent instanceof EnhancedForLoopTree each && each.getStatement() == statement;
    }

    private static boolean isSupertype(TreePath name) {
        TreePath type = name.getParentPath().getLeaf() instanceof ParameterizedTypeTree generic
                        && generic.getType() == name.getLeaf()
                ? name.getParentPath()
                : name;
        Tree parent = type.getParentPath().getLeaf();
        return parent instanceof ClassTree heir && isClause(heir, type.getLeaf())
                || parent instanceof NewClassTree creation && creation.getClassBody() != null;
    }

    /** Whether a name is in the type of a field, a parameter or a result. Class files only describe these. */
    private static boolean isDeclaredType(TreePath name) {
        for (TreePath path = name; path.getParentPath() != null; path = path.getParentPath()) {
            TreePath parent = path.getParentPath();
            if (parent.getLeaf() instanceof VariableTree variable) {
                return variable.getType() == path.getLeaf()
                        && (isMember(parent) || parent.getParentPath().getLeaf() instanceof MethodTree);
            }
            if (parent.getLeaf() instanceof MethodTree method) {
                return method.getReturnType() == path.getLeaf();
            }
        }
        return false;
    }

    private static boolean isClause(ClassTree type, Tree part) {
        return type.getExtendsClause() == part || type.getImplementsClause().contains(part);
    }

    private static boolean isMember(TreePath path) {
        Tree part = path.getLeaf();
        return (part instanceof MethodTree || part instanceof VariableTree || part instanceof BlockTree)
                && path.getParentPath().getLeaf() instanceof ClassTree;
    }

    /** Whether a class is declared inside of code, where {@link Omissions} does not look for members. */
    private static boolean isLocal(TreePath type) {
        for (Tree around : type) {
            if (!(around instanceof ClassTree || around instanceof CompilationUnitTree)) {
                return true;
            }
        }
        return false;
    }

    private static String getName(Tree part) {
        if (part instanceof IdentifierTree identifier) {
            return identifier.getName().toString();
        }
        if (part instanceof MemberSelectTree selected) {
            return selected.getIdentifier().toString();
        }
        return part instanceof MemberReferenceTree reference ? reference.getName().toString() : "";
    }
}
