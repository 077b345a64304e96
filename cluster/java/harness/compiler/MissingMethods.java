package javacluster.internal;

import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.JCDiagnostic;
import java.util.LinkedHashMap;
import java.util.Map;

/** Finds the methods that a class should have, according to what it extends and implements, and has not. */
final class MissingMethods {
    private static final String ERROR = "compiler.err.does.not.override.abstract";
    static final String BAD_OVERRIDE = "compiler.err.override.";

    private MissingMethods() {}

    /** A method: its name, and what is wrong, in javac's words. */
    record Missing(String name, String message) {}

    /** The methods by their declarations without bodies; also the one that a method fails to override. */
    static Map<String, Missing> of(JCDiagnostic error, Context context) {
        Map<String, Missing> heads = new LinkedHashMap<>();
        if (error.getCode().equals(ERROR) && error.getArgs()[0] instanceof ClassSymbol type) {
            Types types = Types.instance(context);
            for (Type above : types.closure(type.type)) {
                for (Symbol member : above.tsym.members().getSymbols()) {
                    if (member instanceof MethodSymbol method && isAbstract(method) && !isThere(method, type, types)) {
                        String said = type + " is not abstract and does not override abstract method "
                                + method.asMemberOf(type.type, types) + " in " + method.owner;
                        heads.putIfAbsent(head(method, type, types), new Missing(method.name.toString(), said));
                    }
                }
            }
        }
        if (error.getCode().startsWith(BAD_OVERRIDE)
                && error.getArgs()[0] instanceof JCDiagnostic which
                && which.getArgs().length > 2
                && which.getArgs()[0] instanceof MethodSymbol method
                && which.getArgs()[2] instanceof MethodSymbol overridden
                && method.owner instanceof ClassSymbol type) {
            heads.put(head(overridden, type, Types.instance(context)), new Missing(method.name.toString(), ""));
        }
        return heads;
    }

    private static boolean isAbstract(MethodSymbol method) {
        return (method.flags() & (Flags.ABSTRACT | Flags.DEFAULT)) == Flags.ABSTRACT;
    }

    /** Whether the class, one above it, or an interface's default has the method. */
    private static boolean isThere(MethodSymbol method, ClassSymbol type, Types types) {
        MethodSymbol found = method.implementation(type, types, true);
        if (found != null && !isAbstract(found)) {
            return true;
        }
        for (MethodSymbol other : types.interfaceCandidates(type.type, method)) {
            if (!isAbstract(other) && other.overrides(method, type, types, true)) {
                return true;
            }
        }
        return false;
    }

    /** Without type parameters: a method with erased types overrides one with any. */
    private static String head(MethodSymbol method, ClassSymbol type, Types types) {
        Type erased = types.erasure(types.memberType(type.type, method));
        StringBuilder head = new StringBuilder("public ").append(erased.getReturnType());
        head.append(' ').append(method.name).append('(');
        int number = 0;
        for (Type parameter : erased.getParameterTypes()) {
            head.append(number == 0 ? "" : ",").append(parameter).append(" p").append(number++);
        }
        return head.append(')').toString();
    }
}
