import com.puppycrawl.tools.checkstyle.Checker;
import com.puppycrawl.tools.checkstyle.ModuleFactory;
import com.puppycrawl.tools.checkstyle.PackageNamesLoader;
import com.puppycrawl.tools.checkstyle.PackageObjectFactory;
import com.puppycrawl.tools.checkstyle.api.CheckstyleException;
import com.puppycrawl.tools.checkstyle.api.Configuration;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/**
 * Runs {@code StyleCheck} for one submission after the other. Its counterpart is {@code cluster/java/style}.
 *
 * <p>A request has the files of the working directory, and the names of those to check. The response is the report's
 * line. The process exits instead of responding if a new JVM might report something else. The arguments are the stack
 * size of a check, and then those of {@code StyleCheck}.
 */
public final class StyleServer {
    private static final int UNRELIABLE = 1;
    private static final int HAS_EXTENSION = 3;
    private static final Path DIRECTORY = Path.of("").toAbsolutePath();

    private StyleServer() {
    }

    public static void main(String[] args) throws Exception {
        long stackBytes = Long.parseLong(args[0]);
        String[] settings = Arrays.copyOfRange(args, 1, args.length);
        DataInputStream requests = new DataInputStream(System.in);
        PrintStream responses = System.out;
        // Nothing that Checkstyle prints about one submission may arrive with the response for another.
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        System.setErr(System.out);
        List<Path> ownFiles = listFiles();
        for (boolean isFirst = true; ; isFirst = false) {
            String names = receive(requests);
            StyleCheck check = new StyleCheck(settings);
            if (isFirst && hasExtension(check.loadConfiguration())) {
                System.exit(HAS_EXTENSION);
            }
            // A new thread for each submission, because Checkstyle keeps suppressions and trees in thread-locals.
            FutureTask<String> task = new FutureTask<>(() -> check.report(names));
            new Thread(null, task, "check", stackBytes).start();
            String report = task.get();
            if (!check.isReliable()) {
                System.exit(UNRELIABLE);
            }
            for (Path path : listFiles()) {
                if (!ownFiles.contains(path)) {
                    Files.delete(path);
                }
            }
            responses.println(report);
            responses.flush();
        }
    }

    /** Writes the files of the next request, and returns its lines of names. */
    private static String receive(DataInputStream in) throws IOException {
        for (int count = in.readInt(); count > 0; count--) {
            Path path = DIRECTORY.resolve(readText(in));
            Files.createDirectories(path.getParent());
            Files.write(path, readBytes(in));
        }
        return readText(in);
    }

    private static String readText(DataInputStream in) throws IOException {
        return new String(readBytes(in), StandardCharsets.UTF_8);
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return bytes;
    }

    /** Returns the working directory with all that it contains, each folder after its files. */
    private static List<Path> listFiles() throws IOException {
        try (Stream<Path> paths = Files.walk(DIRECTORY)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        }
    }

    /** Returns whether a module is not Checkstyle's own. It could keep a submission in a static field. */
    private static boolean hasExtension(Configuration configuration) throws CheckstyleException {
        ClassLoader loader = Checker.class.getClassLoader();
        return hasExtension(configuration, new PackageObjectFactory(PackageNamesLoader.getPackageNames(loader), loader));
    }

    private static boolean hasExtension(Configuration module, ModuleFactory factory) throws CheckstyleException {
        for (Configuration child : module.getChildren()) {
            if (!isBuiltIn(factory.createModule(child.getName()).getClass()) || hasExtension(child, factory)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isBuiltIn(Class<?> type) {
        return type.getName().startsWith(Checker.class.getPackageName() + ".")
            && Checker.class.getProtectionDomain().getCodeSource().equals(type.getProtectionDomain().getCodeSource());
    }
}
