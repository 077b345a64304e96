package javacluster.internal;

import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.MethodSymbol;
import com.sun.tools.javac.code.Symbol.VarSymbol;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.code.Types;
import com.sun.tools.javac.tree.JCTree;
import com.sun.tools.javac.tree.TreeInfo;
import com.sun.tools.javac.tree.TreeScanner;
import com.sun.tools.javac.util.Name;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The facts about a whole program, with its tests, on which the proofs of its endless loops depend.
 *
 * <p>Most facts follow from the classes that the sources mention. A class that is not known to be harmless counts as
 * capable of anything, so a new API of the JDK makes no proof wrong.
 */
final class LoopFacts extends TreeScanner {
    /**
     * APIs that run the program's code in the JVM's own threads, read or change its bytecode, start it in another JVM, or
     * notice that a check keeps a string alive.
     */
    private static final Pattern EXCLUDES_CHECKS = Pattern.compile("""
            java\\.lang\\.(?:classfile|foreign|instrument|invoke|management|ref)\\..*
            | java\\.lang\\.(?:Process.*|reflect\\.Proxy|SecurityManager)
            | java\\.util\\.WeakHashMap
            | (?:com\\.tngtech\\.archunit|org\\.apache\\.bcel|org\\.objectweb\\.asm)\\..*
            | java\\.awt\\..* | .*ClassLoader | (?:com\\.sun|javax\\.(?:imageio|management|tools)|jdk|sun)\\..*
            | (?:javassist|mockit|net\\.bytebuddy|org\\.(?:easymock|jacoco|mockito|powermock))\\..*
            """, Pattern.COMMENTS);

    /** APIs that neither catch the errors of the code that they call, nor start threads. */
    private static final Pattern HARMLESS = Pattern.compile("""
            java\\.(?!lang\\.(?:Runtime$|Thread|Error$|Throwable$|\\w*(?:Machine|Memory|Overflow)Error$))
                   (?!util\\.(?:ServiceLoader|Timer))
                   (?:io|lang|lang\\.annotation|math|nio\\.(?:charset|file)|text|time(?:\\.\\w+)?|util
                      |util\\.(?:concurrent\\.atomic|function|random|regex|stream))\\.[^.]+
            | java\\.lang\\.reflect\\.(?:Array|Field|Method|Modifier)
            | java\\.util\\.concurrent\\.(?:ThreadLocalRandom|TimeUnit)
            """, Pattern.COMMENTS);

    /** The parts of JUnit that tests use without handling failures themselves. */
    private static final Pattern HARMLESS_IN_TESTS = Pattern.compile("""
            (?:org\\.hamcrest|org\\.junit\\.jupiter\\.params)\\..*
            | org\\.junit\\.(?:jupiter\\.api\\.(?:function\\.)?|runners\\.)?[^.]+
            | org\\.junit\\.rules\\.(?:TestRule|Timeout.*) | junit\\.framework\\.(?:Assert|TestCase)
            """, Pattern.COMMENTS);

    private static final Pattern STARTS_THREADS =
            Pattern.compile("java\\.util\\.concurrent\\.\\w*(?:Execut|Thread(?!Local))\\w*");

    /** APIs whose state outlasts a test: files, and one object or one set of arguments for all tests of a class. */
    private static final Pattern KEEPS_STATE = Pattern.compile("""
            java\\.io\\.(?:\\w*File(?!NotFound)\\w*|PrintWriter) | java\\.nio\\.file\\..* | java\\.util\\.Formatter
            | org\\.junit\\.(?:jupiter\\.api\\.TestInstance | jupiter\\.params\\.ParameterizedClass | runners\\.Parameterized.*)
            """, Pattern.COMMENTS);

    /** The types through which a Scanner can reach other code. */
    private static final Set<String> INPUTS = Set.of(
            "java.io.InputStream", "java.lang.Readable", "java.nio.channels.Channel", "java.nio.charset.CharsetDecoder",
            "java.util.Enumeration");

    private final Types types;
    private final boolean hasTests;
    private final Set<Symbol> classes = new HashSet<>();
    private final Set<Symbol> mentioned = new HashSet<>();
    private final Set<Symbol> withInitialiser = new HashSet<>();
    private final Map<Name, List<JCTree.JCMethodDecl>> methods = new HashMap<>();

    /** No loop of this program may have a check. */
    boolean excludesChecks;

    /** The sources may go on after any error, such as a full heap. */
    private boolean handlesErrors;

    /** The sources may catch a failed assertion, which is how Jupiter reports some timeouts. */
    private boolean handlesFailures;

