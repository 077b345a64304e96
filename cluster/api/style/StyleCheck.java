import com.puppycrawl.tools.checkstyle.Checker;
import com.puppycrawl.tools.checkstyle.ConfigurationLoader;
import com.puppycrawl.tools.checkstyle.PropertiesExpander;
import com.puppycrawl.tools.checkstyle.api.AuditEvent;
import com.puppycrawl.tools.checkstyle.api.AuditListener;
import com.puppycrawl.tools.checkstyle.api.Configuration;
import com.puppycrawl.tools.checkstyle.filters.SuppressionsLoader;
import com.sun.source.util.JavacTask;
import java.io.File;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Runs Checkstyle on the files of project.zip that standard input lists, and prints one line of JSON.
 *
 * <p>Checkstyle's command line stops at the first file that it cannot parse, and its output has no limit. The
 * arguments are the configuration, the suppressions, the encoding, the lowest severity that counts, a pattern of
 * ignored checks, the number of findings to list, and then the names and values of properties.
 */
public final class StyleCheck implements AuditListener {
    private static final List<String> SEVERITIES = List.of("ignore", "info", "warning", "error");
    private static final String ROOT = "javacluster.root";
    private static final int MESSAGE_MAX = 300;

    private final String[] args;
    private final Pattern ignored;
    private final Map<File, Integer> positions = new HashMap<>();
    private final Map<Integer, String> failures = new TreeMap<>();
    private final List<String> violations = new ArrayList<>();
    private final List<String> notices = new ArrayList<>();
    private final Map<String, File> byEventName = new HashMap<>();
    private int violationCount;
    private int noticeCount;
    private File current;
    private boolean isReliable = true;

    StyleCheck(String[] args) {
        this.args = args;
        ignored = Pattern.compile(args[4]);
    }

    public static void main(String[] args) throws IOException {
        unpack();
        String names = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
        System.out.println("\n" + new StyleCheck(args).report(names));
    }

    /** Checks the files that the lines name, and returns the report. Each object does this once. */
    String report(String names) {
        List<File> files = names.lines().map(name -> new File(name).getAbsoluteFile()).toList();
        try {
            return check(files);
        } catch (Exception | LinkageError error) {
            isReliable = false;
            return "{\"error\":" + quote(describe(error)) + "}";
        }
    }

    /** Returns false if the report may depend on the state of the JVM, such as its free stack or memory. */
    boolean isReliable() {
        return isReliable;
    }

    private static void unpack() throws IOException {
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(Path.of("project.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path path = Path.of(entry.getName()).toAbsolutePath();
                Files.createDirectories(path.getParent());
                Files.copy(zip, path, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private String check(List<File> files) throws Exception {
        files.forEach(file -> positions.put(file, positions.size()));
        process(files);
        if (!failures.isEmpty()) {
            // Checks that span files need a run without interruptions.
            violations.clear();
            notices.clear();
            violationCount = 0;
            noticeCount = 0;
            process(files.stream().filter(file -> !failures.containsKey(positions.get(file))).toList());
        }
        List<String> failed = new ArrayList<>();
        for (Map.Entry<Integer, String> failure : failures.entrySet()) {
            long line = findSyntaxError(files.get(failure.getKey()));
            String message = failed.size() < Integer.parseInt(args[5]) ? failure.getValue() : "";
            failed.add("{\"file\":" + failure.getKey() + ",\"line\":" + line + ",\"message\":" + quote(message) + "}");
        }
        violations.addAll(notices);
        return "{\"violations\":" + violationCount + ",\"notices\":" + noticeCount
            + ",\"events\":" + violations + ",\"failures\":" + failed + "}";
    }

    /** Checks the files, and continues after each one that fails. */
    private void process(List<File> files) throws Exception {
        Checker checker = configure();
        List<File> remaining = files;
        while (!remaining.isEmpty()) {
            current = null;
            try {
                checker.process(remaining);
                return;
            } catch (Exception | Error error) {
                if (!remaining.contains(current) || error.getCause() instanceof LinkageError) {
                    throw new IllegalStateException(error);
                }
                recordFailure(current, error);
                remaining = remaining.subList(remaining.indexOf(current) + 1, remaining.size());
            }
        }
    }

    private void recordFailure(File file, Throwable error) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            isReliable &= !(cause instanceof Error);
        }
        failures.put(positions.get(file), describe(error));
    }

    Configuration loadConfiguration() throws Exception {
        String root = new File("").getAbsolutePath();
        Properties properties = new Properties();
        properties.setProperty(ROOT, root);
        for (int at = 6; at < args.length; at += 2) {
            properties.setProperty(args[at], args[at + 1].replace("${" + ROOT + "}", root));
        }
        return ConfigurationLoader.loadConfiguration(args[0], new PropertiesExpander(properties));
    }

    private Checker configure() throws Exception {
        Checker checker = new Checker();
        checker.setModuleClassLoader(Checker.class.getClassLoader());
        checker.setCharset(args[2]);
        if (!args[1].isEmpty()) {
            checker.addFilter(SuppressionsLoader.loadSuppressions(args[1]));
        }
        checker.configure(loadConfiguration());
        checker.addListener(this);
        return checker;
    }

    /** Returns the line of the first error of javac's parser, or 0. Nothing is compiled. */
    private long findSyntaxError(File file) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        List<String> options = List.of("-proc:none", "--enable-preview", "-source", "" + Runtime.version().feature());
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(found, null, Charset.forName(args[2]))) {
            ((JavacTask) compiler.getTask(null, manager, found, options, null, manager.getJavaFileObjects(file))).parse();
        } catch (IllegalStateException | StackOverflowError error) {
            isReliable = false;
            return 1;
        }
        return found.getDiagnostics().stream()
            .filter(each -> each.getKind() == Diagnostic.Kind.ERROR)
            .mapToLong(each -> Math.max(1, each.getLineNumber()))
            .findFirst()
            .orElse(0);
    }

