package javacluster.internal;

import com.sun.source.util.JavacTask;
import com.sun.tools.javac.api.ClientCodeWrapper;
import com.sun.tools.javac.api.JavacTaskImpl;
import com.sun.tools.javac.api.MultiTaskListener;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.Log;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticListener;
import javax.tools.FileObject;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Compiles what arrives on standard input and responds on standard output; it never runs any of it.
 *
 * <p>A request is four bytes of length and a payload: a number, {@link Options}, and sources as pairs of name and
 * text, and then files beside the program ({@link Support}). The response has the same number, how it went, the
 * diagnostics, and the classes. Sources and classes live in memory, and the class path has the libraries that the
 * request names, so that a source reaches the JDK, these, what came with it and itself, and nothing else.
 *
 * <p>Compilations with the same options start from the same state of one context ({@link Warm}).
 *
 * <p>A program with unit tests is compiled with them, without what does not compile, and so that it can't change
 * what its tests mean ({@link Rounds}).
 */
public final class Compiler {
    private static final int REQUEST_MAX = 64 << 20;
    private static final int CLASSES_MAX = 2000;
    private static final int CLASSES_BYTES_MAX = 24 << 20;
    private static final int DIAGNOSTICS_MAX = 100;
    private static final int MESSAGE_MAX = 4096;
    private static final int NAME_MAX = 256;
    private static final int TEXT_MAX = 64 << 10;
    private static final int SUMMARY_MAX = 64;
    private static final long STACK_BYTES = 4L << 20;

    /** Options beside the usual ones for which a context is kept; each takes about 10 MB. */
    private static final int OTHERS_MAX = 6;

    /** Exit status; 3 is the machine's own, when its heap is full (flags.py). */
    private static final int BROKEN = 4;

    private static final String NO_MEMORY = "the compiler ran out of memory on this source";
    private static final String NO_STACK = "the compiler ran out of stack: the source nests too deeply";

    /** The error that {@code -Werror} adds: it is about no file, but javac attaches the one that it is working on. */
    private static final String WERROR = "compiler.err.warnings.and.werror";

    static final byte SUCCEEDED = 0;
    static final byte FAILED = 1;
    static final byte CRASHED = 2;

    private final JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    private final Kind usual = new Kind(Options.USUAL);

    /** The one that was asked for last is at the end. */
    private final Map<Options, Kind> others = new LinkedHashMap<>(8, 0.75f, true);

    private final MeaningsCache resolved = new MeaningsCache();

    private Compiler() throws IOException {}

