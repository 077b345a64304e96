package javacluster.internal;

import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.util.TreeScanner;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeMaker;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.List;
import com.sun.tools.javac.util.Name;
import com.sun.tools.javac.util.Names;

/**
 * Makes the tests draw from a {@code new Random()} instead of a generator that they share with the submission.
 *
 * <p>A submission could otherwise draw from that generator until the next value is an input for which it is right.
 */
final class FreshRandoms extends TreeScanner<Void, Void> {
    private final Types types;
    private final TreeMaker make;
    private final Names names;
    private final Symtab symbols;

    FreshRandoms(Context context) {
        types = Types.instance(context);
        make = TreeMaker.instance(context);
        names = Names.instance(context);
        symbols = Symtab.instance(context);
    }

    @Override
    public Void visitMethodInvocation(MethodInvocationTree tree, Void none) {
        super.visitMethodInvocation(tree, none);
        JCTree.JCMethodInvocation call = (JCTree.JCMethodInvocation) tree;
        if (!(TreeInfo.symbol(call.meth) instanceof MethodSymbol used) || call.type == null || call.type.isErroneous()) {
            return null;
        }
        Symbol method = used.baseSymbol();
        String name = method.owner.flatName() + "." + method.name;
        make.at(call.pos);
        if (name.equals("java.util.Collections.shuffle") && call.args.size() == 1) {
            List<Type> parameters = method.type.getParameterTypes().append(findRandom().type);
            Symbol overload = find(method.owner, method.name, parameters);
            TreeInfo.setSymbol(call.meth, overload);
            call.meth.type = overload.type;
            call.args = call.args.append(create());
        } else if (isMathRandom(method)) {
            redirect(call, names.fromString("nextDouble"), List.nil());
        } else if (!method.isStatic() && call.meth instanceof JCTree.JCFieldAccess use && isThreadLocal(use.selected)) {
            redirect(call, method.name, method.type.getParameterTypes());
        }
        return null;
    }

    @Override
    public Void visitMemberReference(MemberReferenceTree tree, Void none) {
        super.visitMemberReference(tree, none);
        JCTree.JCMemberReference reference = (JCTree.JCMemberReference) tree;
        if (reference.sym instanceof MethodSymbol used && isMathRandom(used.baseSymbol())) {
            make.at(reference.pos);
            reference.expr = create();
            reference.name = names.fromString("nextDouble");
            reference.sym = find(findRandom(), reference.name, List.nil());
            reference.kind = JCTree.JCMemberReference.ReferenceKind.BOUND;
        }
        return null;
    }

    /** Seeds a {@code new SplittableRandom()}, whose default seed comes from a shared counter. */
    @Override
    public Void visitNewClass(NewClassTree tree, Void none) {
        super.visitNewClass(tree, none);
        JCTree.JCNewClass creation = (JCTree.JCNewClass) tree;
        if (creation.args.isEmpty() && creation.constructor instanceof MethodSymbol used
                && used.owner.flatName().contentEquals("java.util.SplittableRandom")) {
            make.at(creation.pos);
            Symbol nextLong = find(findRandom(), names.fromString("nextLong"), List.nil());
            creation.args = List.of(make.App(make.Select(create(), nextLong)));
            creation.constructor = find(used.owner, names.init, List.of(symbols.longType));
            creation.constructorType = creation.constructor.type;
        }
        return null;
    }

    private static boolean isMathRandom(Symbol method) {
        String name = method.owner.flatName() + "." + method.name;
        return name.equals("java.lang.Math.random") || name.equals("java.lang.StrictMath.random");
    }

    /** Whether this is a variable of that type, or {@code current()}: dropping either has no effect. */
    private static boolean isThreadLocal(JCTree receiver) {
        boolean isPure = receiver instanceof JCTree.JCMethodInvocation call
                ? TreeInfo.name(call.meth).contentEquals("current")
                : receiver instanceof JCTree.JCIdent;
        return isPure
                && receiver.type != null
                && receiver.type.tsym.flatName().contentEquals("java.util.concurrent.ThreadLocalRandom");
    }

    private void redirect(JCTree.JCMethodInvocation call, Name name, List<Type> parameters) {
        Symbol method = find(findRandom(), name, parameters);
        if (method != null) {  // before Java 17, Random has no methods with two bounds
            call.meth = make.Select(create(), method);
        }
    }

    private JCTree.JCExpression create() {
        return make.Create(find(findRandom(), names.init, List.nil()), List.nil());
    }

    private Symbol findRandom() {
        return symbols.enterClass(symbols.java_base, names.fromString("java.util.Random"));
    }

    private Symbol find(Symbol type, Name name, List<Type> parameters) {
        for (Type ancestor : types.closure(type.type)) {
            for (Symbol each : ancestor.tsym.members().getSymbolsByName(name)) {
                if (each instanceof MethodSymbol && types.isSameTypes(each.type.getParameterTypes(), parameters)) {
                    return each;
                }
            }
        }
        return null;
    }
}