    /** Returns the file of an event, whose name is relative if the configuration has a base directory. */
    private File findFile(AuditEvent event) {
        return byEventName.computeIfAbsent(event.getFileName(), name -> positions.keySet().stream()
            .filter(file -> file.toPath().endsWith(name.replaceFirst("^(\\.\\./)+", "")))
            .min((first, second) -> first.getPath().length() - second.getPath().length())
            .orElse(current));
    }

    @Override
    public void fileStarted(AuditEvent event) {
        current = findFile(event);
    }

    @Override
    public void addError(AuditEvent event) {
        String source = event.getSourceName();
        String check = source.substring(source.lastIndexOf('.') + 1).replaceFirst("Check$", "");
        String severity = event.getSeverityLevel().getName();
        int file = positions.get(findFile(event));
        if (check.equals("Checker") || check.equals("TreeWalker")) {
            // Some releases and settings report an exception as a violation.
            failures.put(file, event.getMessage().lines().findFirst().orElse(""));
            return;
        }
        if (severity.equals("ignore") || ignored.matcher(source).matches()) {
            return;
        }
        boolean counts = SEVERITIES.indexOf(severity) >= SEVERITIES.indexOf(args[3]);
        if ((counts ? ++violationCount : ++noticeCount) <= Integer.parseInt(args[5])) {
            (counts ? violations : notices).add("{\"file\":" + file + ",\"line\":" + event.getLine()
                + ",\"column\":" + event.getColumn() + ",\"severity\":" + quote(severity) + ",\"check\":" + quote(check)
                + ",\"message\":" + quote(event.getMessage()) + ",\"counts\":" + counts + "}");
        }
    }

    @Override
    public void addException(AuditEvent event, Throwable error) {
        recordFailure(findFile(event), error);
    }

    @Override
    public void auditStarted(AuditEvent event) {
    }

    @Override
    public void auditFinished(AuditEvent event) {
    }

    @Override
    public void fileFinished(AuditEvent event) {
    }

    /** Returns the innermost message, after that of the module which it is about. */
    private static String describe(Throwable error) {
        String module = "";
        String message = error.toString();
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            String text = cause.getMessage();
            if (text != null && text.startsWith("cannot initialize module")) {
                module = text.split(" - ")[0] + ": ";
            } else if (text != null || cause instanceof Error) {
                message = cause instanceof Error ? cause.toString() : text;
            }
            if (message.startsWith("Unable to instantiate")) {
                return module + "this version lacks it, or its jar is missing";
            }
        }
        return module + message.replace(new File("").getAbsolutePath() + "/", "").replaceFirst("\\.$", "");
    }

    /** Returns a JSON string with a single line of limited length. */
    private static String quote(String text) {
        StringBuilder result = new StringBuilder("\"");
        text.codePoints().limit(MESSAGE_MAX).forEach(point -> {
            if (point == '"' || point == '\\') {
                result.append('\\');
            }
            boolean isPrintable = !Character.isISOControl(point) && Character.getType(point) != Character.SURROGATE;
            result.appendCodePoint(isPrintable ? point : ' ');
        });
        return result.append('"').toString();
    }
}
