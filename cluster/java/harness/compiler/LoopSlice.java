package javacluster.internal;

import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;
import com.sun.tools.javac.code.Symbol.VarSymbol;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.TypeTag;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.JCTree.JCExpression;
import com.sun.tools.javac.tree.JCTree.JCStatement;
import com.sun.tools.javac.tree.JCTree.Tag;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeScanner;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javacluster.internal.LoopState.Sink;
import javax.lang.model.element.ElementKind;

/**
 * Records the data flow of one loop in a {@link LoopState}. {@code docs/internals/endless-loops.md} has the reasoning.
 *
 * <p>In {@code while (i < n) { sum += a[i]; }}, the variables {@code i}, {@code n} and {@code a} decide the course of
 * the loop, and {@code sum} does not. Only the syntax that this class lists is understood. Any other syntax, including
 * that of future JDKs, makes its statement opaque.
 */
final class LoopSlice {
    private static final Set<String> BOXES = Set.of(
            "java.lang.Boolean", "java.lang.Byte", "java.lang.Character", "java.lang.Double", "java.lang.Float",
            "java.lang.Integer", "java.lang.Long", "java.lang.Short");

    /** The conversions of {@code printf} that throw for some values of a type: characters and times. */
    private static final Pattern CHECKED_CONVERSION = Pattern.compile("%[^a-zA-Z%]*+[cCtT]");

    private static final int CALL_DEPTH_MAX = 4;

    /** Expressions of one loop, with those of the methods that it calls. This keeps the compiler's time linear. */
    private static final int EXPRESSIONS_MAX = 2000;

    /** The contents of all objects of one kind are one place, because any two of them may be the same object. */
    private enum Contents { BUILDERS, COLLECTIONS }

    private record Elements(TypeTag primitive) {}

    /** A variable that each round or call assigns before it reads it. Its old value decides nothing. */
    private record Fresh(VarSymbol variable) {}

    /** Leaves a statement that is not understood. */
    private static final class Opaque extends RuntimeException {
        private static final long serialVersionUID = 1;

        Opaque() {
            super(null, null, false, false);
        }
    }

    private final LoopState state = new LoopState();
    private final LoopFacts facts;
    private final Symbol owner;
    private final Set<Symbol> readable;
    private final Deque<Symbol> calls = new ArrayDeque<>();

    /** The local variables that the loop's body declares. */
    private final Set<Symbol> inner = new HashSet<>();

    /** The variables that have been read so far, and that the check can name. */
    private final Set<VarSymbol> named = new LinkedHashSet<>();

    /** The statement in the loop's own text that runs the code which is being read. */
    private JCStatement current;

    private int expressions;
    private int openTries;
    private boolean isThisOfLoop = true;
    private boolean hasContinue;

    /**
     * @param owner the class with the loop
     * @param readable the local variables that have a value wherever they are in scope
     */
    LoopSlice(LoopFacts facts, Symbol owner, Set<Symbol> readable) {
        this.facts = facts;
        this.owner = owner;
        this.readable = readable;
    }

    /** Returns the state of a loop; null if no check could ever prove that it is endless. */
    LoopState analyse(JCStatement loop, JCExpression condition, JCStatement body, List<? extends JCStatement> steps) {
        new TreeScanner() {
            @Override
            public void visitVarDef(JCTree.JCVariableDecl tree) {
                inner.add(tree.sym);
                super.visitVarDef(tree);
            }
        }.scan(body);
        current = loop;
        try {
            decide(condition);
        } catch (Opaque unknown) {
            return null;
        }
        List<VarSymbol> inCondition = List.copyOf(named);
        read(body);
        steps.forEach(this::read);
        state.resolve();
        // The exits of `while (true)` are in its body.
        (inCondition.isEmpty() ? named : inCondition).stream().filter(state::isDeciding).forEach(state.shown::add);

        // A restart can't be inserted into the loop's head. In the body, one in each round would make the check useless.
        List<JCStatement> always = new ArrayList<>(steps);
        always.add(loop);
        if (!hasContinue) {
            always.addAll(body instanceof JCTree.JCBlock block ? block.stats : List.of(body));
        }
        return always.stream().anyMatch(each -> state.opaque.contains(each) || isCounting(each)) ? null : state;
    }

