package javacluster.internal;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;

/** Shows javac the JDK's own modules, the classes of libraries, and nothing else of the host's. */
abstract class VisibleFiles extends ForwardingJavaFileManager<StandardJavaFileManager> {
    private final boolean libraries;
    private final Listings listings = new Listings(fileManager);

    /** @param libraries names of libraries, in the order of the class path */
    VisibleFiles(JavaCompiler javac, List<String> libraries) throws IOException {
        super(javac.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8));
        this.libraries = !libraries.isEmpty();
        if (this.libraries) {
            List<File> jars = new ArrayList<>();
            for (String jar : Libraries.classPath(libraries).split(File.pathSeparator)) {
                jars.add(new File(jar));
            }
            fileManager.setLocation(StandardLocation.CLASS_PATH, jars);
        }
    }

    /** Lists the files that follow the libraries on the class path. */
    List<JavaFileObject> listSupport(String packageName, Set<JavaFileObject.Kind> kinds) {
        return List.of();
    }

    /** Whether {@link #listSupport} has files in the package. */
    boolean hasSupport(String packageName) {
        return !listSupport(packageName, EnumSet.allOf(JavaFileObject.Kind.class)).isEmpty();
    }

    /** Whether one of the libraries has classes in the package. */
    boolean hasClasses(String packageName) {
        try {
            return ofLibraries(packageName, EnumSet.of(JavaFileObject.Kind.CLASS), false).iterator().hasNext();
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Closes the jars; {@link #close} does not, because javac calls it. */
    void release() throws IOException {
        fileManager.close();
    }

    private boolean shown(Location location) {
        return location == StandardLocation.CLASS_PATH ? libraries : ofJdk(location);
    }

    private static boolean ofJdk(Location location) {
        return location == StandardLocation.SYSTEM_MODULES
                || location == StandardLocation.PLATFORM_CLASS_PATH
                || !(location instanceof StandardLocation);
    }

    /** Nothing of a library is run here: no annotation processor and no plug-in is found by this one. */
    @Override
    public ClassLoader getClassLoader(Location location) {
        return ClassLoader.getPlatformClassLoader();
    }

    @Override
    public Iterable<JavaFileObject> list(
            Location location, String packageName, Set<JavaFileObject.Kind> kinds, boolean recurse)
            throws IOException {
        if (location == StandardLocation.CLASS_PATH) {
            List<JavaFileObject> beside = listSupport(packageName, kinds);
            Iterable<JavaFileObject> classes = ofLibraries(packageName, kinds, recurse);
            if (beside.isEmpty()) {
                return classes;
            }
            List<JavaFileObject> all = new ArrayList<>();
            classes.forEach(all::add);
            all.addAll(beside);
            return all;
        }
        return shown(location) ? listings.list(location, packageName, kinds, recurse) : List.of();
    }

    /** The classes of libraries; sources that a jar has beside its classes stay there. */
    Iterable<JavaFileObject> ofLibraries(String packageName, Set<JavaFileObject.Kind> kinds, boolean recurse)
            throws IOException {
        if (!libraries) {
            return List.of();
        }
        Set<JavaFileObject.Kind> compiled = EnumSet.copyOf(kinds);
        compiled.remove(JavaFileObject.Kind.SOURCE);
        return listings.list(StandardLocation.CLASS_PATH, packageName, compiled, recurse);
    }

    @Override
    public String inferBinaryName(Location location, JavaFileObject file) {
        return listings.inferBinaryName(location, file);
    }

    /** The inherited method would write to the disk. */
    @Override
    public abstract JavaFileObject getJavaFileForOutput(
            Location location, String className, JavaFileObject.Kind kind, FileObject sibling);

    @Override
    public FileObject getFileForInput(Location location, String packageName, String relativeName) throws IOException {
        return ofJdk(location) ? super.getFileForInput(location, packageName, relativeName) : null;
    }

    @Override
    public JavaFileObject getJavaFileForInput(Location location, String className, JavaFileObject.Kind kind)
            throws IOException {
        return shown(location) ? super.getJavaFileForInput(location, className, kind) : null;
    }

    @Override
    public FileObject getFileForOutput(Location location, String packageName, String relativeName, FileObject sibling) {
        throw new UnsupportedOperationException("nothing but classes is written");
    }

    @Override
    public boolean hasLocation(Location location) {
        return location == StandardLocation.CLASS_OUTPUT || shown(location) && super.hasLocation(location);
    }

    @Override
    public boolean isSameFile(FileObject one, FileObject other) {
        return one == other || one.toUri().equals(other.toUri());
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
