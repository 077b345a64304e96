package javacluster.internal;

import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Scope;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.VarSymbol;
import com.sun.tools.javac.code.Symtab;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.TypeTag;
import com.sun.tools.javac.jvm.ByteCodes;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCExpression;
import com.sun.tools.javac.tree.JCTree.JCStatement;
import com.sun.tools.javac.tree.JCTree.Tag;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeMaker;
import com.sun.tools.javac.tree.TreeTranslator;
import com.sun.tools.javac.util.Context;
import com.sun.tools.javac.util.List;
import com.sun.tools.javac.util.ListBuffer;
import com.sun.tools.javac.util.Names;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javacluster.loops.LoopWatch;

/**
 * Adds the checks to the loops of one method, whose trees javac has analysed. The result is this code:
 *
 * <pre>
 * int rounds = MARK;  // at the start of the method, for SlotNames
 * rounds = 0;
 * while (condition) {
 *     if (!LoopWatch.isOff &amp;&amp; (++rounds % STRIDE == 0 || --LoopWatch.roundsLeft &lt; 0)) {
 *         try {
 *             LoopWatch.check(rounds, plan, new Object[] {values});
 *         } catch (VirtualMachineError noRoom) {
 *             LoopWatch.isOff = true;
 *         }
 *     }
 *     ...
 *     rounds = 0;  // a restart, before each opaque statement
 *     ...
 * }
 * </pre>
 */
final class LoopRewriter extends TreeTranslator {
    private final TreeMaker make;
    private final Names names;
    private final Symtab symbols;
    private final JCTree.JCMethodDecl method;
    private final ClassSymbol watch;
    private final ListBuffer<JCStatement> declarations = new ListBuffer<>();
    private final Map<JCTree, JCStatement> checks = new HashMap<>();
    private final Map<JCTree, List<VarSymbol>> restarts = new HashMap<>();
    private final Set<Symbol> passed = new HashSet<>();

    LoopRewriter(Context context, LoopFinder.Method method) {
        make = TreeMaker.instance(context);
        names = Names.instance(context);
        symbols = Symtab.instance(context);
        this.method = method.tree();
        watch = declareWatch();
        method.loops().forEach(this::prepare);
    }

    void rewrite() {
        method.body = translate(method.body);
        method.body.stats = method.body.stats.prependList(declarations.toList());
    }

    /** Returns a symbol that is in no scope, so that the sources can't name the class. */
    private ClassSymbol declareWatch() {
        Symbol owner = new Symbol.PackageSymbol(names.fromString(LoopWatch.PACKAGE), symbols.rootPackage);
        ClassSymbol type = new ClassSymbol(Flags.PUBLIC | Flags.FINAL, names.fromString("LoopWatch"), owner);
        type.members_field = Scope.WriteableScope.create(type);
        ((Type.ClassType) type.type).supertype_field = symbols.objectType;
        ((Type.ClassType) type.type).interfaces_field = List.nil();
        return type;
    }

    private void prepare(LoopFinder.Loop loop) {
        VarSymbol rounds = declareLocal("rounds-" + declarations.size(), symbols.intType);
        make.at(findFirstCode());
        declarations.add(make.VarDef(rounds, make.Literal(SlotNames.MARK)));
        make.at(loop.tree().pos);
        checks.put(loop.tree(), createCheck(loop, rounds));
        passed.addAll(loop.values());
        restarts.merge(loop.entry(), List.of(rounds), List::appendList);
        loop.opaque().forEach(statement -> restarts.merge(statement, List.of(rounds), List::appendList));
    }

