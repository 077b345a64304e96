package javacluster.internal;

import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Kinds.Kind;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;

/**
 * A possible meaning of a name, in a form that outlives javac's context.
 *
 * <p>A method has no parameter types here: those that the submission declares are unknown without it.
 *
 * @param home its package. Qualified names alone are ambiguous, as a class can be named like a package
 * @param owner qualified name of its class or package; empty for a local variable
 * @param arity a method's number of parameters, or {@link #ANY_ARITY}; otherwise 0
 */
record Declaration(Kind kind, String home, String owner, String name, int arity) {
    private static final int ANY_ARITY = -1;

    static Declaration of(Symbol symbol) {
        String owner = symbol.owner instanceof Symbol.TypeSymbol type ? type.getQualifiedName().toString() : "";
        int arity = 0;
        if (symbol instanceof MethodSymbol method) {
            arity = (method.flags() & Flags.VARARGS) != 0 ? ANY_ARITY : method.type.getParameterTypes().size();
        }
        Symbol above = symbol.owner;
        while (above != null && above.kind != Kind.PCK) {  // an array's members have no package
            above = above.owner;
        }
        String home = above == null ? "" : above.getQualifiedName().toString();
        return new Declaration(symbol.kind, home, owner, symbol.name.toString(), arity);
    }

    /**
     * Whether a use of the other declaration could also mean this one.
     *
     * @param isQualifier a dot follows the use, so variables, classes and packages obscure each other (JLS 6.4.2)
     */
    boolean competesWith(Declaration other, boolean isQualifier) {
        if (kind == Kind.MTH || other.kind == Kind.MTH) {
            return kind == other.kind && (arity == other.arity || arity == ANY_ARITY || other.arity == ANY_ARITY);
        }
        return kind == other.kind || isQualifier;
    }

    boolean hasOwnerOf(Declaration other) {
        return home.equals(other.home) && owner.equals(other.owner);
    }

    String qualifiedName() {
        return owner.isEmpty() ? name : owner + "." + name;
    }
}
