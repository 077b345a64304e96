package javacluster.tests;

import java.io.IOException;
import java.lang.StackWalker.Option;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;

/**
 * Reports the secret files that the program opens, and with protected tests refuses them ({@code OpenHook}).
 *
 * <p>The tests open a file only if the stack has one of their frames, and none of the program's. Hidden frames count: they
 * are the only trace of a method reference. A thread with neither runs whatever the program has given to the JDK.
 *
 * <p>Supplied code is secret too, because it may be a solution or a test. The JDK still loads its classes, and the
 * other entries of a jar remain resources.
 */
final class SecretFiles implements Function<Object, String> {
    /** Stands for each jar and class file in {@link #namesByInode}; no data file has an empty name. */
    private static final String CODE = "";

    private static final String CODE_REFUSAL = "only the tests may read the supplied jars and class files";

    private final StackWalker walker = StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));
    private final Map<Object, String> namesByInode = new ConcurrentHashMap<>();
    private final Set<String> opened = ConcurrentHashMap.newKeySet();
    private final Set<String> programClasses;
    private final Set<String> testClasses;
    private final boolean refuses;
    private volatile boolean guardsCode;

    /** The file that {@link #watch} is opening to learn its inode; null once the program may run. */
    private volatile String registering;

    SecretFiles(Collection<String> programClasses, Collection<String> testClasses, boolean refuses) {
        this.programClasses = new HashSet<>(programClasses);
        this.testClasses = new HashSet<>(testClasses);
        this.refuses = refuses;
    }

    /** Watches these data files and files with code, and their copies in a folder. No code of the program may have run. */
    void watch(Collection<String> names, Collection<String> code, String copies)
            throws IOException, ReflectiveOperationException {
        Class.forName("javacluster.internal.OpenHook").getMethod("install", Function.class).invoke(null, this);
        guardsCode = !code.isEmpty();
        registering = CODE;
        for (String name : code) {
            for (Path path : new Path[] {Path.of(name), Path.of(copies, name), Path.of(copies, Protection.SUBMITTED, name)}) {
                if (Files.exists(path)) {
                    Files.newInputStream(path).close();
                }
            }
        }
        for (String name : names) {
            registering = name;
            Files.newInputStream(Path.of(name)).close();
            Files.newInputStream(Path.of(copies, name)).close();
        }
        registering = null;
        if (namesByInode.isEmpty() || !isCalledByTests() || isCalledByLoader()) {  // this also initialises the checks
            throw new IllegalStateException("secret files and jars need a patch that this JDK lacks");
        }
    }

    @Override
    public String apply(Object file) {
        if (file instanceof ZipEntry) {
            String entry = ((ZipEntry) file).getName();
            boolean isCode = entry.endsWith(".class") || entry.endsWith(".java") || entry.endsWith(".jar");
            return guardsCode && isCode && !isCalledByTests() ? CODE_REFUSAL : null;
        }
        if (registering != null) {
            namesByInode.put(file, registering);
            return null;
        }
        String name = namesByInode.get(file);
        if (CODE.equals(name)) {
            return isCalledByLoader() || isCalledByTests() ? null : CODE_REFUSAL;
        }
        if (name == null || isCalledByTests()) {
            return null;
        }
        opened.add(name);
        return refuses ? name.concat(" (only the tests may open it: see `files` or `unit_tests.secret_files`)") : null;
    }

    /** Reports the files that the program has opened since the last report. */
    void report(Consumer<byte[]> tell) {
        for (String name : opened) {
            opened.remove(name);
            tell.accept(new Driver.Json("opened").text("file", name).bytes());
        }
    }

    /** Whether the JDK opens a class file or a jar for itself. It calls no code of the program meanwhile. */
    private boolean isCalledByLoader() {
        return walker.walk(all -> all.map(StackWalker.StackFrame::getClassName)
                .anyMatch(name -> name.startsWith("jdk.internal.loader.URLClassPath$") || name.equals("java.util.zip.ZipFile")));
    }

    private boolean isCalledByTests() {
        boolean hasTests = false;
        for (Class<?> type : walker.walk(all -> all.map(StackWalker.StackFrame::getDeclaringClass).collect(Collectors.toSet()))) {
            String name = type.getNestHost().getName();
            if (programClasses.contains(name)) {
                return false;
            }
            hasTests |= type == Driver.class || name.startsWith("org.junit.") || testClasses.contains(name.split("\\$")[0]);
        }
        return hasTests;
    }
}
