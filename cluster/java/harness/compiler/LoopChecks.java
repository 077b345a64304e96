package javacluster.internal;

import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.comp.AttrContext;
import com.sun.tools.javac.comp.Env;
import com.sun.tools.javac.main.JavaCompiler;
import com.sun.tools.javac.tree.JCTree.JCCompilationUnit;
import com.sun.tools.javac.util.Context;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Adds the checks with which a JVM proves that a loop is endless ({@code docs/internals/endless-loops.md}).
 *
 * <p>{@link LoopFinder} chooses the loops, with the help of {@link LoopFacts} and {@link LoopSlice}. {@link LoopRewriter}
 * changes their trees, and {@link SlotNames} corrects their class files. At run time, the checks call {@code LoopWatch}.
 *
 * <p>javac generates one class before it analyses the next, but a proof depends on all classes. So once the first class
 * is analysed, this listener has javac analyse the others too, in their usual order.
 */
final class LoopChecks implements TaskListener {
    private final Context context;
    private final Roles roles;
    private final int sent;
    private final boolean hasStubError;
    private final boolean hasUnknownCode;
    private final List<JCCompilationUnit> units = new ArrayList<>();
    private final List<JCCompilationUnit> withLoops = new ArrayList<>();
    private final Set<String> changed = new HashSet<>();
    private int parsed;
    private boolean hasBegun;

    /**
     * @param sent how many sources came with the request
     * @param hasStubError whether {@link StubError} follows these sources
     * @param hasUnknownCode see {@link LoopFacts}
     */
    LoopChecks(Context context, Roles roles, int sent, boolean hasStubError, boolean hasUnknownCode) {
        this.context = context;
        this.roles = roles;
        this.sent = sent;
        this.hasStubError = hasStubError;
        this.hasUnknownCode = hasUnknownCode;
    }

    /** Whether any tree has changed, so that a failure of the compilation may be due to the checks. */
    boolean hasChanges() {
        return !changed.isEmpty();
    }

    /** Whether the class with this internal name has a check. */
    boolean hasChanged(String name) {
        return changed.contains(name);
    }

    @Override
    public void finished(TaskEvent event) {
        if (event.getKind() == TaskEvent.Kind.PARSE) {
            add((JCCompilationUnit) event.getCompilationUnit(), parsed++);
        } else if (event.getKind() == TaskEvent.Kind.ANALYZE && !withLoops.isEmpty() && !hasBegun) {
            hasBegun = true;
            if (analyseOtherClasses()) {
                findLoops().forEach(this::rewrite);
            }
        }
    }

    private void add(JCCompilationUnit unit, int source) {
        if (source == sent && hasStubError) {
            return;
        }
        units.add(unit);
        // An explanation shows variables, so the sources of protected tests get no checks.
        boolean isSecret = roles.isProtected() && (source < roles.own() || source >= sent);
        if (!isSecret && LoopFinder.hasLoop(unit)) {
            withLoops.add(unit);
        }
    }

    /** Returns whether the program has no errors. The queue grows when javac finds a support source. */
    private boolean analyseOtherClasses() {
        JavaCompiler compiler = JavaCompiler.instance(context);
        Set<Env<AttrContext>> done = new HashSet<>();
        while (done.size() < compiler.todo.size()) {
            for (Env<AttrContext> each : List.copyOf(compiler.todo)) {
                if (compiler.errorCount() > 0) {
                    return false;
                }
                if (done.add(each)) {
                    compiler.flow(compiler.attribute(each));
                }
            }
        }
        return compiler.errorCount() == 0;
    }

    private List<LoopFinder.Method> findLoops() {
        try {
            LoopFacts facts = new LoopFacts(Types.instance(context), units, roles.own() != Roles.NO_TESTS, hasUnknownCode);
            return facts.excludesChecks ? List.of() : LoopFinder.find(facts, withLoops);
        } catch (RuntimeException | AssertionError | StackOverflowError strange) {
            return List.of();  // a newer javac may have other trees, and no program needs the checks
        }
    }

    private void rewrite(LoopFinder.Method method) {
        changed.add(method.tree().sym.owner.flatName().toString().replace('.', '/'));
        new LoopRewriter(context, method).rewrite();
    }
}