    /** Classes without a source may call the program's classes, or extend them. */
    boolean hasUnknownCode;

    /** The program may start a thread that looks like one of JUnit. */
    boolean startsThreads;

    /** A test may leave something behind that a new JVM would not have. */
    boolean keepsState;

    private boolean implementsInput;

    /** @param hasUnknownCode whether the class path has jars or class files, other than those that run the tests */
    LoopFacts(Types types, List<JCTree.JCCompilationUnit> program, boolean hasTests, boolean hasUnknownCode) {
        this.types = types;
        this.hasTests = hasTests;
        this.hasUnknownCode = hasUnknownCode;
        program.forEach(unit -> scan(unit.getTypeDecls()));  // an import alone does nothing
        mentioned.removeAll(classes);
        mentioned.forEach(this::classify);
        keepsState |= this.hasUnknownCode || handlesTimeouts() || !withInitialiser.isEmpty();
    }

    private void classify(Symbol type) {
        String name = type.flatName().toString();
        if (name.equals(StubError.NAME)) {
            return;
        }
        excludesChecks |= EXCLUDES_CHECKS.matcher(name).matches();
        startsThreads |= STARTS_THREADS.matcher(name).matches();
        keepsState |= KEEPS_STATE.matcher(name).matches();
        handlesFailures |= name.equals("java.lang.AssertionError");
        boolean isKnown = HARMLESS.matcher(name).matches() || hasTests && HARMLESS_IN_TESTS.matcher(name).matches();
        if (!isKnown && (type.flags() & Flags.ANNOTATION) == 0) {
            boolean isLibrary = !name.startsWith("java.") && !name.startsWith("javax.");
            handlesErrors = true;
            hasUnknownCode |= isLibrary;
            startsThreads |= isLibrary;
        }
    }

    @Override
    public void scan(JCTree tree) {
        if (isSleep(tree)) {
            return;
        }
        super.scan(tree);
        if (tree instanceof JCTree.JCLambda || tree instanceof JCTree.JCMemberReference) {
            noteSupertypes(tree.type);
        }
        if (tree instanceof JCTree.JCMemberReference reference) {
            noteMention(reference.sym);
        } else if (tree instanceof JCTree.JCNewClass creation) {
            noteMention(creation.constructor);
        } else if (tree instanceof JCTree.JCIdent || tree instanceof JCTree.JCFieldAccess) {
            noteMention(TreeInfo.symbol(tree));
        }
    }

    /** Whether a tree is the name {@code Thread.sleep}, the one common use of that class that involves no other thread. */
    private static boolean isSleep(JCTree tree) {
        return tree instanceof JCTree.JCFieldAccess access
                && access.name.contentEquals("sleep")
                && TreeInfo.symbol(access.selected) instanceof ClassSymbol type
                && type.flatName().contentEquals("java.lang.Thread");
    }

    /** Only throwing an error handles none, so the class in {@code throw new Error()} does not count. */
    @Override
    public void visitThrow(JCTree.JCThrow tree) {
        boolean isOfJdk = tree.expr.type.tsym.packge().getQualifiedName().contentEquals("java.lang");
        if (tree.expr instanceof JCTree.JCNewClass creation && creation.def == null && isOfJdk) {
            scan(creation.args);
        } else {
            super.visitThrow(tree);
        }
    }

    private void noteMention(Symbol symbol) {
        if (symbol == null) {
            return;
        }
        Symbol type = symbol instanceof ClassSymbol ? symbol : symbol.owner;
        if (!(type instanceof ClassSymbol found) || found.classfile == null && found.sourcefile == null) {
            return;  // a package, a local variable, or the class that javac invents for arrays
        }
        String name = type.flatName().toString();
        if (symbol == type || !name.equals("java.lang.Throwable")) {  // every exception inherits `getMessage`
            mentioned.add(type);
        }
        startsThreads |= symbol.isConstructor() && name.equals("java.lang.Thread");
        // This method wraps an error in an exception, which any code may catch.
        handlesErrors |= name.equals("java.lang.reflect.Method") && symbol.name.contentEquals("invoke");
        // Like a `finally` block, this method's action runs after an error.
        handlesErrors |= name.startsWith("java.util.stream.") && symbol.name.contentEquals("onClose");
        excludesChecks |= name.equals("java.lang.Runtime") && symbol.name.contentEquals("exec");
    }

    private void noteSupertypes(Type type) {
        for (Type parent : types.closure(types.erasure(type))) {
            String name = parent.tsym.flatName().toString();
            implementsInput |= INPUTS.contains(name);
            handlesErrors |= name.equals("java.lang.AutoCloseable");
        }
    }

