package javacluster.tests;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Protects the tests' files from a submission that passed the analysis ({@code integrity.py}).
 *
 * <p>Such a submission can't change permissions, so a read-only file or directory holds. The folders of data files stay
 * writable, and {@link FixedFiles} keeps the files in place. If one is replaced nevertheless, as on a JDK without the patch,
 * its inode's status time changes, which no process can set back.
 */
final class Protection {
    /** Below the class directory; the launcher puts it last on the class path, so that it hides nothing. */
    static final String SUBMITTED = ".submitted";

    /** Two ticks of the coarsest clock from which Linux takes file times. */
    private static final long TICKS_MS = 20;

    private final Map<Path, Map<String, Object>> states = new LinkedHashMap<>();

    /** Null unless the tests are protected. The JVM clears all soft references before it runs out of heap. */
    private SoftReference<Object> heapCanary;

    /** {@code Guard.listUses} and {@code GuardedEquals.takePlace}; null unless the node has added guards. */
    private Method guardedUses, deniedEquality;

    /** Whether the tests are protected. */
    boolean isSealed;

    /** Whether a sealed class names a timeout or a class for threads, without which JUnit starts no timer. */
    boolean namesTimers;

    /** Null unless the tests have secret files, or are protected and have jars or class files. */
    SecretFiles secrets;

    /**
     * Removes the tests' class files, copies the data files to the class path, and makes all that read-only.
     *
     * @param classes binary names of the tests' classes, which are loaded
     * @param files paths of the tests' data files in the working directory
     * @param listed those of their folders to which no file may be added
     */
    void seal(Path directory, Collection<String> classes, Collection<String> files, Collection<String> listed) {
        isSealed = true;
        try {
            for (String constant : InternedConstants.keepAll(directory.toFile())) {
                namesTimers |= constant.contains("imeout") || constant.startsWith("java/util/concurrent/");
            }
            for (String name : classes) {
                Files.delete(directory.resolve(name.replace('.', '/').concat(".class")));
            }
            Set<Path> guarded = new HashSet<>();
            for (String name : files) {
                for (Path path = Path.of(name).normalize(); path != null; path = path.getParent()) {
                    guarded.add(path);
                }
            }
            copy(Path.of(""), guarded, directory, directory.resolve(SUBMITTED));
            lockAll(directory.toFile());
            if (!guarded.isEmpty() && FixedFiles.install(guarded)) {
                for (Path path : List.copyOf(guarded)) {
                    if (Files.isDirectory(path) && !listed.contains(path.toString())) {
                        guarded.remove(path);
                    }
                }
            }
            for (Path path : guarded) {
                lock(path.toFile());
            }
            for (Path path : guarded) {
                states.put(path, readState(path));
            }
            awaitTick();
            watchHeap();
        } catch (IOException failure) {
            throw new UncheckedIOException("can't protect the tests' files", failure);
        }
    }

    /** Starts {@code harness/guard/Guard.java}, if the node has added it. */
    void guard(Path directory, Collection<String> classes) throws ReflectiveOperationException {
        if (Files.exists(directory.resolve("javacluster/stubs/Guard.class"))) {
            Class<?> guard = Class.forName("javacluster.stubs.Guard", true, ClassLoader.getSystemClassLoader());
            Consumer<Object> receiver = value -> secrets.receive(value);  // called only if there are secret files
            guard.getMethod("start", Collection.class, Consumer.class).invoke(null, classes, receiver);
            guardedUses = guard.getMethod("listUses");
            deniedEquality = guard.getClassLoader().loadClass("javacluster.stubs.GuardedEquals").getMethod("takePlace");
        }
    }

    /**
     * Returns the failure for the uses of guarded members, or null. Their effects may last, so each later test fails too.
     * A false claim of equality counts only in a test that has passed: elsewhere it is an ordinary mistake.
     */
    Error findGuardedUses(boolean hasPassed) {
        try {
            String place = deniedEquality == null ? null : (String) deniedEquality.invoke(null);
            String uses = guardedUses == null ? "" : (String) guardedUses.invoke(null);
            String start = "not allowed: the submission has called or changed what belongs to the tests: ";
            if (uses.isEmpty() && hasPassed && place != null) {
                start = "not allowed: a result passes as equal, although the expected value denies it: ";
                uses = "java.lang.Object.equals (".concat(place).concat(")");
            }
            return uses.isEmpty() ? null : new AssertionError(start.concat(uses));
        } catch (ReflectiveOperationException failure) {
            return new AssertionError("the tests' static fields can't be checked", failure);
        }
    }

    /** Makes a full heap a violation: it silently ends other threads, such as the timer of {@code @Timeout}. */
    private void watchHeap() {
        heapCanary = new SoftReference<>(new Object());
    }

    /** Returns the failure for a full heap or a changed data file of the tests, or null. */
    Error findViolation() {
        if (heapCanary != null && heapCanary.get() == null) {
            watchHeap();
            return new OutOfMemoryError("the heap was full, which fails a protected test even if the error is caught");
        }
        for (Map.Entry<Path, Map<String, Object>> state : states.entrySet()) {
            if (!state.getValue().equals(readState(state.getKey()))) {
                return new AssertionError(
                        String.valueOf(state.getKey()).concat(" belongs to the tests, and must not be changed"));
            }
        }
        return null;
    }

    private static void copy(Path folder, Set<Path> guarded, Path ofTests, Path ofSubmission) throws IOException {
        for (String name : folder.toAbsolutePath().toFile().list()) {
            Path path = folder.resolve(name);
            if (isMountPoint(path, folder)) {
                continue;
            }
            if (Files.isDirectory(path)) {
                copy(path, guarded, ofTests, ofSubmission);
            } else {
                Path target = (guarded.contains(path) ? ofTests : ofSubmission).resolve(path);
                Files.createDirectories(target.getParent());
                Files.copy(path, target);
            }
        }
    }

    /** The working directory is {@code /tmp}, so it also shows a JDK that the host has below that path. */
    private static boolean isMountPoint(Path path, Path folder) throws IOException {
        Object device = Files.getAttribute(folder.toAbsolutePath(), "unix:dev");
        return !device.equals(Files.getAttribute(path, "unix:dev"));
    }

    private static void lockAll(File file) throws IOException {
        if (file.isDirectory()) {
            for (File inside : file.listFiles()) {
                lockAll(inside);
            }
        }
        lock(file);
    }

    private static void lock(File file) throws IOException {
        if (!file.setReadOnly()) {
            throw new IOException("can't make read-only: ".concat(file.getPath()));
        }
    }

    private static Map<String, Object> readState(Path path) {
        try {
            return Files.readAttributes(path, "unix:ino,ctime", LinkOption.NOFOLLOW_LINKS);
        } catch (IOException removed) {
            return Map.of();
        }
    }

    /** Waits until a change would get a later status time than the recorded ones. */
    private void awaitTick() throws IOException {
        long latest = 0;
        for (Map<String, Object> state : states.values()) {
            if (!(state.get("ctime") instanceof FileTime time)) {
                throw new IOException("no status time");
            }
            latest = Math.max(latest, time.toMillis());
        }
        try {
            Thread.sleep(Math.max(0, Math.min(TICKS_MS, latest + TICKS_MS - System.currentTimeMillis())));
        } catch (InterruptedException early) {
            throw new IOException(early);
        }
    }
}
