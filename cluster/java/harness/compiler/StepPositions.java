package javacluster.internal;

import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.code.TypeTag;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCStatement;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeMaker;
import com.sun.tools.javac.tree.TreeScanner;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.List;
import com.sun.tools.javac.util.Position;

/**
 * Corrects the debug information of a traced program where its class files would lack the facts to do so later
 * ({@code cluster/java/trace/steps.py}). The program's behaviour and the slots of its variables stay the same.
 */
final class StepPositions extends TreeScanner implements TaskListener {
    private final TreeMaker make;
    private final Symtab symbols;
    private final Types types;

    StepPositions(Context context) {
        make = TreeMaker.instance(context);
        symbols = Symtab.instance(context);
        types = Types.instance(context);
    }

    @Override
    public void finished(TaskEvent event) {
        if (event.getKind() == TaskEvent.Kind.ANALYZE && event.getCompilationUnit() instanceof JCTree.JCCompilationUnit unit) {
            for (JCTree definition : unit.defs) {
                if (definition instanceof JCTree.JCClassDecl type && type.sym == event.getTypeElement()) {
                    new ClosingBraces(unit).scan(type);
                    scan(type);
                }
            }
        }
    }

    /** The position is that of the operator, whose line may belong to an operand that is skipped. */
    @Override
    public void visitBinary(JCTree.JCBinary tree) {
        super.visitBinary(tree);
        if (tree.hasTag(JCTree.Tag.AND) || tree.hasTag(JCTree.Tag.OR)) {
            tree.pos = TreeInfo.getStartPos(tree);
        }
    }

    @Override
    public void visitConditional(JCTree.JCConditional tree) {
        super.visitConditional(tree);
        tree.pos = TreeInfo.getStartPos(tree);
    }

    /** For record patterns, javac would add the block itself, at the last position that it has used in any branch. */
    @Override
    public void visitLambda(JCTree.JCLambda tree) {
        super.visitLambda(tree);
        if (tree.body instanceof JCTree.JCExpression value && hasRecordPattern(value) && !tree.type.isErroneous()) {
            boolean isVoid = tree.getDescriptorType(types).getReturnType().hasTag(TypeTag.VOID);
            make.at(TreeInfo.getStartPos(value));
            tree.body = make.Block(0, List.of(isVoid ? make.Exec(value) : make.Return(value)));
        }
    }

    @Override
    public void visitBlock(JCTree.JCBlock tree) {
        super.visitBlock(tree);
        tree.stats = extendScope(tree.stats);
    }

    @Override
    public void visitCase(JCTree.JCCase tree) {
        super.visitCase(tree);
        tree.stats = extendScope(tree.stats);
    }

    @Override
    public void visitIf(JCTree.JCIf tree) {
        super.visitIf(tree);
        tree.thenpart = extendScope(tree.thenpart);
        tree.elsepart = extendScope(tree.elsepart);
    }

    @Override
    public void visitSwitch(JCTree.JCSwitch tree) {
        super.visitSwitch(tree);
        hideMatching(tree.cases);
    }

    @Override
    public void visitSwitchExpression(JCTree.JCSwitchExpression tree) {
        super.visitSwitchExpression(tree);
        hideMatching(tree.cases);
    }

    /** A variable that gets its first value in the last instruction of its scope would have no name in the class file. */
    private List<JCStatement> extendScope(List<JCStatement> statements) {
        return statements.nonEmpty() && assignsVariable(statements.last()) ? statements.append(createNoOp()) : statements;
    }

    private JCStatement extendScope(JCStatement statement) {
        if (!assignsVariable(statement)) {
            return statement;
        }
        return make.at(statement.pos).Block(0, List.of(statement, createNoOp()));
    }

    private static boolean assignsVariable(JCStatement statement) {
        if (statement instanceof JCTree.JCExpressionStatement expression) {
            return expression.expr instanceof JCTree.JCAssign assignment && assignment.lhs instanceof JCTree.JCIdent;
        }
        return statement instanceof JCTree.JCVariableDecl declaration && declaration.init != null;
    }

    /** Returns {@code null;}, which becomes two instructions without a line of their own. */
    private JCStatement createNoOp() {
        make.at(Position.NOPOS);
        return make.Exec(make.Literal(TypeTag.BOT, null).setType(symbols.botType));
    }

    /**
     * The code that matches record patterns gets the position that javac has used last: the end of the last case, or
     * the last record pattern. With neither of these, that code has no line.
     */
    private void hideMatching(List<JCTree.JCCase> cases) {
        RecordPatterns patterns = new RecordPatterns();
        for (JCTree.JCCase each : cases) {
            patterns.scan(each.labels);
        }
        for (JCTree pattern : patterns.found) {
            pattern.pos = Position.NOPOS;
        }
        if (patterns.found.nonEmpty()) {
            cases.last().stats = cases.last().stats.append(make.at(Position.NOPOS).Skip());
        }
    }

    private static boolean hasRecordPattern(JCTree tree) {
        RecordPatterns patterns = new RecordPatterns();
        patterns.scan(tree);
        return patterns.found.nonEmpty();
    }

    /** Collects record patterns, whose class JDK 17 lacks. */
    private static final class RecordPatterns extends TreeScanner {
        private List<JCTree> found = List.nil();

        @Override
        public void scan(JCTree tree) {
            if (tree != null && tree.getTag().name().equals("RECORDPATTERN")) {
                found = found.prepend(tree);
            }
            super.scan(tree);
        }
    }
}
