package javacluster.internal;

import com.sun.source.util.JavacTask;
import com.sun.tools.javac.api.BasicJavacTask;
import com.sun.tools.javac.api.JavacTaskPool;
import com.sun.tools.javac.code.ClassFinder;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.util.Context;
import java.io.Writer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.DiagnosticListener;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;

/**
 * A context of javac's, with the JDK's common classes already read, for one task after the other.
 *
 * <p>It compiles the {@link Primer}, and is rolled back to that {@link Checkpoint} before each task. So all tasks start from the
 * same state, which has nothing of any request. Without a checkpoint, each task gets a new context.
 */
final class Warm {
    private static final Pattern PACKAGE = Pattern.compile("package\\s++([\\w.]++)\\s*+;");

    private final JavaCompiler javac;
    private final VisibleFiles files;
    private final List<String> flags;

    /** The named packages of the class path whose files the context has listed, and would not list again. */
    private final Set<String> listedPackages = new HashSet<>();

    private JavacTaskPool pool = new JavacTaskPool(1);
    private Checkpoint checkpoint;
    private boolean isChanged;

    /** @param files must show nothing of a request during this call */
    Warm(JavaCompiler javac, VisibleFiles files, List<String> flags) {
        this.javac = javac;
        this.files = files;
        this.flags = flags;
        try {
            checkpoint = prime() ? new Checkpoint(pool) : null;
        } catch (IllegalArgumentException refused) {
            // each task reports these flags
        } catch (RuntimeException | LinkageError unsupported) {
            System.err.println("each compilation reads the JDK's classes again: " + unsupported);
        }
        if (checkpoint == null) {
            pool = null;
        }
    }

    /**
     * Returns a task. Its trees, symbols and names are valid only until the next call of this method or of {@link #rollBack}.
     *
     * @throws Refused if javac does not take the flags
     */
    JavacTask createTask(Writer log, DiagnosticListener<JavaFileObject> listener, List<Source> sources) {
        rollBack();
        try {
            if (needsNewContext(sources)) {
                return (JavacTask) javac.getTask(log, files, listener, flags, null, sources);
            }
            isChanged = true;
            return pool.getTask(log, files, listener, flags, null, sources, task -> {
                throw new Taken(task);
            });
        } catch (Taken taken) {
            return taken.task;
        } catch (IllegalArgumentException refused) {
            throw new Refused(refused.getMessage());
        }
    }

    /** Undoes the last task now, so that the next one need not wait for that. */
    void rollBack() {
        if (isChanged) {
            checkpoint.restore();
            isChanged = false;
        }
    }

    /** javac can't replace a module that it has read, nor add files to a package that it has listed. */
    private boolean needsNewContext(List<Source> sources) {
        return checkpoint == null
                || sources.stream().anyMatch(source -> source.getName().endsWith("module-info.java"))
                || listedPackages.stream().anyMatch(files::hasSupport)
                || sources.stream().anyMatch(this::mayClash);
    }

    /** A class with the name of a package is an error only once javac has listed that package. */
    private boolean mayClash(Source source) {
        Matcher declaration = PACKAGE.matcher(source.getCharContent(true));
        while (declaration.find()) {
            String prefix = declaration.group(1) + ".";
            if (listedPackages.stream().anyMatch(name -> name.startsWith(prefix))) {
                return true;
            }
        }
        return false;
    }

    private boolean prime() {
        return pool.getTask(Writer.nullWriter(), files, diagnostic -> {}, flags, null, Primer.listSources(files), task -> {
            Context context = ((BasicJavacTask) task).getContext();
            boolean success = task.call();
            Symtab symbols = Symtab.instance(context);
            for (Symbol each : symbols.unnamedModule.enclosedPackages) {
                if (each.isCompleted() && !each.name.isEmpty()) {
                    listedPackages.add(each.toString());
                }
            }
            // The unnamed package forgets the primer, and will list the files beside each program.
            PackageSymbol unnamed = symbols.unnamedModule.unnamedPackage;
            unnamed.members_field = null;
            unnamed.completer = ClassFinder.instance(context).getCompleter();
            return success;
        });
    }

    /** Thrown where javac does not take the flags; the message is its own. */
    static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;

        Refused(String message) {
            super(message.replaceFirst("^error: ", ""), null, false, false);
        }
    }

    /** Carries a task out of the pool, which would otherwise close it. The rollback returns its context to the pool. */
    private static final class Taken extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final transient JavacTask task;

        Taken(JavacTask task) {
            super(null, null, false, false);
            this.task = task;
        }
    }
}
