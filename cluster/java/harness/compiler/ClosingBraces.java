package javacluster.internal;

import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeScanner;
import com.sun.tools.javac.util.Position;
import java.lang.reflect.Field;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the steps of a traced program off closing braces that share their line with {@code else} or {@code catch}.
 * javac gives a brace's line to the code that leaves the block, which would look as if the other branch ran too.
 */
final class ClosingBraces extends TreeScanner {
    private static final Pattern BEFORE_BRANCH = Pattern.compile("(?:[} \\t]|/\\*.{0,200}?\\*/){1,200}+(?:else|catch)\\b");

    /** The field with the position of a closing brace, which javac renamed after JDK 25. */
    private static final Set<String> POSITION_FIELDS = Set.of("endpos", "bracePos");

    private final CharSequence source;
    private final Matcher beforeBranch;

    ClosingBraces(JCTree.JCCompilationUnit unit) {
        source = Syntax.readText(unit);
        beforeBranch = BEFORE_BRANCH.matcher(source);
    }

    @Override
    public void visitBlock(JCTree.JCBlock tree) {
        moveIfBeforeBranch(tree, Position.NOPOS);
        super.visitBlock(tree);
    }

    @Override
    public void visitSwitch(JCTree.JCSwitch tree) {
        moveIfBeforeBranch(tree, Position.NOPOS);
        super.visitSwitch(tree);
    }

    /** The call that closes a resource needs a line. It gets that of {@code try}, as it does after an exception. */
    @Override
    public void visitTry(JCTree.JCTry tree) {
        if (tree.resources.nonEmpty()) {
            moveIfBeforeBranch(tree.body, tree.pos);
        }
        super.visitTry(tree);
    }

    /** Without a line, the release of the lock would get that of the last statement, which may have been skipped. */
    @Override
    public void visitSynchronized(JCTree.JCSynchronized tree) {
        moveIfBeforeBranch(tree.body, tree.pos);
        super.visitSynchronized(tree);
    }

    private void moveIfBeforeBranch(JCTree tree, int position) {
        int brace = TreeInfo.endPos(tree);
        boolean isInSource = brace >= 0 && brace < source.length();
        if (isInSource && beforeBranch.region(brace, source.length()).lookingAt()) {
            setBracePosition(tree, position);
        }
    }

    private static void setBracePosition(JCTree tree, int position) {
        try {
            for (Field field : tree.getClass().getDeclaredFields()) {
                if (POSITION_FIELDS.contains(field.getName())) {
                    field.setInt(tree, position);
                }
            }
        } catch (IllegalAccessException unexported) {
            throw new IllegalStateException(unexported);
        }
    }
}