    /** Whether a statement such as {@code i++} is the only change of a deciding number, which therefore never repeats. */
    private boolean isCounting(JCStatement statement) {
        JCExpression expression = statement instanceof JCTree.JCExpressionStatement exec ? exec.expr : null;
        JCExpression counter = null;
        if (expression instanceof JCTree.JCUnary step) {
            counter = step.arg;
        } else if (expression instanceof JCTree.JCAssignOp step && (step.hasTag(Tag.PLUS_ASG) || step.hasTag(Tag.MINUS_ASG))) {
            counter = step.rhs.type.constValue() instanceof Number size && size.intValue() != 0 ? step.lhs : null;
        }
        Symbol variable = counter == null ? null : TreeInfo.symbol(counter);
        return state.compared.contains(variable)
                && state.countWriters(variable) == 1
                && (variable.type.hasTag(TypeTag.INT) || variable.type.hasTag(TypeTag.LONG));
    }

    // Statements

    /** Reads a statement. In a called method, an opaque statement makes the calling statement opaque. */
    private void read(JCStatement tree) {
        if (tree == null) {
            return;
        }
        if (!calls.isEmpty()) {
            understand(tree);
            return;
        }
        JCStatement enclosing = current;
        current = tree;
        try {
            understand(tree);
        } catch (Opaque unknown) {
            state.opaque.add(tree);
        }
        current = enclosing;
    }

    private void understand(JCStatement tree) {
        if (tree instanceof JCTree.JCBlock block) {
            block.stats.forEach(this::read);
        } else if (tree instanceof JCTree.JCExpressionStatement statement) {
            flow(statement.expr, Sink.NOWHERE);
        } else if (tree instanceof JCTree.JCVariableDecl variable) {
            store(variable.init, new Fresh(variable.sym), variable.sym.type);
        } else if (tree instanceof JCTree.JCIf branch) {
            decide(branch.cond);
            read(branch.thenpart);
            read(branch.elsepart);
        } else if (tree instanceof JCTree.JCSwitch choice && !choice.patternSwitch) {
            if (choice.selector.type.tsym.isEnum()) {
                initialise(choice.selector.type.tsym);
            }
            decide(choice.selector);
            choice.cases.forEach(each -> each.stats.forEach(this::read));
        } else if (tree instanceof JCTree.JCLabeledStatement labelled) {
            understand(labelled.body);
        } else if (tree instanceof JCTree.JCTry attempt) {
            understandTry(attempt);
        } else if (tree instanceof JCTree.JCReturn exit) {
            boolean leavesLoop = calls.isEmpty() && openTries == 0;
            decide(leavesLoop ? null : exit.expr);
        } else if (tree instanceof JCTree.JCContinue) {
            hasContinue = true;
        } else if (tree instanceof JCTree.JCThrow) {
            require(openTries == 0);  // then it leaves the loop, so no repeating round runs it
        } else if (!(tree instanceof JCTree.JCSkip || tree instanceof JCTree.JCBreak)) {
            understandLoop(tree);
        }
    }

    private void understandLoop(JCStatement tree) {
        if (tree instanceof JCTree.JCWhileLoop loop) {
            decide(loop.cond);
            read(loop.body);
        } else if (tree instanceof JCTree.JCDoWhileLoop loop) {
            decide(loop.cond);
            read(loop.body);
        } else if (tree instanceof JCTree.JCForLoop loop) {
            loop.init.forEach(this::understand);
            decide(loop.cond);
            loop.step.forEach(this::understand);
            read(loop.body);
        } else if (tree instanceof JCTree.JCEnhancedForLoop loop && loop.expr.type instanceof Type.ArrayType array) {
            decide(loop.expr);
            state.addFlow(findElements(array.elemtype), Sink.COURSE);
            read(loop.body);
        } else {
            throw new Opaque();
        }
    }

    /** The deciding places determine each exception, but not an error such as {@code StackOverflowError}. */
    private void understandTry(JCTree.JCTry tree) {
        require(tree.resources.isEmpty() && tree.finalizer == null);
        for (JCTree.JCCatch handler : tree.catchers) {
            JCExpression caught = handler.param.vartype;
            for (JCExpression type : caught instanceof JCTree.JCTypeUnion union ? union.alternatives : List.of(caught)) {
                require(facts.isException(type.type));
            }
        }
        openTries++;
        try {
            read(tree.body);
        } finally {
            openTries--;
        }
        tree.catchers.forEach(handler -> read(handler.body));
    }

    // Expressions

    private void decide(JCExpression tree) {
        flow(tree, Sink.COURSE);
    }

    private void store(JCExpression value, Object place, Type type) {
        flow(value, isPlain(type) ? place : Sink.COURSE);
    }

