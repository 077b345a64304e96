import java.io.BufferedOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import jdk.internal.org.objectweb.asm.ClassReader;
import jdk.internal.org.objectweb.asm.ClassVisitor;
import jdk.internal.org.objectweb.asm.ClassWriter;
import jdk.internal.org.objectweb.asm.Handle;
import jdk.internal.org.objectweb.asm.MethodVisitor;
import jdk.internal.org.objectweb.asm.Opcodes;
import jdk.internal.org.objectweb.asm.Type;
import jdk.internal.org.objectweb.asm.commons.ClassRemapper;
import jdk.internal.org.objectweb.asm.commons.SimpleRemapper;

/**
 * Copies JUnit's jars, with an ordinary class in place of each lambda that the JVM would link at run time.
 *
 * <p>The new classes are nestmates of the class with the lambda, so no member changes its name or access. Signed jars,
 * serializable lambdas and whatever {@link LambdaClass} does not support stay as they are. The copies also have the
 * {@link Patches}, and the proxy class that the JVM would generate for each annotation ({@code LinkedProxies}).
 */
final class Lambdas {
    private static final String PACKAGE = "org/junit/";
    /** No Java source can name a class with this infix. {@code LinkedFrames} recognises it. */
    private static final String INFIX = "$$Lambda-";

    private static final int PUBLIC_ANNOTATION = Opcodes.ACC_PUBLIC | Opcodes.ACC_ANNOTATION;
    private static final String ENDING = ".class";

    /** The JDK's annotations that remain on JUnit's own. */
    private static final List<String> META_ANNOTATIONS =
            List.of("java/lang/annotation/Retention", "java/lang/annotation/Inherited", "java/lang/annotation/Repeatable");

    private Lambdas() {}

    /** The arguments are the directory for the copies, and the jars. Fails if a changed class does not verify. */
    public static void main(String[] argv) throws IOException, ReflectiveOperationException {
        List<Path> jars = List.of(argv).subList(1, argv.length).stream().map(Path::of).toList();
        List<Path> copies = jars.stream()
                .map(jar -> Path.of(argv[0]).resolve(jar.getParent().getFileName()).resolve(jar.getFileName()))
                .toList();
        List<String> changed = new ArrayList<>();
        try (URLClassLoader originals = open(jars)) {
            for (int i = 0; i < jars.size(); i++) {
                copy(jars.get(i), copies.get(i), originals, changed);
            }
        }
        try (URLClassLoader linked = open(copies)) {
            for (String name : changed) {
                try {
                    Class.forName(name.replace('/', '.'), false, linked).getDeclaredConstructors();  // verifies it
                } catch (NoClassDefFoundError optional) {
                    // the original needs the missing library too, such as Kotlin's
                }
            }
        }
    }

    private static URLClassLoader open(List<Path> jars) throws IOException {
        URL[] urls = new URL[jars.size()];
        for (int i = 0; i < urls.length; i++) {
            urls[i] = jars.get(i).toUri().toURL();
        }
        return new URLClassLoader(urls, ClassLoader.getPlatformClassLoader());
    }

