package javacluster.internal;

import java.io.File;
import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Reports the files that a run uses, as {@code FileHook} sees them. The other end is {@code file_log.py}.
 *
 * <p>A use counts only while a class of the class path is running, so the harness's own work is left out.
 */
final class FileLog implements Function<Stream<StackFrame>, String> {
    // The kinds, as in cluster/wire/file_uses.py.
    static final String READ = "read";
    static final String EXAMINED = "examined";
    static final String WRITTEN = "written";
    static final String READ_ONLY = "read_only";
    private static final String MISSING = "missing";
    private static final String UNLISTED = "unlisted";

    private static final int RECORD = 'F';
    private static final String SEPARATOR = "\0";
    private static final String NO_PLACE = SEPARATOR + "0";

    /** With these, a report fits one record, and the set of reports takes little of the program's heap. */
    private static final int NAME_MAX = 300, REPORTS_MAX = 5000;

    private static volatile FileLog current;

    private final StackWalker walker = StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));
    private final Path working = Path.of("").toAbsolutePath();
    private final Path[] copies;
    private final Set<String> programClasses;
    private final Set<String> reported = new HashSet<>();

    /** Whether the log itself is looking at a file. */
    private boolean isBusy;

    private boolean isHooked;

    private FileLog(Collection<String> programClasses, String classes) {
        this.programClasses = new HashSet<>(programClasses);
        copies = new Path[] {Path.of(classes, UnitTests.SUBMITTED), Path.of(classes)};
    }

    /** Takes the binary names of the program's classes, and the class directory, which may have copies of data files. */
    static void start(Collection<String> programClasses, String classes) {
        FileLog log = new FileLog(programClasses, classes);
        current = log;
        new File(".").exists();
        if (!log.isHooked) {
            stop();
        }
    }

    static boolean isOn() {
        return current != null;
    }

    /** Takes an operation that is about to begin. */
    static void note(Object path, String intent) {
        FileLog log = current;
        if (log != null) {
            log.noteOnce(path.toString(), intent);
        }
    }

    private static void stop() {
        current = null;
        tell(String.join(SEPARATOR, UNLISTED, ".", NO_PLACE));
    }

    private static void tell(String report) {
        byte[] bytes = report.getBytes(StandardCharsets.UTF_8);
        Launcher.tellOutput(RECORD, bytes, 0, bytes.length);
    }

    private synchronized void noteOnce(String path, String intent) {
        isHooked = true;
        if (!isBusy && !path.endsWith(".class")) {
            isBusy = true;
            try {
                report(Path.of(path), intent);
            } catch (InvalidPathException noFile) {
                // the operation itself fails too
            } finally {
                isBusy = false;
            }
        }
    }

    private void report(Path path, String intent) {
        String name = findName(path);
        if (name == null || name.length() > NAME_MAX) {
            return;
        }
        String use = String.join(SEPARATOR, classify(working.resolve(name).toFile(), intent), name);
        String place = walker.walk(this);
        // The program's use is reported once, whatever its line.
        if (place != null && reported.add(place.equals(NO_PLACE) ? use.concat(place) : use)) {
            tell(String.join(SEPARATOR, use, place));
            if (reported.size() >= REPORTS_MAX) {
                stop();
            }
        }
    }

    /** Returns the path relative to the working directory; null for an absolute one that lies elsewhere. */
    private String findName(Path path) {
        Path whole = working.resolve(path).normalize();
        if (whole.equals(working)) {
            return ".";
        }
        if (whole.startsWith(working)) {
            return working.relativize(whole).toString();
        }
        for (Path folder : copies) {
            if (whole.startsWith(folder)) {
                return whole.equals(folder) ? null : folder.relativize(whole).toString();
            }
        }
        return path.isAbsolute() ? null : path.normalize().toString();
    }

    private static String classify(File file, String intent) {
        if (!intent.equals(WRITTEN)) {
            return file.exists() ? intent : MISSING;
        }
        File changed = file.exists() ? file : file.getParentFile();
        if (changed == null || !changed.exists()) {
            return MISSING;
        }
        if (changed == file && file.isDirectory()) {  // `createDirectories` tries to create each folder again
            return EXAMINED;
        }
        return changed.canWrite() ? WRITTEN : READ_ONLY;
    }

    /** Returns file and line of the program's topmost frame; null if not even a test or a library is running. */
    @Override
    public String apply(Stream<StackFrame> frames) {
        String place = null;
        for (Iterator<StackFrame> all = frames.iterator(); all.hasNext(); ) {
            StackFrame frame = all.next();
            Class<?> type = frame.getDeclaringClass();
            if (type.getClassLoader() == ClassLoader.getSystemClassLoader()) {
                place = NO_PLACE;
                String host = type.getNestHost().getName();
                if (programClasses.contains(host)) {
                    String file = frame.getFileName();  // null for a method reference
                    file = file == null ? host.substring(host.lastIndexOf('.') + 1).concat(".java") : file;
                    file = file.substring(0, Math.min(file.length(), NAME_MAX));
                    return String.join(SEPARATOR, file, Integer.toString(Math.max(frame.getLineNumber(), 0)));
                }
            }
        }
        return place;
    }
}
