package javacluster.internal;

import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.tools.javac.api.BasicJavacTask;
import com.sun.tools.javac.api.JavacTaskPool;
import com.sun.tools.javac.code.ClassFinder;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.PackageSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.util.Context;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import javax.tools.DiagnosticListener;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;

/**
 * A context of javac's, with the JDK's classes already read, for one compilation after the other.
 *
 * <p>What one compilation leaves in it must mean nothing to the next. It is kept only after one that succeeded and
 * declared neither a package nor a module: a package once seen stays known, and a module that is called like one
 * of the JDK's takes that one's place. The classes of one that did succeed are taken out, also the nested ones,
 * which javac's own pool of contexts forgets. What is left beside them (names, the unnamed package's list of
 * members) is memory, and bounded.
 *
 * <p>That this is all can't be proven from outside javac. So a failure in a context that has seen somebody's
 * sources is not final yet: {@link #seen}.
 */
final class Warm {
    private static final int CHARACTERS_MAX = 4 << 20;
    private static final int CLASSES_MAX = 10_000;

    private static final String PRIMER = """
            public class Primer {
                public static void main(String[] args) {
                    System.out.println("n" + args.length);
                }
            }
            """;

    private final JavacTaskPool pool = new JavacTaskPool(1);
    private final List<String> flags;
    private final boolean knowsJars;
    private boolean begun;
    private boolean kept;
    private boolean seen;

    /** Whether some program had files beside it. */
    private boolean supported;

    private boolean success;
    private boolean taken;
    private long characters;
    private long classes;

    /**
     * @param flags of the compiler, for all that is compiled in it
     * @param knowsJars whether all programs that are compiled in it have the same jars beside them
     */
    Warm(List<String> flags, boolean knowsJars) {
        this.flags = flags;
        this.knowsJars = knowsJars;
    }

    /** Whether nothing has been compiled in it yet: {@link #prime} would help. */
    boolean cold() {
        return !begun;
    }

    /** Whether there is something in it that saves time. */
    boolean kept() {
        return kept;
    }

    /** Whether it has compiled what somebody sent. */
    boolean seen() {
        return seen;
    }

    /**
     * Compiles what somebody sent; returns whether that succeeded.
     *
     * @param support files beside them.
     * @param met is given the context before anything is compiled.
     * @throws Refused if javac does not take the flags.
     */
    boolean compile(
            Writer log,
            JavaFileManager files,
            DiagnosticListener<JavaFileObject> listener,
            List<Source> sources,
            Support support,
            Consumer<Context> met) {
        boolean knowsNames = begun;
        begun = seen = true;
        kept = success = taken = false;
        for (Source source : sources) {
            characters += source.text.length();
        }
        supported |= !support.isEmpty();
        characters += knowsJars ? 0 : support.size();
        try {
            pool.getTask(log, files, listener, flags, null, sources, task -> {
                taken = true;
                Context context = ((BasicJavacTask) task).getContext();
                met.accept(context);
                if (knowsNames && !support.isEmpty()) {
                    lookAgain(context);
                }
                Declarations declared = new Declarations(support.hasPackages() && !knowsJars);
                task.addTaskListener(declared);
                success = task.call();
                if (!success || declared.lasting) {
                    throw new Discarded();
                }
                classes += forget(Symtab.instance(context));
                return null;
            });
            kept = characters < CHARACTERS_MAX && classes < CLASSES_MAX;
        } catch (Discarded expected) {
            // the context is gone, as it should be
        } catch (IllegalArgumentException refused) {
            if (taken) {
                throw refused;
            }
            throw new Refused(refused.getMessage());
        }
        return success;
    }

    /** Compiles a program of our own, so that what most programs use of the JDK has been read. */
    void prime(Writer log, JavaFileManager files) {
        try {
            Source primer = new Source("Primer.java", PRIMER);
            compile(log, files, diagnostic -> {}, List.of(primer), Support.NONE, context -> {});
        } catch (Refused asBefore) {
            // whoever asks for these flags is notified
        }
        seen = false;
    }

    /** Lets the unnamed package be read once more, as other files are there. */
    private static void lookAgain(Context context) {
        PackageSymbol unnamed = Symtab.instance(context).unnamedModule.unnamedPackage;
        unnamed.members_field = null;
        unnamed.completer = ClassFinder.instance(context).getCompleter();
    }

    /** Takes out all classes of programs and of what was beside them; returns how many. */
    private int forget(Symtab symbols) {
        List<ClassSymbol> others = new ArrayList<>();
        for (ClassSymbol symbol : symbols.getAllClasses()) {
            if (symbol.packge().modle == symbols.unnamedModule && !stays(symbol)) {
                others.add(symbol);
            }
        }
        for (ClassSymbol symbol : others) {
            symbols.removeClass(symbols.unnamedModule, symbol.flatName());
        }
        return others.size();
    }

    private boolean stays(ClassSymbol symbol) {
        boolean unnamed = symbol.packge().isUnnamed();
        if (!symbol.isCompleted() && !unnamed) {
            return true;  // a library's method names it, but nobody needed it yet: without it, the method is lost
        }
        JavaFileObject file = symbol.classfile;
        boolean read = file != null && file.getKind() == JavaFileObject.Kind.CLASS;
        return read && (!supported || knowsJars && !unnamed || !Source.SCHEME.equals(file.toUri().getScheme()));
    }

    /** Thrown where javac does not take the flags; the message is its own. */
    static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;

        Refused(String message) {
            super(message.replaceFirst("^error: ", ""), null, false, false);
        }
    }

    /** Thrown through the pool so that it drops the context instead of keeping it. */
    private static final class Discarded extends RuntimeException {
        private static final long serialVersionUID = 1;

        Discarded() {
            super(null, null, false, false);
        }
    }

    /** Whether some source declares what outlives its compilation. */
    private static final class Declarations implements TaskListener {
        private boolean lasting;

        /** @param lasting whether something else will outlive it. */
        Declarations(boolean lasting) {
            this.lasting = lasting;
        }

        @Override
        public void finished(TaskEvent event) {
            if (event.getKind() == TaskEvent.Kind.PARSE) {
                var unit = event.getCompilationUnit();
                lasting |= unit.getPackage() != null || unit.getModule() != null;
            }
        }
    }
}
