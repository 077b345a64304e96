package javacluster.internal;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;

/**
 * Files beside a program: the compiler looks into one when the program mentions a class of it, and only then.
 *
 * <p>Classes are read as data: none is loaded here, and nothing that a jar says of itself has an effect.
 */
final class Support {
    /** Of a program that has no such files. */
    static final Support NONE = new Support();

    private static final String SOURCE = ".java";
    private static final String CLASS = ".class";
    private static final String JAR = ".jar";

    /** By package, and there in the order in which the compiler prefers them. */
    private final Map<String, List<Named>> packages = new LinkedHashMap<>();

    private final Map<String, byte[]> classes = new LinkedHashMap<>();

    /** Jars on disk, in class path order; they follow all other files. */
    private final List<DiskJar> jars = new ArrayList<>();

    private final List<Source> sources = new ArrayList<>();
    private final Map<String, Integer> indexes = new HashMap<>();

    private Support() {}

    private record DiskJar(String name, JarIndex index) {}

    /** A class, in a file that the compiler may read. */
    interface Named extends JavaFileObject {
        /** With the package, as in {@code java.util.Map$Entry}. */
        String binaryName();
    }

    /**
     * Reads what follows a request's sources.
     *
     * @throws Damaged if one of the files can't be used
     */
    static Support read(DataInputStream in) throws IOException, Damaged {
        Support support = new Support();
        for (int count = in.readInt(); count > 0; count--) {
            String name = Fields.text(in);
            String text = Fields.text(in);
            for (String declared : FileName.classes(text)) {
                if (support.indexes.putIfAbsent(text, support.sources.size()) == null) {
                    support.sources.add(new Source(name, text, false));
                }
                support.add(new SourceFile(declared, name, text));
            }
        }
        for (int count = in.readInt(); count > 0; count--) {
            support.add(Fields.text(in), Fields.bytes(in));
        }
        for (int count = in.readInt(); count > 0; count--) {
            String name = Fields.text(in);
            String key = Fields.text(in);
            JarIndex index = JarIndex.load(name, key, Fields.text(in));
            support.jars.add(new DiskJar(name, index));
            for (String packageName : index.packages.keySet()) {
                support.packages.putIfAbsent(packageName, List.of());
            }
        }
        return support.packages.isEmpty() ? NONE : support;
    }

    private void add(String name, byte[] bytes) throws Damaged {
        if (name.endsWith(JAR)) {
            for (Jar.Entry entry : Jar.entries(name, ByteBuffer.wrap(bytes))) {
                if (entry.isClass()) {
                    add(classIn(name, entry));
                }
            }
            return;
        }
        String internal = ClassName.of(name, bytes);
        if (classes.putIfAbsent(internal, bytes) == null) {
            add(new ClassFile(internal, name, () -> bytes));
        }
    }

    private static ClassFile classIn(String jar, Jar.Entry entry) {
        String internal = entry.name().substring(0, entry.name().length() - CLASS.length());
        return new ClassFile(internal, jar + "(" + entry.name() + ")", entry);
    }

    private void add(Named file) {
        String name = file.binaryName();
        String packageName = name.substring(0, Math.max(name.lastIndexOf('.'), 0));
        packages.computeIfAbsent(packageName, none -> new ArrayList<>()).add(file);
    }

    /** The classes of a package, sources first. */
    List<JavaFileObject> list(String packageName, Set<JavaFileObject.Kind> kinds) {
        List<JavaFileObject> found = new ArrayList<>();
        for (JavaFileObject file : packages.getOrDefault(packageName, List.of())) {
            if (kinds.contains(file.getKind())) {
                found.add(file);
            }
        }
        if (kinds.contains(JavaFileObject.Kind.CLASS)) {
            for (DiskJar jar : jars) {
                for (Jar.Entry entry : jar.index.packages.getOrDefault(packageName, List.of())) {
                    found.add(classIn(jar.name, entry));
                }
            }
        }
        return found;
    }

    /** Whether there is a class with this binary name. */
    boolean hasClass(String binaryName) {
        String packageName = binaryName.substring(0, Math.max(binaryName.lastIndexOf('.'), 0));
        if (!packages.containsKey(packageName)) {
            return false;
        }
        return list(packageName, EnumSet.allOf(JavaFileObject.Kind.class)).stream()
                .anyMatch(file -> ((Named) file).binaryName().equals(binaryName));
    }

    /** Each source with a class, once. */
    List<Source> sources() {
        return sources;
    }

    /** The position in {@link #sources} of the source with this text. */
    int indexOf(String text) {
        return indexes.get(text);
    }

    /** Whether a package or one of its subpackages has classes. */
    boolean hasPackage(String name) {
        return packages.keySet().stream().anyMatch(each -> (each + ".").startsWith(name + "."));
    }

    /** Whether any class comes without its source. */
    boolean hasBinaries() {
        return !jars.isEmpty() || packages.values().stream().flatMap(List::stream).anyMatch(file -> !(file instanceof Source));
    }

    /** Those that came as class files of their own, by internal name. */
    Map<String, byte[]> classes() {
        return classes;
    }

    /** Thrown where a file can't be used; the message says which, and why. */
    static final class Damaged extends Exception {
        private static final long serialVersionUID = 1;

        Damaged(String file, String why) {
            super(file + ": " + why, null, false, false);
        }
    }

    /** One class of a source; the source is there once more for each other one. */
    private static final class SourceFile extends Source implements Named {
        private final String binaryName;

        SourceFile(String binaryName, String name, String text) {
            super(name, text, false);
            this.binaryName = binaryName;
        }

        @Override
        public String binaryName() {
            return binaryName;
        }
    }

    /** Gives a class file's bytes when they are needed. */
    interface Bytes {
        byte[] get() throws IOException;
    }

    private static final class ClassFile extends SimpleJavaFileObject implements Named {
        private final String internalName;
        private final String name;
        private final Bytes bytes;

        /** @param name for messages. */
        ClassFile(String internalName, String name, Bytes bytes) {
            super(Source.uri(internalName + CLASS), JavaFileObject.Kind.CLASS);
            this.internalName = internalName;
            this.name = name;
            this.bytes = bytes;
        }

        @Override
        public String binaryName() {
            return internalName.replace('/', '.');
        }

        @Override
        public String getName() {
            return name;
        }

        @Override
        public InputStream openInputStream() throws IOException {
            return new ByteArrayInputStream(bytes.get());
        }
    }
}