    /** Returns the position of the method's first instruction, whose line the trace of a stack overflow may show. */
    private int findFirstCode() {
        List<JCStatement> rest = method.body.stats;
        while (rest.head instanceof JCTree.JCVariableDecl variable && variable.init == null) {
            rest = rest.tail;
        }
        return TreeInfo.getStartPos(rest.head);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T extends JCTree> T translate(T tree) {
        List<JCStatement> before = takeRestarts(tree);
        T translated = super.translate(tree);
        return before.isEmpty() ? translated : (T) make.at(tree.pos).Block(0, before.append((JCStatement) translated));
    }

    /** A block around a declaration would end its scope, so in a list the restarts become statements of that list. */
    private List<JCStatement> translateList(List<JCStatement> statements) {
        ListBuffer<JCStatement> translated = new ListBuffer<>();
        for (JCStatement statement : statements) {
            translated.appendList(takeRestarts(statement)).append(translate(initialise(statement)));
        }
        return translated.toList();
    }

    private List<JCStatement> takeRestarts(JCTree tree) {
        List<VarSymbol> counters = restarts.remove(tree);
        return counters == null
                ? List.nil()
                : counters.map(rounds -> make.at(TreeInfo.getStartPos(tree)).Assignment(rounds, make.Literal(0)));
    }

    /** Gives a value to a variable that a check may read before the program assigns one. The program never reads it. */
    private JCStatement initialise(JCStatement statement) {
        if (statement instanceof JCTree.JCVariableDecl variable && variable.init == null && passed.contains(variable.sym)) {
            Type type = variable.sym.type;
            make.at(variable.pos);
            if (type.hasTag(TypeTag.BOOLEAN)) {
                variable.init = make.Literal(false);
            } else if (type.isPrimitive()) {
                variable.init = make.TypeCast(type, make.Literal(0));
            } else {
                variable.init = make.Literal(TypeTag.BOT, null).setType(symbols.botType);
            }
        }
        return statement;
    }

    @Override
    public void visitBlock(JCTree.JCBlock tree) {
        tree.stats = translateList(tree.stats);
        result = tree;
    }

    @Override
    public void visitCase(JCTree.JCCase tree) {
        tree.stats = translateList(tree.stats);
        result = tree;
    }

    @Override
    public void visitWhileLoop(JCTree.JCWhileLoop tree) {
        tree.body = translateBody(tree, tree.body);
        result = tree;
    }

    @Override
    public void visitDoLoop(JCTree.JCDoWhileLoop tree) {
        tree.body = translateBody(tree, tree.body);
        result = tree;
    }

    @Override
    public void visitForLoop(JCTree.JCForLoop tree) {
        tree.init.forEach(this::initialise);
        tree.body = translateBody(tree, tree.body);
        result = tree;
    }

    private JCStatement translateBody(JCStatement loop, JCStatement body) {
        JCStatement translated = translate(body);
        JCStatement check = checks.get(loop);
        return check == null ? translated : make.at(loop.pos).Block(0, List.of(check, translated));
    }

    private JCStatement createCheck(LoopFinder.Loop loop, VarSymbol rounds) {
        JCExpression counted = createStep(Tag.PREINC, ByteCodes.iadd, make.Ident(rounds));
        JCExpression stride = make.Literal(LoopWatch.STRIDE);
        JCExpression remainder = createBinary(Tag.MOD, ByteCodes.imod, counted, stride, symbols.intType);
        JCExpression isDue = createBinary(Tag.EQ, ByteCodes.if_icmpeq, remainder, make.Literal(0), symbols.booleanType);
        JCExpression left = createStep(Tag.PREDEC, ByteCodes.isub, selectField("roundsLeft", symbols.intType));
        JCExpression isSpent = createBinary(Tag.LT, ByteCodes.if_icmplt, left, make.Literal(0), symbols.booleanType);
        JCExpression either = createBinary(Tag.OR, ByteCodes.bool_or, isDue, isSpent, symbols.booleanType);

        Type error = symbols.enterClass(symbols.java_base, names.fromString("java.lang.VirtualMachineError")).type;
        JCExpression switchOff = make.Assign(selectField("isOff", symbols.booleanType), make.Literal(true));
        JCTree.JCCatch handler = make.Catch(
                make.VarDef(declareLocal("no-room", error), null), createBlock(switchOff.setType(symbols.booleanType)));
        JCStatement call = make.Try(createBlock(createCall(loop, rounds)), List.of(handler), null);
        return make.If(selectField("isOff", symbols.booleanType), make.Skip(), make.If(either, call, null));
    }

    private JCExpression createCall(LoopFinder.Loop loop, VarSymbol rounds) {
        Type array = new Type.ArrayType(symbols.objectType, symbols.arrayClass);
        List<JCExpression> values = List.from(loop.values()).map(
                variable -> variable.isStatic() ? make.Select(make.Ident(variable.owner), variable) : make.Ident(variable));
        Type signature = new Type.MethodType(
                List.of(symbols.intType, symbols.stringType, array), symbols.voidType, List.nil(), symbols.methodClass);
        Symbol check = new Symbol.MethodSymbol(Flags.PUBLIC | Flags.STATIC, names.fromString("check"), signature, watch);
        JCExpression created = make.NewArray(make.Type(symbols.objectType), List.nil(), values).setType(array);
        return make.App(make.Select(make.Ident(watch), check), List.of(make.Ident(rounds), make.Literal(loop.plan()), created));
    }

    private VarSymbol declareLocal(String name, Type type) {
        return new VarSymbol(Flags.SYNTHETIC, names.fromString(name), type, method.sym);
    }

    private JCExpression selectField(String name, Type type) {
        return make.Select(make.Ident(watch), new VarSymbol(Flags.PUBLIC | Flags.STATIC, names.fromString(name), type, watch));
    }

    private JCTree.JCBlock createBlock(JCExpression expression) {
        return make.Block(0, List.of(make.Exec(expression)));
    }

    private JCExpression createStep(Tag tag, int opcode, JCExpression variable) {
        JCTree.JCUnary tree = make.Unary(tag, variable);
        tree.operator = declareOperator(opcode, List.of(symbols.intType), symbols.intType);
        return tree.setType(symbols.intType);
    }

    private JCExpression createBinary(Tag tag, int opcode, JCExpression left, JCExpression right, Type type) {
        JCTree.JCBinary tree = make.Binary(tag, left, right);
        tree.operator = declareOperator(opcode, List.of(left.type, left.type), type);
        return tree.setType(type);
    }

    /** The class {@code Operators} resolves operators only for javac's own package. */
    private Symbol.OperatorSymbol declareOperator(int opcode, List<Type> operands, Type type) {
        Type signature = new Type.MethodType(operands, type, List.nil(), symbols.methodClass);
        return new Symbol.OperatorSymbol(names.empty, signature, opcode, symbols.noSymbol);
    }
}
