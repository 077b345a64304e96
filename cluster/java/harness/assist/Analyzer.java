package javacluster.internal;

import com.sun.source.util.JavacTask;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.tools.DiagnosticListener;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.ToolProvider;

/**
 * Answers an editor's queries for diagnostics and completions; it never runs any of the sources.
 *
 * <p>A request is the index of the cursor's source (negative for diagnostics), the cursor's offset, and a request as
 * for {@link Compiler}. The response is four bytes of length and JSON ({@code cluster.wire.queries.QueryResult}).
 *
 * <p>Each query starts from a state of javac that has nothing of any other ({@link Warm}).
 */
public final class Analyzer {
    private static final long STACK_BYTES = 4L << 20;
    private static final int BROKEN = 4;

    /** Combinations of options and kind of query for which a context is prepared; each takes about 10 MB. */
    private static final int CONFIGURATIONS_MAX = 6;

    /** Completion needs types despite syntax errors, and the names of parameters. */
    private static final List<String> COMPLETION_FLAGS = List.of("-XDshould-stop.ifError=ATTR", "-parameters");

    private final JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    private final ClassIndex index;

    /** The most recently used one is last. */
    private final Map<Key, Configuration> configurations = new LinkedHashMap<>(8, 0.75f, true);

    private record Key(Options options, boolean completes) {}

    private Analyzer(ClassIndex index) {
        this.index = index;
    }

    /** @param libraries see {@link ClassIndex#ClassIndex} */
    public static void main(String[] libraries) {
        new Thread(null, () -> serve(List.of(libraries)), "analyzer", STACK_BYTES).start();
    }

    private static void serve(List<String> libraries) {
        var in = new DataInputStream(new BufferedInputStream(new FileInputStream(FileDescriptor.in)));
        var out = new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
        try {
            Libraries.prepare();
            Analyzer analyzer = new Analyzer(new ClassIndex(libraries));
            analyzer.warmUp();
            out.writeInt(0); // ready
            out.flush();
            while (true) {
                int file = in.readInt();
                int offset = in.readInt();
                byte[] response = analyzer.respond(file, offset, in.readNBytes(in.readInt()));
                out.writeInt(response.length);
                out.write(response);
                out.flush();
                analyzer.configurations.values().forEach(each -> each.warm.rollBack());
            }
        } catch (EOFException end) {
            return;
        } catch (Throwable broken) {
            broken.printStackTrace();
            Runtime.getRuntime().halt(BROKEN);
        }
    }

    /** Loads the classes of both kinds of query, so that this does not count towards the first one's time limit. */
    private void warmUp() throws IOException {
        List<Source> sources = new ArrayList<>(List.of(new Source("", Primer.PROGRAM)));
        diagnose(configure(new Key(Options.USUAL, false)), sources);
        complete(configure(new Key(Options.USUAL, true)), sources, 0, Primer.PROGRAM.indexOf("trim"));
    }

    private byte[] respond(int file, int offset, byte[] request) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(request));
        in.readInt(); // the compiler's request number
        Options options = Options.read(in);
        Roles.read(in);
        List<Source> sources = new ArrayList<>();
        for (int count = in.readInt(); count > 0; count--) {
            sources.add(new Source(Fields.text(in), Fields.text(in)));
        }
        Configuration configuration = configure(new Key(options, file >= 0));
        Map<String, Object> result;
        try {
            result = file < 0 ? diagnose(configuration, sources) : complete(configuration, sources, file, offset);
        } catch (Warm.Refused refused) {
            configurations.remove(configuration.key).files.release();
            result = file < 0 ? DiagnosticReport.refuse(refused.getMessage()) : Map.of();
        } catch (RuntimeException | AssertionError | StackOverflowError | OutOfMemoryError crash) {
            result = Map.of("crashed", true);
        }
        return Json.encode(result).getBytes(StandardCharsets.UTF_8);
    }

    private Map<String, Object> diagnose(Configuration configuration, List<Source> sources) {
        DiagnosticReport report = new DiagnosticReport(index);
        JavacTask task = configuration.createTask(sources, report);
        Map<String, Object> result = new LinkedHashMap<>(report.compile(task));
        result.put("classes", configuration.files.take());
        return result;
    }

    private Map<String, Object> complete(Configuration configuration, List<Source> sources, int file, int offset)
            throws IOException {
        Cursor cursor = new Cursor(sources.get(file), offset);
        if (cursor.isInNumber()) {
            return Map.of("prefix", cursor.prefix);
        }
        Source marked = cursor.mark(javac, configuration.files, configuration.key.options);
        sources.set(file, marked);
        JavacTask task = configuration.createTask(sources, diagnostic -> {});
        return new Completer(task, index, cursor.prefix).complete(marked);
    }

    private Configuration configure(Key key) throws IOException {
        Configuration found = configurations.get(key);
        if (found == null) {
            if (configurations.size() == CONFIGURATIONS_MAX) {
                configurations.remove(configurations.keySet().iterator().next()).files.release();
            }
            found = new Configuration(key);
            configurations.put(key, found);
        }
        return found;
    }

    /** The files and the context of queries with the same key. */
    private final class Configuration {
        private final Key key;
        private final CapturedClasses files;
        private final Warm warm;

        Configuration(Key key) throws IOException {
            this.key = key;
            files = new CapturedClasses(javac, key.options.libraries());
            List<String> flags = key.options.flags(javac);
            if (key.completes) {
                flags.addAll(COMPLETION_FLAGS);
            }
            warm = new Warm(javac, files, flags);
        }

        /** @throws Warm.Refused if javac does not take the flags */
        JavacTask createTask(List<Source> sources, DiagnosticListener<JavaFileObject> listener) {
            files.take(); // those of the primer, or of a query that crashed
            return warm.createTask(Writer.nullWriter(), listener, sources);
        }
    }
}