    /** Records that the value of an expression flows into a place or a sink. */
    private void flow(JCExpression tree, Object into) {
        if (tree == null || tree instanceof JCTree.JCLiteral) {
            return;
        }
        require(++expressions <= EXPRESSIONS_MAX);
        // Any use of an object may throw, as unboxing and the casts of generics do.
        Object target = isPlain(tree.type) ? into : Sink.COURSE;
        if (tree instanceof JCTree.JCParens parens) {
            flow(parens.expr, target);
        } else if (tree instanceof JCTree.JCIdent || tree instanceof JCTree.JCFieldAccess
                || tree instanceof JCTree.JCArrayAccess) {
            load(tree, findPlace(tree), target);
        } else if (tree instanceof JCTree.JCAssign assignment) {
            Object place = write(assignment.lhs);
            store(assignment.rhs, place, assignment.lhs.type);
            load(assignment.lhs, place, target);
        } else if (tree instanceof JCTree.JCAssignOp assignment) {
            flowOperand(assignment.getTag().noAssignOp(), assignment.type, assignment.rhs, update(assignment.lhs, target));
        } else if (tree instanceof JCTree.JCUnary unary && unary.getTag().isIncOrDecUnaryOp()) {
            update(unary.arg, target);
        } else if (tree instanceof JCTree.JCUnary unary) {
            flow(unary.arg, target);
        } else if (tree instanceof JCTree.JCBinary binary) {
            flowBinary(binary, target);
        } else if (tree instanceof JCTree.JCConditional conditional) {
            decide(conditional.cond);
            flow(conditional.truepart, target);
            flow(conditional.falsepart, target);
        } else if (tree instanceof JCTree.JCTypeCast cast) {
            flow(cast.expr, target);
        } else if (tree instanceof JCTree.JCMethodInvocation invocation) {
            call(invocation);
        } else {
            throw new Opaque();
        }
    }

    private void flowBinary(JCTree.JCBinary tree, Object target) {
        if (tree.hasTag(Tag.EQ) || tree.hasTag(Tag.NE)) {
            state.usesIdentity |= isObject(tree.lhs) && isObject(tree.rhs);
        }
        boolean mayShortCircuit = tree.hasTag(Tag.AND) || tree.hasTag(Tag.OR);
        flowOperand(Tag.PLUS, tree.type, tree.lhs, mayShortCircuit ? Sink.COURSE : target);
        flowOperand(tree.getTag(), tree.type, tree.rhs, target);
    }

    private void flowOperand(Tag operator, Type result, JCExpression tree, Object target) {
        if (isString(result)) {
            flowValue(tree, target);
        } else {
            boolean mayThrow = (operator == Tag.DIV || operator == Tag.MOD) && !result.hasTag(TypeTag.DOUBLE);
            flow(tree, mayThrow ? Sink.COURSE : target);
        }
    }

    /** Records a value that the JDK gets. The JDK would call methods of any other object, such as {@code toString}. */
    private void flowValue(JCExpression tree, Object target) {
        require(isValue(tree.type));
        flow(tree, target);
        requireTrueType(TreeInfo.skipParens(tree));
    }

    /**
     * javac omits the cast of a generic value that is passed as an object, as in {@code println(numbers.get(0))}. Through a
     * raw type, such a value can be any object. The check can inspect the elements of a collection, but nothing else.
     */
    private void requireTrueType(JCExpression tree) {
        if (tree instanceof JCTree.JCAssign assignment) {
            requireTrueType(TreeInfo.skipParens(assignment.rhs));
        } else if (tree instanceof JCTree.JCMethodInvocation invocation) {
            Symbol method = TreeInfo.symbol(invocation.meth).baseSymbol();
            if (method.type.getReturnType().hasTag(TypeTag.TYPEVAR)) {
                require(LoopCalls.find(method) == LoopCalls.Effect.READS_COLLECTION);
                state.collectionsOfValues.add(findNameable(((JCTree.JCFieldAccess) invocation.meth).selected));
            }
        } else {
            VarSymbol variable = findVariable(tree);
            require(variable == null || !variable.type.hasTag(TypeTag.TYPEVAR));
        }
    }

    // Places

