import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import jdk.internal.org.objectweb.asm.ClassReader;
import jdk.internal.org.objectweb.asm.ClassVisitor;
import jdk.internal.org.objectweb.asm.ClassWriter;
import jdk.internal.org.objectweb.asm.MethodVisitor;
import jdk.internal.org.objectweb.asm.Opcodes;

/** Patches classes of JDK 17 to 21, so that they call ours (decisions 13 and 18). */
final class Linkage {
    private static final String PACKAGE = "java/lang/invoke/";
    private static final String FILTER = "([Ljava/lang/StackTraceElement;)[Ljava/lang/StackTraceElement;";

    private Linkage() {}

    /** The arguments are those of {@link Image}, which gets the patched classes together with the others. */
    public static void main(String[] argv) throws IOException {
        Path own = Path.of(argv[1]);
        if (Files.exists(own.resolve(PACKAGE + "Concat.class"))) {  // only JDK 17 has the methods that it relies on
            redirect(own, PACKAGE + "StringConcatFactory", "generateMHInlineCopy", PACKAGE + "Concat", "link");
            redirect(own, PACKAGE + "InnerClassLambdaMetafactory", "constant", PACKAGE + "Instances", "constant");
        }
        String proxies = "javacluster/internal/LinkedProxies";
        redirect(own, "sun/reflect/annotation/AnnotationParser$1", "newProxyInstance", proxies, "newProxyInstance");
        redirect(own, "java/lang/Throwable", "StackTraceElement.of", "java/lang/LinkedFrames", "remove");
        Image.main(argv);
    }

    /**
     * Makes a class call another one's method instead, which may call the method that was called before. In place of a
     * method that returns a stack trace, ours gets that result.
     */
    private static void redirect(Path own, String type, String called, String owner, String instead)
            throws IOException {
        ClassReader old = new ClassReader(type);
        ClassWriter patched = new ClassWriter(old, 0);
        old.accept(new ClassVisitor(Opcodes.ASM8, patched) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String kind, String generic, String[] thrown) {
                int open = name.equals(called) ? access & ~Opcodes.ACC_PRIVATE : access;
                return new MethodVisitor(Opcodes.ASM8, super.visitMethod(open, name, kind, generic, thrown)) {
                    @Override
                    public void visitMethodInsn(int code, String of, String method, String type, boolean inInterface) {
                        boolean ours = code == Opcodes.INVOKESTATIC && (of + "." + method).endsWith(called);
                        if (ours && of.equals("java/lang/StackTraceElement")) {
                            super.visitMethodInsn(code, of, method, type, inInterface);
                            type = FILTER;
                        }
                        super.visitMethodInsn(code, ours ? owner : of, ours ? instead : method, type, inInterface);
                    }
                };
            }
        }, 0);
        Files.createDirectories(own.resolve(type).getParent());
        Files.write(own.resolve(type + ".class"), patched.toByteArray());
    }
}