    private static void copy(Path jar, Path copy, ClassLoader originals, List<String> changed)
            throws IOException, ReflectiveOperationException {
        Files.createDirectories(copy.getParent());
        try (ZipFile in = new ZipFile(jar.toFile())) {
            List<String> names = Collections.list(in.entries()).stream().map(ZipEntry::getName).toList();
            if (names.stream().noneMatch(name -> name.startsWith(PACKAGE)) || names.stream().anyMatch(Lambdas::isSignature)) {
                Files.copy(jar, copy);
                return;
            }
            // Each jar has the shared classes, as a JVM may see only some of the copies.
            Map<String, byte[]> classes = link(readShortcuts(), originals);
            for (String name : META_ANNOTATIONS) {
                addProxy(name, originals, classes);
            }
            try (ZipOutputStream out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(copy)))) {
                for (String name : names) {
                    byte[] content = in.getInputStream(in.getEntry(name)).readAllBytes();
                    if (!name.startsWith(PACKAGE) || !name.endsWith(ENDING)) {
                        store(out, name, content);
                        continue;
                    }
                    ClassReader reader = new ClassReader(content);
                    ClassWriter patched = new ClassWriter(0);
                    reader.accept(new Patches(reader.getClassName(), patched), 0);
                    Map<String, byte[]> linked = link(patched.toByteArray(), originals);
                    if (linked.size() > 1 || Patches.affects(reader.getClassName())) {
                        changed.addAll(linked.keySet());
                    }
                    if ((reader.getAccess() & PUBLIC_ANNOTATION) == PUBLIC_ANNOTATION) {
                        addProxy(reader.getClassName(), originals, classes);
                    }
                    classes.putAll(linked);
                }
                for (Map.Entry<String, byte[]> each : classes.entrySet()) {
                    store(out, each.getKey() + ENDING, each.getValue());
                }
            }
        }
    }

    private static byte[] readShortcuts() throws IOException {
        ClassWriter renamed = new ClassWriter(0);
        new ClassReader("Shortcuts").accept(new ClassRemapper(renamed, new SimpleRemapper("Shortcuts", Patches.SHORTCUTS)), 0);
        return renamed.toByteArray();
    }

    private static void addProxy(String annotation, ClassLoader loader, Map<String, byte[]> classes)
            throws ReflectiveOperationException {
        String name = "org/junit/linked/Proxy-" + annotation.replace('/', '-');
        Method generate = Class.forName("java.lang.reflect.ProxyGenerator")
                .getDeclaredMethod("generateProxyClass", ClassLoader.class, String.class, List.class, int.class);
        generate.setAccessible(true);
        try {
            Class<?> type = Class.forName(annotation.replace('/', '.'), false, loader);
            type.getMethods();  // loads the types of its elements
            int access = Opcodes.ACC_PUBLIC | Opcodes.ACC_FINAL;
            classes.put(name, (byte[]) generate.invoke(null, loader, name.replace('/', '.'), List.of(type), access));
        } catch (NoClassDefFoundError optional) {
            // the JVM can't use this annotation either
        }
    }

    private static boolean isSignature(String name) {
        return name.startsWith("META-INF/") && name.toUpperCase(Locale.ROOT).endsWith(".SF");
    }

    /** Entries are not compressed, so that no JVM has to inflate them. */
    private static void store(ZipOutputStream out, String name, byte[] content) throws IOException {
        CRC32 checksum = new CRC32();
        checksum.update(content);
        ZipEntry entry = new ZipEntry(name);
        entry.setMethod(ZipEntry.STORED);
        entry.setSize(content.length);
        entry.setCrc(checksum.getValue());
        out.putNextEntry(entry);
        out.write(content);
    }

    /** Returns the class, rewritten if it has lambdas to link, and the classes of these, by name. */
    private static Map<String, byte[]> link(byte[] content, ClassLoader originals) {
        ClassReader reader = new ClassReader(content);
        ClassWriter writer = new ClassWriter(0);
        String host = reader.getClassName();
        Map<String, byte[]> classes = new LinkedHashMap<>();
        reader.accept(new ClassVisitor(Opcodes.ASM8, writer) {
            private boolean isNestHost = true;

            @Override
            public void visit(int version, int access, String name, String generic, String parent, String[] interfaces) {
                // Nestmates need the class file format of Java 11.
                super.visit(Math.max(version, Opcodes.V11), access, name, generic, parent, interfaces);
            }

            @Override
            public void visitNestHost(String other) {
                isNestHost = false;
            }

            @Override
            public MethodVisitor visitMethod(int access, String name, String kind, String generic, String[] thrown) {
                return !isNestHost ? null : new MethodVisitor(api, super.visitMethod(access, name, kind, generic, thrown)) {
                    @Override
                    public void visitInvokeDynamicInsn(String method, String factory, Handle bootstrap, Object... arguments) {
                        if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
                                && bootstrap.getName().equals("metafactory")) {
                            LambdaClass lambda = new LambdaClass(
                                    host, host + INFIX + classes.size(), Type.getMethodType(factory), method,
                                    (Type) arguments[0], (Handle) arguments[1], (Type) arguments[2]);
                            if (lambda.isSupported(originals)) {
                                classes.put(lambda.name(), lambda.generate());
                                writer.visitNestMember(lambda.name());
                                super.visitMethodInsn(Opcodes.INVOKESTATIC, lambda.name(), LambdaClass.FACTORY, factory, false);
                                return;
                            }
                        }
                        super.visitInvokeDynamicInsn(method, factory, bootstrap, arguments);
                    }
                };
            }
        }, 0);
        classes.put(host, classes.isEmpty() ? content : writer.toByteArray());
        return classes;
    }
}