    /** Returns the place that an expression names; null for a constant. Records the flow that selects the place. */
    private Object findPlace(JCExpression tree) {
        if (tree instanceof JCTree.JCArrayAccess access) {
            decide(access.indexed);
            decide(access.index);
            return findElements(access.type);
        }
        VarSymbol variable = findVariable(tree);
        require(variable != null && (variable.flags() & Flags.VOLATILE) == 0);
        if (isThis(tree)) {
            return null;
        }
        boolean isLength = false;
        if (tree instanceof JCTree.JCFieldAccess access) {
            decideReceiver(access.selected);
            isLength = access.selected.type.hasTag(TypeTag.ARRAY);
        }
        if (isLength || variable.getConstValue() != null) {
            return null;
        }
        if (isLocal(variable)) {
            // The JIT compilers decide whether two exceptions of the JVM are the same object.
            require(variable.getKind() != ElementKind.EXCEPTION_PARAMETER);
            // A called method has its own variables, even if it is the method with the loop.
            return calls.isEmpty() && !inner.contains(variable) ? variable : new Fresh(variable);
        }
        require(facts.declares(variable));
        if (variable.isStatic()) {
            initialise(variable.owner);
        }
        return variable;
    }

    /** javac copies the symbol of an inherited field that is imported, so only the base symbol identifies it. */
    private static VarSymbol findVariable(JCExpression tree) {
        return TreeInfo.symbol(tree) instanceof VarSymbol variable ? (VarSymbol) variable.baseSymbol() : null;
    }

    private static Elements findElements(Type element) {
        return new Elements(element.isPrimitive() ? element.getTag() : null);
    }

    private void load(JCExpression tree, Object place, Object target) {
        if (place == null) {
            return;
        }
        // A field of a generic class is cast when it is read, even as a string.
        boolean isCast = place instanceof VarSymbol variable && !isPlain(variable.type);
        state.addFlow(place, isCast ? Sink.COURSE : target);
        if (findNameable(tree) != null) {
            named.add(findNameable(tree));
        }
    }

    private Object write(JCExpression assigned) {
        JCExpression tree = TreeInfo.skipParens(assigned);
        Object place = findPlace(tree);
        require(place != null);
        if (!(place instanceof Fresh)) {
            state.addWriter(place, current, findNameable(tree) != null);
            if (!tree.type.isPrimitive()) {
                grow(place);
            }
        }
        return place;
    }

    /** Records {@code x++} or the left side of {@code x += y}, and returns the target of the right side. */
    private Object update(JCExpression tree, Object target) {
        require(isValue(tree.type));
        Object place = write(tree);
        load(tree, place, isPlain(tree.type) ? target : Sink.COURSE);
        return place;
    }

    /** A place that may grow until the heap is full decides the course of a program which survives that. */
    private void grow(Object place) {
        if (facts.survivesFullHeap()) {
            state.addFlow(place, Sink.COURSE);
        }
    }

    /** Returns the variable that an expression names, if the check can name the same variable; otherwise null. */
    private VarSymbol findNameable(JCExpression tree) {
        VarSymbol variable = findVariable(tree);
        if (variable == null || isThis(tree)) {
            return null;
        }
        if (isLocal(variable)) {
            return calls.isEmpty() && !inner.contains(variable) && readable.contains(variable) ? variable : null;
        }
        boolean isOfThis = !(tree instanceof JCTree.JCFieldAccess access) || isOwnThis(access.selected);
        boolean isNameable = variable.owner == owner && (variable.isStatic() || isOfThis && isThisOfLoop);
        return isNameable ? variable : null;
    }

    private void decideReceiver(JCExpression tree) {
        if (tree != null && !(TreeInfo.symbol(tree) instanceof Symbol.TypeSymbol)) {
            decide(tree);
        }
    }

    /** Records the use of a class, which may be its first. The class with the loop is running already. */
    private void initialise(Symbol type) {
        require(type == owner || !facts.hasInitialiser(type));
    }

    // Calls

    private void call(JCTree.JCMethodInvocation tree) {
        MethodSymbol method = (MethodSymbol) TreeInfo.symbol(tree.meth).baseSymbol();
        JCExpression receiver = tree.meth instanceof JCTree.JCFieldAccess access ? access.selected : null;
        LoopCalls.Effect effect = LoopCalls.find(method);
        if (effect == null) {
            callProgram(method, receiver, tree.args);
        } else if (effect == LoopCalls.Effect.PRINTS) {
            print(method, receiver, tree.args);
        } else {
            Object target = applyEffect(effect, method, receiver, tree.args);
            decideReceiver(receiver);
            tree.args.forEach(argument -> flowValue(argument, target));
        }
    }

