package javacluster.internal;

import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.VarSymbol;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCStatement;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeScanner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javacluster.loops.LoopWatch;

/**
 * Finds the loops that get a check, and writes the plan by which {@code LoopPeriod} reads the values of each.
 *
 * <p>Only the loops of ordinary methods count. Constructors, initialisers, lambdas and switch expressions have variables
 * that javac adds or moves later, for which {@link SlotNames} could not restore the numbers.
 */
final class LoopFinder extends TreeScanner {
    /** Loops of one program that are analysed. This keeps the compiler's time linear. */
    private static final int LOOPS_MAX = 2000;

    /** Loops of one method that get a check. More would make the method too large for the JIT compilers. */
    private static final int CHECKS_MAX = 50;

    private static final int SHOWN_MAX = 4;

    /**
     * A loop that gets a check.
     *
     * @param entry the loop, or its outermost label
     * @param values the variables that the check passes on, in the order of the plan
     */
    record Loop(JCStatement tree, JCStatement entry, Set<JCStatement> opaque, List<VarSymbol> values, String plan) {}

    record Method(JCTree.JCMethodDecl tree, List<Loop> loops) {}

    private final LoopFacts facts;
    private final List<Method> found = new ArrayList<>();
    private final Map<JCTree, JCStatement> labels = new HashMap<>();

    /** The local variables that have a value wherever they are in scope, once their declarations assign one. */
    private final Set<Symbol> readable = new HashSet<>();

    private JCTree.JCCompilationUnit unit;
    private Method method;
    private int count;

    private LoopFinder(LoopFacts facts) {
        this.facts = facts;
    }

    /** Returns the methods that have a loop with a check. */
    static List<Method> find(LoopFacts facts, List<JCTree.JCCompilationUnit> units) {
        LoopFinder finder = new LoopFinder(facts);
        for (JCTree.JCCompilationUnit unit : units) {
            finder.unit = unit;
            finder.scan(unit);
        }
        finder.found.removeIf(method -> method.loops().isEmpty());
        return finder.found;
    }

    /** Whether a source has a loop other than {@code for (x : xs)}. Its tree need not be analysed. */
    static boolean hasLoop(JCTree unit) {
        var search = new TreeScanner() {
            boolean isFound;

            @Override
            public void scan(JCTree tree) {
                isFound |= tree instanceof JCTree.JCWhileLoop || tree instanceof JCTree.JCDoWhileLoop
                        || tree instanceof JCTree.JCForLoop;
                if (!isFound) {
                    super.scan(tree);
                }
            }
        };
        try {
            search.scan(unit);
            return search.isFound;
        } catch (StackOverflowError tooDeep) {
            return false;
        }
    }

    @Override
    public void scan(JCTree tree) {
        Method enclosing = method;
        if (tree instanceof JCTree.JCMethodDecl declaration && !declaration.sym.isConstructor()) {
            method = new Method(declaration, new ArrayList<>());
            found.add(method);
        } else if (tree instanceof JCTree.JCClassDecl || tree instanceof JCTree.JCLambda
                || tree instanceof JCTree.JCSwitchExpression) {
            method = null;
        }
        super.scan(tree);
        method = enclosing;
    }

    @Override
    public void visitVarDef(JCTree.JCVariableDecl tree) {
        if (!(tree.sym instanceof Symbol.BindingSymbol)) {
            readable.add(tree.sym);
        }
        super.visitVarDef(tree);
    }

    /** The jump to a case skips the declarations of the earlier cases, whose variables are still in scope. */
    @Override
    public void visitCase(JCTree.JCCase tree) {
        super.visitCase(tree);
        for (JCStatement statement : tree.stats) {
            if (statement instanceof JCTree.JCVariableDecl variable) {
                readable.remove(variable.sym);
            }
        }
    }

    @Override
    public void visitLabelled(JCTree.JCLabeledStatement tree) {
        labels.put(tree.body, labels.getOrDefault(tree, tree));
        super.visitLabelled(tree);
    }

    @Override
    public void visitWhileLoop(JCTree.JCWhileLoop tree) {
        consider(tree, tree.cond, tree.body, List.of());
        super.visitWhileLoop(tree);
    }

    @Override
    public void visitDoLoop(JCTree.JCDoWhileLoop tree) {
        consider(tree, tree.cond, tree.body, List.of());
        super.visitDoLoop(tree);
    }

    @Override
    public void visitForLoop(JCTree.JCForLoop tree) {
        scan(tree.init);
        consider(tree, tree.cond, tree.body, tree.step);
        scan(tree.cond);
        scan(tree.step);
        scan(tree.body);
    }

    private void consider(JCStatement tree, JCTree.JCExpression condition, JCStatement body, List<? extends JCStatement> steps) {
        if (method == null || method.loops().size() == CHECKS_MAX || ++count > LOOPS_MAX) {
            return;
        }
        LoopState state = new LoopSlice(facts, method.tree().sym.owner, readable).analyse(tree, condition, body, steps);
        if (state == null) {
            return;
        }
        List<VarSymbol> shown = state.shown.stream().limit(SHOWN_MAX).toList();
        Set<VarSymbol> values = new LinkedHashSet<>(shown);
        values.addAll(state.compared);
        values.addAll(state.collections);
        values.addAll(state.streams);
        int line = unit.getLineMap().getLineNumber(TreeInfo.getStartPos(tree));
        StringBuilder plan = new StringBuilder().append(count).append(' ').append(line).append(' ').append(encodeFacts());
        for (VarSymbol variable : values) {
            plan.append(' ').append(chooseRole(state, variable)).append(shown.contains(variable) ? variable.name : "");
        }
        method.loops().add(new Loop(tree, labels.getOrDefault(tree, tree), state.opaque, List.copyOf(values), plan.toString()));
    }

    private int encodeFacts() {
        return (facts.handlesTimeouts() ? LoopWatch.HANDLES_TIMEOUTS : 0)
                | (facts.survivesFullHeap() ? LoopWatch.SURVIVES_FULL_HEAP : 0)
                | (facts.startsThreads ? LoopWatch.STARTS_THREADS : 0)
                | (facts.keepsState ? LoopWatch.KEEPS_STATE : 0);
    }

    private static char chooseRole(LoopState state, VarSymbol variable) {
        if (state.compared.contains(variable)) {
            return state.usesIdentity && !variable.type.isPrimitive() ? LoopWatch.IDENTITY : LoopWatch.VALUE;
        }
        if (state.collections.contains(variable)) {
            return state.collectionsOfValues.contains(variable) ? LoopWatch.COLLECTION_OF_VALUES : LoopWatch.COLLECTION;
        }
        return state.streams.contains(variable) ? LoopWatch.STREAM : LoopWatch.CONSTANT;
    }
}
