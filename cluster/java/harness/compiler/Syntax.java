package javacluster.internal;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.TreeScanner;
import com.sun.tools.javac.tree.JCTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Reads parsed sources. */
final class Syntax {
    private Syntax() {}

    static String packageOf(CompilationUnitTree unit) {
        return unit.getPackageName() == null ? "" : unit.getPackageName().toString();
    }

    /** Returns the qualified name of a top-level class in the package of a source. */
    static String qualify(CompilationUnitTree unit, CharSequence name) {
        return unit.getPackageName() == null ? name.toString() : packageOf(unit) + "." + name;
    }

    static String readText(CompilationUnitTree unit) {
        try {
            return unit.getSourceFile().getCharContent(true).toString();
        } catch (IOException unexpected) {
            throw new UncheckedIOException(unexpected);
        }
    }

    /** Returns the parts of a tree that have a type, the outer ones first. The tree may be null. */
    static <T> List<T> findAll(Tree root, Class<T> type) {
        List<T> found = new ArrayList<>();
        new TreeScanner<Void, Void>() {
            @Override
            public Void scan(Tree part, Void none) {
                if (type.isInstance(part)) {
                    found.add(type.cast(part));
                }
                return super.scan(part, none);
            }
        }.scan(root, null);
        return found;
    }

    /** Returns the identifiers and the selections in a tree. */
    static List<JCTree.JCExpression> findNames(Tree root) {
        List<JCTree.JCExpression> found = findAll(root, JCTree.JCExpression.class);
        found.removeIf(each -> !(each instanceof JCTree.JCIdent || each instanceof JCTree.JCFieldAccess));
        return found;
    }
}