    /** Records the effect of a method of the JDK, and returns the target of its arguments. */
    private Object applyEffect(LoopCalls.Effect effect, Symbol method, JCExpression receiver, List<JCExpression> arguments) {
        switch (effect) {
            case READS_BUILDER -> state.addFlow(Contents.BUILDERS, Sink.COURSE);
            case READS_COLLECTION -> {
                requirePlainCollection(receiver);
                state.addFlow(Contents.COLLECTIONS, Sink.COURSE);
            }
            case PEEKS_INPUT -> require(!facts.hasOwnInput() && arguments.isEmpty());
            case APPENDS -> {
                return extend(Contents.BUILDERS, arguments);
            }
            case ADDS -> {
                requirePlainCollection(receiver);
                Object contents = extend(Contents.COLLECTIONS, arguments);
                return method.name.contentEquals("push") ? Sink.COURSE : contents;  // `push` returns its argument
            }
            default -> require(effect == LoopCalls.Effect.PURE);
        }
        return Sink.COURSE;
    }

    /** Records that a call adds its argument. With an index as a further argument, it could throw. */
    private Contents extend(Contents contents, List<JCExpression> arguments) {
        require(arguments.size() == 1);
        state.addWriter(contents, current, false);
        grow(contents);
        return contents;
    }

    private void requirePlainCollection(JCExpression receiver) {
        VarSymbol variable = receiver == null ? null : findNameable(receiver);
        require(variable != null);
        state.collections.add(variable);
    }

    private void print(Symbol method, JCExpression receiver, List<JCExpression> arguments) {
        boolean isByName = receiver instanceof JCTree.JCIdent || receiver instanceof JCTree.JCFieldAccess access
                && TreeInfo.symbol(access.selected) instanceof Symbol.TypeSymbol;
        VarSymbol stream = isByName ? findVariable(receiver) : null;
        require(stream != null && !isLocal(stream) && stream.owner.flatName().contentEquals("java.lang.System"));
        state.streams.add(stream);
        boolean isFormatted = method.name.contentEquals("printf");
        boolean checksNumbers = isFormatted
                && !(arguments.get(0).type.constValue() instanceof String format && !CHECKED_CONVERSION.matcher(format).find());
        for (JCExpression argument : arguments) {
            boolean mayThrow = checksNumbers || isFormatted && isString(argument.type);  // `%d` accepts a string that is null
            flowValue(argument, mayThrow ? Sink.COURSE : Sink.NOWHERE);
        }
    }

    /** Reads a method of the program as a part of the calling statement. Its arguments and its result are deciding. */
    private void callProgram(MethodSymbol method, JCExpression receiver, List<JCExpression> arguments) {
        JCTree.JCMethodDecl target = facts.findTarget(method);
        require(target != null && !calls.contains(method) && calls.size() < CALL_DEPTH_MAX);
        if (method.isStatic()) {
            initialise(method.owner);
        }
        decideReceiver(receiver);
        arguments.forEach(this::decide);
        boolean wasThisOfLoop = isThisOfLoop;
        isThisOfLoop &= method.owner == owner && (receiver == null || isOwnThis(receiver));
        calls.push(method);
        try {
            understand(target.body);
        } finally {
            calls.pop();
            isThisOfLoop = wasThisOfLoop;
        }
    }

    private static void require(boolean isUnderstood) {
        if (!isUnderstood) {
            throw new Opaque();
        }
    }

    private static boolean isThis(JCExpression tree) {
        var name = TreeInfo.name(tree);
        return name != null && (name.contentEquals("this") || name.contentEquals("super"));
    }

    /** Whether an expression is a plain {@code this}, and not {@code Outer.this}. */
    private static boolean isOwnThis(JCExpression tree) {
        return tree instanceof JCTree.JCIdent && isThis(tree);
    }

    private static boolean isLocal(VarSymbol variable) {
        return !(variable.owner instanceof Symbol.ClassSymbol);
    }

    private static boolean isObject(JCExpression tree) {
        return !tree.type.isPrimitive() && !TreeInfo.isNull(tree);
    }

    private static boolean isString(Type type) {
        return type.hasTag(TypeTag.CLASS) && type.tsym.flatName().contentEquals("java.lang.String");
    }

    /** Whether values of a type can be copied, compared and printed without an exception. */
    private static boolean isPlain(Type type) {
        return type.isPrimitive() || isString(type);
    }

    private static boolean isValue(Type type) {
        return isPlain(type) || type.hasTag(TypeTag.CLASS) && BOXES.contains(type.tsym.flatName().toString());
    }
}