    public static void main(String[] argv) throws Exception {
        DataInputStream in =
                new DataInputStream(new BufferedInputStream(new FileInputStream(FileDescriptor.in), 65536));
        DataOutputStream out =
                new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 65536));
        Thread thread = new Thread(null, () -> serve(in, out), "compiler", STACK_BYTES);
        thread.start();
    }

    private static void serve(DataInputStream in, DataOutputStream out) {
        try {
            Libraries.prepare();
            Compiler compiler = new Compiler();
            while (true) {
                int length;
                try {
                    length = in.readInt();
                } catch (EOFException end) {
                    return;
                }
                if (length < 0 || length > REQUEST_MAX) {
                    Runtime.getRuntime().halt(2);
                }
                byte[] request = new byte[length];
                in.readFully(request);
                byte[] answer = compiler.answer(request);
                out.writeInt(answer.length);
                out.write(answer);
                out.flush();
                compiler.rollBack();
            }
        } catch (Throwable broken) {
            broken.printStackTrace();
            Runtime.getRuntime().halt(BROKEN);
        }
    }

    private byte[] answer(byte[] request) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(request));
        int number = in.readInt();
        Options options = Options.read(in);
        Roles roles = Roles.read(in);
        List<String[]> texts = new ArrayList<>();
        for (int count = in.readInt(); count > 0; count--) {
            texts.add(new String[] {Fields.text(in), Fields.text(in)});
        }
        Support support;
        try {
            support = Support.read(in);
        } catch (Support.Damaged damaged) {
            return new Compilation(texts, roles, Support.NONE, null).refuse(damaged.getMessage()).encode(number);
        }
        Kind kind = kind(options);
        Meanings meanings;
        try {
            meanings = roles.own() > 0 ? resolve(kind, texts, roles, support) : null;
        } catch (RuntimeException | AssertionError | StackOverflowError failure) {
            // Flags that javac refuses, or tests that it can't read, fail a plain compilation with the usual message.
            Compilation plain = compiled(kind, texts, Roles.NONE, support, null);
            return (plain.status == SUCCEEDED ? plain.refuse("the tests can't be resolved: " + failure) : plain).encode(number);
        }
        Compilation compilation = compiled(kind, texts, roles, support, meanings);
        if (roles.own() != Roles.NO_TESTS) {
            compilation = new Rounds(kind, texts, roles, compilation).finish();
        }
        if (roles.search().checksNames()) {
            try {
                compilation.remarks = ApiNames.check(roles.search(), javac, kind.files, support, texts);
            } catch (RuntimeException | AssertionError | StackOverflowError failure) {
                compilation.crash = "the names of the APIs can't be checked: " + failure;
                compilation.status = CRASHED;
            }
        }
        return compilation.encode(number);
    }

    /** Returns what the names of the tests and the support sources mean without the program. */
    private Meanings resolve(Kind kind, List<String[]> texts, Roles roles, Support support) throws IOException {
        Meanings meanings = resolved.get(roles.trustedKey());
        if (meanings == null) {
            List<Source> sources = Source.listOf(texts.subList(0, roles.own()));
            sources.addAll(support.sources());
            kind.files.owner = new Compilation(List.of(), Roles.NONE, support, null);
            meanings = Meanings.resolve((JavacTaskImpl) kind.createTask(sources), roles.own(), roles.askedFor(), roles.helpers());
            resolved.put(roles.trustedKey(), meanings);
        }
        return meanings;
    }

    private static Compilation compiled(Kind kind, List<String[]> texts, Roles roles, Support support, Meanings meanings) {
        Compilation compilation = new Compilation(texts, roles, support, meanings);
        compilation.perform(kind);
        return compilation;
    }

    private Kind kind(Options options) throws IOException {
        if (options.equals(Options.USUAL)) {
            return usual;
        }
        Kind kind = others.get(options);
        if (kind == null) {
            if (others.size() == OTHERS_MAX) {
                others.remove(others.keySet().iterator().next()).files.release();
            }
            kind = new Kind(options);
            others.put(options, kind);
        }
        return kind;
    }

    private void rollBack() {
        usual.warm.rollBack();
        others.values().forEach(kind -> kind.warm.rollBack());
    }

    /** The context for programs with the same options, and the files that they see. */
    final class Kind {
        private final Memory files;
        private final Options options;
        private final List<String> flags;
        private final Warm warm;

        Kind(Options options) throws IOException {
            this.options = options;
            files = new Memory(javac, options.libraries());
            files.owner = new Compilation(List.of(), Roles.NONE, Support.NONE, null);
            flags = options.flags(javac);
            warm = new Warm(javac, files, flags);
        }

        /** A task that parses those of the sources that have these numbers. */
        JavacTask parser(List<String[]> texts, Collection<Integer> numbers) {
            return createTask(Source.listOf(numbers.stream().map(texts::get).toList()));
        }

        /** A task in a new context, whose messages are discarded. */
        JavacTask createTask(List<Source> sources) {
            return (JavacTask) javac.getTask(new BoundedWriter(), files, diagnostic -> {}, flags, null, sources);
        }
    }

    static void write(DataOutputStream out, String... texts) throws IOException {
        for (String text : texts) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            out.writeInt(bytes.length);
            out.write(bytes);
        }
    }

    private static String cut(String text, int most) {
        return text.length() <= most ? text : text.substring(0, most);
    }

    /** One compilation: its sources, and everything that came of it. */
    static final class Compilation implements DiagnosticListener<JavaFileObject> {
        private final List<Source> sources;
        private final List<Diagnostic<? extends JavaFileObject>> diagnostics = new ArrayList<>();
        private final List<String> messages = new ArrayList<>();
        List<Output> outputs = new ArrayList<>();
        private final StringBuilder rendered = new StringBuilder();
        private final BoundedWriter log = new BoundedWriter();
        private int errors;
        private boolean success;
        private int bytes;
        private String crash = "";

        /** Why javac does not take the options. */
        private String refusal = "";
        private Context context;
        private final Roles roles;

        /** How many of the sources came with the request. */
        private final int sent;
        final Support support;
        final Meanings meanings;
        Precedence precedence;
        UseScanner scanner;
        private List<ApiNames.Remark> remarks = List.of();
        Entanglements entanglements;
        Omissions omissions;
        private LoopChecks loopChecks;
        List<DeclaredTests.Test> declared = List.of();
        Collection<Entanglements.Tie> ties = List.of();
        byte status;

        /**
         * @param texts pairs of name and text
         * @param support files beside them
         * @param meanings with which the names of the tests are compared; null for no comparison
         */
        Compilation(List<String[]> texts, Roles roles, Support support, Meanings meanings) {
            this.meanings = meanings;
            this.roles = roles;
            this.sent = texts.size();
            this.support = support;
            for (byte[] content : support.classes().values()) {
                bytes += content.length;  // as the response has them, too
            }
            sources = Source.listOf(texts);
        }

        /** Makes it one that failed, as the request can't be met. */
        Compilation refuse(String why) {
            refusal = cut(why, MESSAGE_MAX);
            errors = 1;
            status = FAILED;
            return this;
        }

        void perform(Kind kind) {
            int bytesBefore = bytes;
            status = performed(kind, roles.checksLoops());
            if (loopChecks != null && loopChecks.hasChanges() && !(status == SUCCEEDED && restoreSlotNames())) {
                // The checks may have made a method too large, and no program needs them.
                diagnostics.clear();
                messages.clear();
                outputs.clear();
                rendered.setLength(0);
                errors = 0;
                success = false;
                bytes = bytesBefore;
                crash = "";
                status = performed(kind, false);
            }
        }

        /** Returns false if a class has no room for its checks. */
        private boolean restoreSlotNames() {
            try {
                for (Output output : outputs) {
                    if (loopChecks.hasChanged(output.name)) {
                        byte[] restored = SlotNames.restore(output.content.toByteArray());
                        bytes += restored.length - output.content.size();
                        output.content.reset();
                        output.content.write(restored);
                    }
                }
                return bytes <= CLASSES_BYTES_MAX;
            } catch (IOException tooLarge) {
                return false;
            }
        }

        /**
         * Reports how it went. An OutOfMemoryError is met only where a library throws it by itself, for what is larger
         * than any array or string: when the heap is full the machine ends at once, and the node says so.
         */
        private byte performed(Kind kind, boolean checksLoops) {
            try {
                kind.files.owner = this;
                JavacTask task = kind.warm.createTask(log, this, sources);
                begin(((JavacTaskImpl) task).getContext(), kind);
                if (checksLoops) {  // the other listeners must see each class before it changes
                    // Without unit tests, a library may run the program, as JUnit's own runner does.
                    boolean hasLibraries = roles.own() == Roles.NO_TESTS && !kind.options.libraries().isEmpty();
                    boolean hasUnknownCode = hasLibraries || support.hasBinaries();
                    loopChecks = new LoopChecks(context, roles, sent, sources.size() > sent, hasUnknownCode);
                    MultiTaskListener.instance(context).add(loopChecks);
                }
                success = task.call();
            } catch (Warm.Refused refused) {
                refuse(refused.getMessage());
            } catch (OutOfMemoryError | StackOverflowError exhausted) {
                crash = exhausted instanceof OutOfMemoryError ? NO_MEMORY : NO_STACK;
            } catch (RuntimeException | AssertionError bug) {
                crash = cut("the compiler crashed: " + bug, MESSAGE_MAX);
            }
            if (crash.isEmpty() && success) {
                return SUCCEEDED;
            }
            if (crash.isEmpty() && errors > 0) {
                return FAILED;
            }
            if (crash.isEmpty()) {
                String said = log.toString();
                crash = said.contains("StackOverflowError")
                        ? NO_STACK
                        : said.contains("OutOfMemoryError")
                                ? NO_MEMORY
                                : "the compiler gave up: " + said.lines().findFirst().orElse("it did not say why");
            }
            return CRASHED;
        }

        /** The public classes of this source may have any names. */
        void letNameDiffer(int source) {
            sources.get(source).letNameDiffer();
        }

        void addStubError() {
            sources.add(new StubError());
        }

        /** The errors; after a success, the code of the tests that a repair has given another meaning. */
        List<Omissions.Problem> problems() {
            if (status == SUCCEEDED) {
                return entanglements == null ? List.of() : entanglements.problems();
            }
            List<Omissions.Problem> problems = new ArrayList<>();
            Iterator<String> messages = this.messages.iterator();
            for (Diagnostic<? extends JavaFileObject> diagnostic : diagnostics) {
                String message = messages.next();
                int source = sources.indexOf(diagnostic.getSource());
                if (diagnostic.getKind() == Diagnostic.Kind.ERROR && source >= 0 && source < sent) {
                    problems.add(new Omissions.Problem(
                            source,
                            (int) diagnostic.getPosition(),
                            diagnostic.getSource().getName() + ":" + diagnostic.getLineNumber() + ": ",
                            diagnostic.getCode(),
                            message,
                            diagnostic instanceof ClientCodeWrapper.DiagnosticSourceUnwrapper wrapped
                                    ? MissingMethods.of(wrapped.d, context)
                                    : Map.of()));
                }
            }
            return problems;
        }

        private void begin(Context met, Kind kind) {
            context = met;
            if (kind.options.variables()) {
                MultiTaskListener.instance(met).add(new StepPositions(met));
            }
            if (!roles.search().apis().isEmpty()) {
                scanner = new UseScanner(roles.search(), roles.own(), sent, met);
                MultiTaskListener.instance(met).add(scanner);
            }
            if (roles.own() != Roles.NO_TESTS) {
                Predicate<String> ofLibrary = name -> name.equals(StubError.PACKAGE)
                        || name.matches("org\\.(junit\\.(jupiter|platform|vintage)|opentest4j)(\\..*)?")  // also in jars
                        // Mockito and AssertJ use these if they are present, and pass them the expected values.
                        || roles.isProtected() && name.matches("junit\\.framework|org\\.(junit(\\.internal)?|testng|hamcrest)")
                        || kind.files.hasClasses(name);
                precedence = new Precedence(roles.own(), sent, ofLibrary, support, roles.submitted(), met);
                MultiTaskListener.instance(met).add(precedence);
            }
            if (meanings != null) {
                entanglements = new Entanglements(roles, sent, support, meanings, sources.size() > sent, met);
                MultiTaskListener.instance(met).add(entanglements);
            }
        }

        @Override
        public void report(Diagnostic<? extends JavaFileObject> diagnostic) {
            if (diagnostic.getKind() == Diagnostic.Kind.ERROR) {
                errors++;
                makeRoom();
            }
            if (diagnostics.size() < DIAGNOSTICS_MAX) {
                messages.add(cut(message(diagnostic), MESSAGE_MAX));
                diagnostics.add(diagnostic);
            }
            if (rendered.length() < TEXT_MAX) {
                String text = cut(text(diagnostic), TEXT_MAX);
                rendered.append(text).append(text.endsWith("\n") ? "" : "\n");
            }
        }

        /** However many warnings there are, an error is reported. */
        private void makeRoom() {
            if (diagnostics.size() < DIAGNOSTICS_MAX) {
                return;
            }
            for (int at = diagnostics.size() - 1; at >= 0; at--) {
                if (diagnostics.get(at).getKind() != Diagnostic.Kind.ERROR) {
                    diagnostics.remove(at);
                    messages.remove(at);
                    return;
                }
            }
        }

        /** As the command prints it: with simple names where these are clear. */
        private String text(Diagnostic<? extends JavaFileObject> diagnostic) {
            return diagnostic instanceof ClientCodeWrapper.DiagnosticSourceUnwrapper wrapped && context != null
                    ? Log.instance(context).getDiagnosticFormatter().format(wrapped.d, Locale.ROOT)
                    : diagnostic.toString();
        }

        private String message(Diagnostic<? extends JavaFileObject> diagnostic) {
            return diagnostic instanceof ClientCodeWrapper.DiagnosticSourceUnwrapper wrapped && context != null
                    ? Log.instance(context).getDiagnosticFormatter().formatMessage(wrapped.d, Locale.ROOT)
                    : diagnostic.getMessage(Locale.ROOT);
        }

        /** However long the diagnostics are, how many there are is reported. */
        private void makeRoomForSummary() {
            if (rendered.length() > TEXT_MAX - SUMMARY_MAX) {
                rendered.setLength(TEXT_MAX - SUMMARY_MAX);
                rendered.append('\n');
            }
        }

        private void summary(int count, String word) {
            if (count > 0) {
                rendered.append(count).append(' ').append(word).append(count == 1 ? "\n" : "s\n");
            }
        }

        byte[] encode(int number) throws IOException {
            ByteArrayOutputStream buffer = new ByteArrayOutputStream(16384);
            DataOutputStream out = new DataOutputStream(buffer);
            out.writeInt(number);
            out.writeByte(status);
            write(out, cut(crash, MESSAGE_MAX));
            out.writeInt(diagnostics.size() + (refusal.isEmpty() ? 0 : 1));
            if (!refusal.isEmpty()) {
                describe(out, null, Diagnostic.NOPOS, Diagnostic.NOPOS, Diagnostic.Kind.ERROR, null, refusal);
                rendered.append("error: ").append(refusal).append('\n');
            }
            int warnings = 0;
            Iterator<String> messages = this.messages.iterator();
            for (Diagnostic<? extends JavaFileObject> diagnostic : diagnostics) {
                boolean error = diagnostic.getKind() == Diagnostic.Kind.ERROR;
                warnings += error || diagnostic.getKind() == Diagnostic.Kind.NOTE ? 0 : 1;
                describe(
                        out,
                        WERROR.equals(diagnostic.getCode()) ? null : diagnostic.getSource(),
                        diagnostic.getLineNumber(),
                        diagnostic.getColumnNumber(),
                        diagnostic.getKind(),
                        diagnostic.getCode(),
                        messages.next());
            }
            makeRoomForSummary();
            summary(errors, "error");
            summary(warnings, "warning");
            write(out, rendered.toString());
            write(out, findMissingImport());
            encodeOmissions(out);
            encodeClasses(out);
            boolean hasSearch = !roles.search().apis().isEmpty();
            if (omissions != null || hasSearch) {
                encodeTests(out);
            }
            if (hasSearch) {
                UseSearch.encode(out, status == SUCCEEDED ? scanner : null, remarks);
            }
            return buffer.toByteArray();
        }

        /** Returns the package of the JDK whose import may correct the first error; empty if there is none. */
        private String findMissingImport() {
            for (int at = 0; at < diagnostics.size(); at++) {
                if (diagnostics.get(at).getKind() == Diagnostic.Kind.ERROR) {
                    return JdkClasses.findPackage(messages.get(at));
                }
            }
            return "";
        }

        /** Those of the program, and then those that came beside it; of two with one name, the program's counts. */
        private void encodeClasses(DataOutputStream out) throws IOException {
            Map<String, byte[]> own = new LinkedHashMap<>();
            Map<String, byte[]> others = new LinkedHashMap<>();
            if (status == SUCCEEDED) {
                for (Output output : outputs) {
                    (output.beside ? others : own).put(output.name, output.content.toByteArray());
                }
                support.classes().forEach(others::putIfAbsent);
                others.keySet().removeAll(own.keySet());
            }
            for (Map<String, byte[]> classes : List.of(own, others)) {
                out.writeInt(classes.size());
                for (Map.Entry<String, byte[]> found : classes.entrySet()) {
                    write(out, found.getKey());
                    out.writeInt(found.getValue().length);
                    out.write(found.getValue());
                }
            }
        }

        /** For unit tests: the source of each class, the declared tests, and the ties of the program to them. */
        private void encodeTests(DataOutputStream out) throws IOException {
            List<Output> own = outputs.stream().filter(output -> !output.beside).toList();
            out.writeInt(own.size());
            for (Output output : own) {
                write(out, output.name);
                out.writeInt(output.source);
            }
            out.writeInt(declared.size());
            for (DeclaredTests.Test test : declared) {
                write(out, cut(test.testClass(), NAME_MAX));
                write(out, cut(test.method(), NAME_MAX));
                write(out, cut(String.join(" ", test.tags()), NAME_MAX));
            }
            out.writeInt(ties.size());
            for (Entanglements.Tie tie : ties) {
                write(out, tie.kind());
                write(out, cut(tie.file(), MESSAGE_MAX));
                out.writeInt((int) tie.line());
                write(out, cut(tie.name(), MESSAGE_MAX));
            }
        }

        private void encodeOmissions(DataOutputStream out) throws IOException {
            if (omissions == null) {
                out.writeInt(0);
                out.writeInt(0);
                return;
            }
            out.writeInt(omissions.all().size());
            for (Map.Entry<Omissions.Place, String> omission : omissions.all().entrySet()) {
                write(out, omission.getKey().type(), omission.getKey().method(), omission.getValue());
            }
            out.writeInt(omissions.replaced().size());
            for (String name : omissions.replaced()) {
                write(out, name);
            }
        }

        private static void describe(
                DataOutputStream out,
                JavaFileObject source,
                long line,
                long column,
                Diagnostic.Kind kind,
                String code,
                String message)
                throws IOException {
            write(out, source == null ? "" : cut(source.getName(), MESSAGE_MAX));
            out.writeInt((int) Math.max(0, line));
            out.writeInt((int) Math.max(0, column));
            write(out, kind.name().toLowerCase(Locale.ROOT));
            write(out, code == null ? "" : code);
            write(out, message);
        }

        OutputStream open(Output output) throws IOException {
            if (outputs.size() == CLASSES_MAX) {
                throw new IOException("a program has at most " + CLASSES_MAX + " classes, nested ones included");
            }
            outputs.add(output);
            return new OutputStream() {
                @Override
                public void write(int b) throws IOException {
                    grow(1);
                    output.content.write(b);
                }

                @Override
                public void write(byte[] b, int offset, int length) throws IOException {
                    grow(length);
                    output.content.write(b, offset, length);
                }

                private void grow(int by) throws IOException {
                    bytes += by;
                    if (bytes > CLASSES_BYTES_MAX) {
                        throw new IOException("the classes are larger than " + CLASSES_BYTES_MAX + " bytes");
                    }
                }
            };
        }
    }

    /** A class file in memory. */
    static final class Output extends SimpleJavaFileObject {
        final String name;
        private final ByteArrayOutputStream content = new ByteArrayOutputStream();
        private final boolean beside;
        private final Compilation owner;

        /** Number of its source; -1 if that did not come with the request. */
        private final int source;

        Output(String name, FileObject source, Compilation owner) {
            super(Source.uri(name + ".class"), Kind.CLASS);
            this.name = name;
            this.beside = source instanceof Support.Named;
            this.source = owner.sources.indexOf(source);
            this.owner = owner;
        }

        @Override
        public OutputStream openOutputStream() throws IOException {
            return owner.open(this);
        }

        @Override
        public InputStream openInputStream() {
            return new ByteArrayInputStream(content.toByteArray());
        }
    }

    /**
     * Adds what is beside the program to the visible files, and takes its classes.
     * There is one for all compilations of a kind, because a context that is used again remembers the first that it saw.
     */
    private static final class Memory extends VisibleFiles {
        private Compilation owner;

        Memory(JavaCompiler javac, List<String> libraries) throws IOException {
            super(javac, libraries);
        }

        @Override
        List<JavaFileObject> listSupport(String packageName, Set<JavaFileObject.Kind> kinds) {
            return owner.support.list(packageName, kinds);
        }

        @Override
        public String inferBinaryName(Location location, JavaFileObject file) {
            if (file instanceof Support.Named beside) {
                return beside.binaryName();
            }
            return file instanceof Output output ? output.name.replace('/', '.') : super.inferBinaryName(location, file);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String className, JavaFileObject.Kind kind, FileObject sibling) {
            return new Output(className.replace('.', '/'), sibling, owner);
        }
    }

    /** What javac prints outside the diagnostics: kept only as far as it is ever looked at. */
    private static final class BoundedWriter extends Writer {
        private final StringWriter kept = new StringWriter();

        @Override
        public void write(char[] text, int offset, int length) {
            int room = TEXT_MAX - kept.getBuffer().length();
            if (room > 0) {
                kept.write(text, offset, Math.min(room, length));
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}

        @Override
        public String toString() {
            return kept.toString();
        }
    }
}