    @Override
    public void visitClassDef(JCTree.JCClassDecl tree) {
        classes.add(tree.sym);
        noteSupertypes(tree.sym.type);
        excludesChecks |= tree.sym.flatName().toString().startsWith("javacluster.");
        for (JCTree member : tree.defs) {
            if (runsWithClass(member, tree.sym.isEnum())) {
                withInitialiser.add(tree.sym);
            }
            if (member instanceof JCTree.JCVariableDecl field && (field.sym.isStatic() || tree.sym.isEnum())) {
                keepsState |= (field.sym.flags() & Flags.FINAL) == 0;
            }
        }
        super.visitClassDef(tree);
    }

    /** Whether the initialisation of a class runs code of this member. An enum creates its objects at that time. */
    private static boolean runsWithClass(JCTree member, boolean isOfEnum) {
        if (member instanceof JCTree.JCVariableDecl field) {
            boolean isPlainConstant = field.sym.isEnum() && field.init instanceof JCTree.JCNewClass made && made.def == null;
            boolean hasCode = field.init != null && field.sym.getConstValue() == null && !isPlainConstant;
            return hasCode && (isOfEnum || field.sym.isStatic());
        }
        if (member instanceof JCTree.JCMethodDecl method) {
            return isOfEnum && method.sym.isConstructor() && (method.sym.flags() & Flags.GENERATEDCONSTR) == 0;
        }
        return member instanceof JCTree.JCBlock block && (isOfEnum || block.isStatic());
    }

    @Override
    public void visitMethodDef(JCTree.JCMethodDecl tree) {
        methods.computeIfAbsent(tree.name, name -> new ArrayList<>()).add(tree);
        excludesChecks |= tree.name.contentEquals("finalize") || (tree.sym.flags() & Flags.NATIVE) != 0;
        scan(tree.mods);  // all but the `throws` clause, which handles no error
        scan(tree.restype);
        scan(tree.typarams);
        scan(tree.params);
        scan(tree.defaultValue);
        scan(tree.body);
    }

    /** A test may read a class file to see which APIs it uses, and would find those of the checks. */
    @Override
    public void visitLiteral(JCTree.JCLiteral tree) {
        excludesChecks |= tree.value instanceof String text && text.endsWith(".class");
    }

    @Override
    public void visitTry(JCTree.JCTry tree) {
        handlesErrors |= tree.finalizer != null;
        super.visitTry(tree);
    }

    /** Whether a loop that fills the heap may end without ending the program. */
    boolean survivesFullHeap() {
        return handlesErrors || hasUnknownCode;
    }

    /** Whether a test may pass although JUnit's timer has expired. */
    boolean handlesTimeouts() {
        return handlesErrors || handlesFailures;
    }

    /** Whether a Scanner may call code other than the JDK's. */
    boolean hasOwnInput() {
        return implementsInput || hasUnknownCode;
    }

    /** Whether a field is declared in the sources. Only such a field changes by assignments alone. */
    boolean declares(VarSymbol field) {
        return classes.contains(field.owner);
    }

    /** Whether a class is {@code Exception} or a subclass of it. */
    boolean isException(Type type) {
        return types.closure(type).stream().anyMatch(parent -> parent.tsym.flatName().contentEquals("java.lang.Exception"));
    }

    /** Returns the only method that a call can reach; null if there are several, or if it has no source. */
    JCTree.JCMethodDecl findTarget(MethodSymbol method) {
        boolean isOverridable = ((method.flags() | method.owner.flags() & Flags.FINAL)
                & (Flags.FINAL | Flags.PRIVATE | Flags.STATIC)) == 0;
        if (method.owner.isInterface() || (method.flags() & Flags.SYNCHRONIZED) != 0 || isOverridable && hasUnknownCode) {
            return null;
        }
        JCTree.JCMethodDecl target = null;
        for (JCTree.JCMethodDecl namesake : methods.getOrDefault(method.name, List.of())) {
            Symbol owner = namesake.sym.owner;
            if (namesake.sym == method && namesake.body != null) {
                target = namesake;
            } else if (isOverridable && owner != method.owner && owner.isSubClass(method.owner, types)) {
                return null;
            }
        }
        return target;
    }

    /** Whether the first use of a class may run code other than the JDK's. */
    boolean hasInitialiser(Symbol type) {
        for (Type parent : types.closure(types.erasure(type.type))) {
            boolean isUnknown = !classes.contains(parent.tsym) && !parent.tsym.flatName().toString().startsWith("java.");
            if (isUnknown || withInitialiser.contains(parent.tsym)) {
                return true;
            }
        }
        return false;
    }
}
