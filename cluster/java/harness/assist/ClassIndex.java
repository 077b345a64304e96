package javacluster.internal;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.Tree;
import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.module.ModuleReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.Modifier;

/** The public classes of Java SE and of the libraries, which a source may import. Immutable. */
final class ClassIndex {
    private static final int ACC_PUBLIC = 0x1;
    private static final int ACC_INTERFACE = 0x200;
    private static final int ACC_ANNOTATION = 0x2000;
    private static final int ACC_ENUM = 0x4000;

    /**
     * A class.
     *
     * @param owner its package, or the class that it is a member of
     * @param module its module in the JDK; empty for the classes of libraries and sources
     */
    record Entry(String owner, String name, ElementKind kind, String module, boolean isPublic) {
        String qualifiedName() {
            return owner.isEmpty() ? name : owner + "." + name;
        }

        int rank() {
            int place = JdkClasses.PREFERRED.indexOf(owner);
            return place >= 0 ? place : JdkClasses.PREFERRED.size() + (module.isEmpty() ? 1 : 0);
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private final Set<String> qualifiedNames = new HashSet<>();
    private final Set<String> packages = new HashSet<>();

    /** @param libraries each a library's name and the packages that it is recognised by, joined by commas */
    ClassIndex(List<String> libraries) throws IOException {
        for (ModuleReference module : ModuleFinder.ofSystem().findAll()) {
            if (module.descriptor().name().startsWith("java.")) {
                addModule(module);
            }
        }
        for (String library : libraries) {
            List<String> parts = List.of(library.split(","));
            for (String jar : Libraries.classPath(parts.subList(0, 1)).split(File.pathSeparator)) {
                addJar(jar, parts.subList(1, parts.size()));
            }
        }
        entries.sort(Comparator.comparingInt((Entry entry) -> -Usage.count(entry.owner(), entry.name()))
                .thenComparingInt(Entry::rank)
                .thenComparing(Entry::name)
                .thenComparing(Entry::owner));
    }

    /** All classes: the most used first, then those of the more common packages. */
    List<Entry> entries() {
        return Collections.unmodifiableList(entries);
    }

    Set<String> packages() {
        return Collections.unmodifiableSet(packages);
    }

    /** Lists the top-level classes of parsed sources. */
    static List<Entry> listDeclared(Iterable<? extends CompilationUnitTree> units) {
        List<Entry> declared = new ArrayList<>();
        for (CompilationUnitTree unit : units) {
            for (Tree tree : unit.getTypeDecls()) {
                if (tree instanceof ClassTree type) {
                    boolean isPublic = type.getModifiers().getFlags().contains(Modifier.PUBLIC);
                    ElementKind kind = ElementKind.valueOf(type.getKind().name());
                    declared.add(new Entry(Syntax.packageOf(unit), type.getSimpleName().toString(), kind, "", isPublic));
                }
            }
        }
        return declared;
    }

    private void addModule(ModuleReference module) throws IOException {
        Set<String> exported = new HashSet<>();
        for (ModuleDescriptor.Exports exports : module.descriptor().exports()) {
            if (!exports.isQualified()) {
                exported.add(exports.source());
            }
        }
        try (ModuleReader reader = module.open()) {
            for (String path : reader.list().toList()) {
                if (isCandidate(path) && exported.contains(packageOf(path))) {
                    ByteBuffer content = reader.read(path).orElseThrow();
                    add(path, readAccessFlags(content), module.descriptor().name());
                    reader.release(content);
                }
            }
        }
    }

    private void addJar(String path, List<String> roots) throws IOException {
        try (ZipFile jar = new ZipFile(path)) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                String name = entry.getName();
                if (isCandidate(name) && isApi(packageOf(name) + ".", roots)) {
                    add(name, readAccessFlags(ByteBuffer.wrap(jar.getInputStream(entry).readAllBytes())), "");
                }
            }
        }
    }

    private static boolean isApi(String packageName, List<String> roots) {
        return !packageName.contains(".internal.")
                && !packageName.contains(".shadow.")
                && roots.stream().anyMatch(root -> packageName.startsWith(root + "."));
    }

    /** Of the nested classes, only the one that is commonly imported counts. */
    private static boolean isCandidate(String path) {
        return path.endsWith(".class")
                && path.indexOf('-') < 0
                && (path.indexOf('$') < 0 || path.equals("java/util/Map$Entry.class"));
    }

    private static String packageOf(String path) {
        return path.substring(0, Math.max(path.lastIndexOf('/'), 0)).replace('/', '.');
    }

    private void add(String path, int flags, String module) {
        if ((flags & ACC_PUBLIC) == 0) {
            return;
        }
        String name = path.substring(0, path.lastIndexOf('.')).replace('/', '.').replace('$', '.');
        ElementKind kind = (flags & ACC_ANNOTATION) != 0
                ? ElementKind.ANNOTATION_TYPE
                : (flags & ACC_INTERFACE) != 0
                        ? ElementKind.INTERFACE
                        : (flags & ACC_ENUM) != 0 ? ElementKind.ENUM : ElementKind.CLASS;
        int dot = name.lastIndexOf('.');
        Entry entry = new Entry(name.substring(0, dot).intern(), name.substring(dot + 1), kind, module, true);
        if (qualifiedNames.add(name)) {
            entries.add(entry);
            packages.add(packageOf(path));
        }
    }

    /** Skips the constant pool (JVMS 4.4); returns no flags for a file that is not a class. */
    private static int readAccessFlags(ByteBuffer content) {
        try {
            int at = content.position() + 10;
            for (int left = content.getChar(at - 2) - 1; left > 0; left--) {
                int tag = content.get(at);
                left -= tag == 5 || tag == 6 ? 1 : 0;
                at += switch (tag) {
                    case 1 -> 3 + content.getChar(at + 1);
                    case 5, 6 -> 9;
                    case 7, 8, 16, 19, 20 -> 3;
                    case 15 -> 4;
                    default -> 5;
                };
            }
            return content.getChar(at);
        } catch (IndexOutOfBoundsException damaged) {
            return 0;
        }
    }
}
