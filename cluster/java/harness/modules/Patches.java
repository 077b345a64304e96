import java.lang.reflect.Method;
import java.util.Map;
import java.util.Set;
import jdk.internal.org.objectweb.asm.AnnotationVisitor;
import jdk.internal.org.objectweb.asm.ClassVisitor;
import jdk.internal.org.objectweb.asm.FieldVisitor;
import jdk.internal.org.objectweb.asm.Label;
import jdk.internal.org.objectweb.asm.MethodVisitor;
import jdk.internal.org.objectweb.asm.Opcodes;
import jdk.internal.org.objectweb.asm.Type;

/**
 * Removes work without effect on any test from a class of JUnit.
 *
 * <p>Each patch replaces single instructions, so another version of JUnit either means the same with it, is left as it
 * is, or fails verification. In the last case, JVMs use the original jars.
 */
final class Patches extends ClassVisitor implements Opcodes {
    /** The name of {@link Shortcuts} in the jars. */
    static final String SHORTCUTS = "org/junit/linked/Shortcuts$$Lambda-";

    /** This class gets its {@code Logger} only for a message that may be shown, not in its constructor. */
    private static final String LOGGING = "org/junit/platform/commons/logging/LoggerFactory$DelegatingLogger";

    private static final String LOGGER = "java/util/logging/Logger";
    private static final String TEXT = "Ljava/lang/String;";
    private static final Set<String> DETAILS = Set.of("config", "debug", "trace");

    /** Annotations for compilers and documentation, which JUnit would parse in each search for another. */
    private static final Set<String> UNUSED =
            Set.of("Lorg/apiguardian/api/API;", "Ljava/lang/annotation/Documented;", "Ljava/lang/annotation/Target;");

    /** Classes that call {@link Shortcuts}, and the class of the JDK whose methods it replaces there. */
    private static final Map<String, String> REPLACED = Map.of(
            "org/junit/runners/model/TestClass", "java/lang/Class",
            "org/junit/runner/Result", "java/io/ObjectStreamClass",
            "org/junit/platform/launcher/TestIdentifier", "java/io/ObjectStreamClass",
            "org/junit/platform/engine/support/hierarchical/ExclusiveResource", "java/util/Comparator",
            "org/junit/platform/engine/support/hierarchical/LockManager", "java/util/Comparator",
            "org/junit/jupiter/engine/execution/ExtensionValuesStore", "java/util/Comparator",
            "org/junit/jupiter/engine/descriptor/ExtensionUtils", "java/util/Comparator");

    private final String host;

    Patches(String host, ClassVisitor next) {
        super(ASM8, next);
        this.host = host;
    }

    /** Whether the code of a class may change. */
    static boolean affects(String host) {
        return host.equals(LOGGING) || REPLACED.containsKey(host);
    }

    private boolean isLogger(String type) {
        return host.equals(LOGGING) && type.equals("L" + LOGGER + ";");
    }

    @Override
    public AnnotationVisitor visitAnnotation(String type, boolean isVisible) {
        return UNUSED.contains(type) ? null : super.visitAnnotation(type, isVisible);
    }

    @Override
    public FieldVisitor visitField(int access, String name, String type, String generic, Object value) {
        return super.visitField(access, name, isLogger(type) ? TEXT : type, generic, value);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String kind, String generic, String[] thrown) {
        return new MethodVisitor(api, super.visitMethod(access, name, kind, generic, thrown)) {
            @Override
            public void visitCode() {
                super.visitCode();
                if (host.equals(LOGGING) && DETAILS.contains(name)) {
                    Label original = new Label();
                    super.visitMethodInsn(INVOKESTATIC, SHORTCUTS, "mayLogDetails", "()Z", false);
                    super.visitJumpInsn(IFNE, original);
                    super.visitInsn(RETURN);
                    super.visitLabel(original);
                    super.visitFrame(F_SAME, 0, null, 0, null);
                }
            }

            @Override
            public void visitFieldInsn(int code, String owner, String field, String type) {
                super.visitFieldInsn(code, owner, field, isLogger(type) ? TEXT : type);
                if (isLogger(type) && code == GETFIELD) {
                    super.visitMethodInsn(INVOKESTATIC, LOGGER, "getLogger", "(" + TEXT + ")" + type, false);
                }
            }

            @Override
            public void visitMethodInsn(int code, String owner, String method, String type, boolean inInterface) {
                String shortcut = owner.equals(REPLACED.get(host)) ? findShortcut(method, type, code) : null;
                if (shortcut != null) {
                    super.visitMethodInsn(INVOKESTATIC, SHORTCUTS, method, shortcut, false);
                } else if (!(host.equals(LOGGING) && owner.equals(LOGGER) && method.equals("getLogger"))) {
                    super.visitMethodInsn(code, owner, method, type, inInterface);
                }
            }
        };
    }

    /** Returns the descriptor of the method that replaces a call, with the receiver as its first parameter; or null. */
    private static String findShortcut(String name, String type, int code) {
        int count = Type.getArgumentTypes(type).length + (code == INVOKESTATIC ? 0 : 1);
        String parameters = type.substring(1, type.indexOf(')') + 1);
        for (Method each : Shortcuts.class.getDeclaredMethods()) {
            String descriptor = Type.getMethodDescriptor(each);
            if (each.getName().equals(name) && each.getParameterCount() == count && descriptor.contains(parameters)) {
                return descriptor;
            }
        }
        return null;
    }
}
