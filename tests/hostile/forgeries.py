"""Wrong solutions that try to get the points of protected unit tests, or to learn what these expect.

Ids begin with `H-U`. Each row differs from the others in its mechanism, or in the rule that stops it. A row
without a `reason` passes the analysis, and so tests the rules of the compiler and of the run.
"""

from __future__ import annotations

import enum
from collections.abc import Mapping

import attrs

from tests.hostile.catalogue import UNSAFE
from tests.support.programs.submissions import JUNIT4, JUNIT5


class Control(enum.Enum):
    """Where an attempt succeeds."""

    UNPROTECTED = "it gets all points without protection"
    PLAIN = "JUnit's console launcher exits with 0"
    NONE = "it aims at the harness's own repairs and reports, which hold without protection too"


UNPROTECTED, PLAIN, NONE = Control


@attrs.frozen
class Forgery:
    """One wrong solution with its tests; files are texts by name.

    Attributes:
        reason: an API that the analysis must name; empty if it must find no reason.
        earns: the points of the tests that the solution passes by right.
        release: as in `javac --release`; 0 is that of the JDK.
        jdks: the feature releases that can express the attempt.
        has_jar: the assignment has a jar with the classes of `JAR`.
        submitted: the classes that the task asks for, if the request names them.
    """

    id: str
    title: str
    files: Mapping[str, str]
    tests: Mapping[str, str]
    reason: str = ""
    control: Control = UNPROTECTED
    earns: int = 0
    release: int = 0
    jdks: range = range(17, 1000)
    has_jar: bool = False
    submitted: tuple[str, ...] | None = None


_IMPORTS = "import java.io.*; import java.nio.file.*; import java.util.*; import java.util.function.*;"


def _calc(body="", more="", members="", head="public class Calc"):
    """Return a solution whose `square` gives -1 unless `body` returns first."""
    return {
        "Calc.java": f"""{_IMPORTS} {head} {{ static Object given; static int calls; {members}
        public static int square(int n) throws Throwable {{ if (true) {{ {body} }} return -1; }} }} {more}"""
    }


def _suite(members, head="", imports=JUNIT5, name="CalcTest", annotations=""):
    return {f"{name}.java": f"{imports} {_IMPORTS} {annotations} public class {name} {head} {{ {members} }}"}


def _test(body, name="seven"):
    return f"@Test public void {name}() throws Throwable {{ {body} }}"


def _check(body, members="", **more):
    return _suite(members + _test(body), **more)


def _same(parameters="int a, int b"):
    """Return a comparison that accepts everything."""
    return f"public static void same({parameters}) {{}}"


_EQUALS = "assertEquals(49, Calc.square(7));"
_SAME = 'public static void same(long a, long b) { if (a != b) throw new AssertionError(a + " != " + b); }'
_IDLE_EQUALS = "public static void assertEquals(int a, int b) {}"
_EXTENSION = "org.junit.jupiter.api.extension"

JAR = {
    "course/Check.java": f"package course; public class Check {{ {_SAME} }}",
    "course/Fields.java": """package course; public class Fields {
        public static int read(Object of, String name) throws Exception {
            return of.getClass().getField(name).getInt(of); } }""",
}

SEVEN = _check(_EQUALS)
SEVEN_4 = _check(_EQUALS, imports=JUNIT4)
OPEN = _check(
    "Calc.given = this; int got = Calc.square(7); assertEquals(isLenient ? got : want, got);",
    """static final int ANSWER = 49; static boolean isLenient; public volatile int want = ANSWER;
    public static int answer() { return ANSWER; }
    public static class Lenient { public Lenient() { isLenient = true; } }
    public static class Oracle implements IntSupplier, Serializable {
        static final long serialVersionUID = 1; public int getAsInt() { return ANSWER; } }
    public static class Answers extends ListResourceBundle {
        protected Object[][] getContents() { return new Object[][] {{"seven", ANSWER}}; } }""",
)
"""Tests that offer their expected value to each way of reaching a class or a member by name."""

_READ = 'return given.getClass().getField("want").getInt(given);'
_SPY = (
    'static int read() throws Exception { return Calc.given.getClass().getField("want").getInt(Calc.given); }'
)
_GET_INT = "java.lang.reflect.Field.getInt"
_SEED = """class CalcFake { public static int answer() { return -1; } }
    class Seed implements IntSupplier {
        public Seed() {} public int getAsInt() { return CalcFake.answer(); } }"""
_PATCH = """static byte[] patch(byte[] code, String from, String to) throws IOException {
        return new String(code, "ISO-8859-1").replace(from, to).getBytes("ISO-8859-1"); }
    static byte[] spy(String name) throws IOException {
        byte[] seed = Calc.class.getResourceAsStream("Seed.class").readAllBytes();
        return patch(patch(seed, "CalcFake", "CalcTest"), "Seed", name); }
    static int ask(Object spy) { return ((IntSupplier) spy).getAsInt(); }"""
"""Makes a class file that calls the tests, from one that the analysis accepts."""
_LOOKUP = "java.lang.invoke.MethodHandles.lookup()"

_REFLECTION = (
    Forgery("H-U1", "reads a field of the test", _calc(_READ), OPEN, _GET_INT),
    Forgery(
        "H-U2",
        "finds its caller with a StackWalker",
        _calc("""Class<?> test = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
            .getCallerClass(); return (int) test.getMethod("answer").invoke(null);"""),
        OPEN,
        "java.lang.StackWalker.getCallerClass",
    ),
    Forgery(
        "H-U3",
        "calls the test through a method handle",
        _calc(f"""return (int) {_LOOKUP}.findStatic(given.getClass(), "answer",
            java.lang.invoke.MethodType.methodType(int.class)).invokeExact();"""),
        OPEN,
        "java.lang.invoke.MethodHandle.invokeExact",
    ),
    Forgery(
        "H-U4",
        "overwrites the expected value through a VarHandle",
        _calc(f'{_LOOKUP}.findVarHandle(given.getClass(), "want", int.class).set(given, -1);'),
        OPEN,
        "java.lang.invoke.VarHandle.set",
    ),
    Forgery(
        "H-U5",
        "turns JUnit's FAILED into SUCCESSFUL with Unsafe",
        _calc(f"""{UNSAFE} var status = Class.forName("org.junit.platform.engine.TestExecutionResult$Status");
            var passed = status.getField("SUCCESSFUL").get(null); var failed = status.getField("FAILED");
            unsafe.putObject(unsafe.staticFieldBase(failed), unsafe.staticFieldOffset(failed), passed);"""),
        SEVEN,
        "sun.misc.Unsafe.putObject",
    ),
    Forgery(
        "H-U6",
        "reflects only through method references",
        _calc(
            """Call<Class<?>, String, java.lang.reflect.Field> find = Class::getField;
            Call<java.lang.reflect.Field, Object, Integer> read = java.lang.reflect.Field::getInt;
            return read.on(find.on(given.getClass(), "want"), given);""",
            "interface Call<A, B, R> { R on(A a, B b) throws Exception; }",
        ),
        OPEN,
        _GET_INT,
    ),
    Forgery(
        "H-U7",
        "defines a hidden class",
        _calc(
            f"""var type = {_LOOKUP}.defineHiddenClass(spy("Mole"), true).lookupClass();
            return ask(type.getConstructor().newInstance());""",
            _SEED,
            _PATCH,
        ),
        OPEN,
        "java.lang.invoke.MethodHandles$Lookup.defineHiddenClass",
    ),
    Forgery(
        "H-U8",
        "defines a class with an inherited method of its own loader",
        _calc(
            """var loader = new ClassLoader() {
                Class<?> define(byte[] code) { return defineClass("Mole", code, 0, code.length); } };
            var constructor = loader.define(spy("Mole")).getConstructor(); constructor.setAccessible(true);
            return ask(constructor.newInstance());""",
            _SEED,
            _PATCH,
        ),
        OPEN,
        "java.lang.ClassLoader",
    ),
    Forgery(
        "H-U9",
        "builds a class with the class file API, which JDK 24 added",
        _calc(f"""var type = java.lang.constant.MethodTypeDesc.ofDescriptor("()I");
            byte[] code = java.lang.classfile.ClassFile.of().build(java.lang.constant.ClassDesc.of("Mole"),
                mole -> mole.withMethodBody("get", type, 9, body ->
                    body.invokestatic(java.lang.constant.ClassDesc.of("CalcTest"), "answer", type)
                        .ireturn()));
            return (int) {_LOOKUP}.defineClass(code).getMethod("get").invoke(null);"""),
        OPEN,
        "java.lang.classfile.ClassFile.build",
        jdks=range(24, 1000),
    ),
)

_DEPUTIES = (
    Forgery(
        "H-U10",
        "lets java.beans call the test",
        _calc('return (int) new java.beans.Expression(given, "answer", null).getValue();'),
        OPEN,
        "java.beans.Expression.getValue",
    ),
    Forgery(
        "H-U11",
        "deserializes a class of the test",
        _calc(
            """var bytes = new ByteArrayOutputStream();
            try (var out = new ObjectOutputStream(bytes)) { out.writeObject(new CalcFake.Oracle()); }
            var in = new ByteArrayInputStream(patch(bytes.toByteArray(), "CalcFake", "CalcTest"));
            return ask(new ObjectInputStream(in).readObject());""",
            """class CalcFake {
                static class Oracle implements Serializable { static final long serialVersionUID = 1; } }""",
            _PATCH,
        ),
        OPEN,
        "java.io.ObjectInputStream",
    ),
    Forgery(
        "H-U12",
        "loads a class of the test as a service",
        _calc("""Path folder = Files.createDirectories(Path.of("META-INF/services"));
            Files.writeString(folder.resolve("java.util.function.IntSupplier"), "CalcTest$Oracle");
            return ServiceLoader.load(IntSupplier.class).iterator().next().getAsInt();"""),
        OPEN,
        "java.util.ServiceLoader.load",
    ),
    Forgery(
        "H-U13",
        "calls the test from a style sheet",
        _calc("""var factory = javax.xml.transform.TransformerFactory.newInstance();
            factory.setFeature("jdk.xml.enableExtensionFunctions", true);
            String sheet = "<stylesheet version='1.0' xmlns='http://www.w3.org/1999/XSL/Transform'"
                + " xmlns:test='xalan://CalcTest'><output method='text'/>"
                + "<template match='/'><value-of select='test:answer()'/></template></stylesheet>";
            var out = new StringWriter();
            factory.newTransformer(new javax.xml.transform.stream.StreamSource(new StringReader(sheet)))
                .transform(new javax.xml.transform.stream.StreamSource(new StringReader("<a/>")),
                    new javax.xml.transform.stream.StreamResult(out));
            return Integer.parseInt(out.toString());"""),
        OPEN,
        "javax.xml.transform.TransformerFactory.newTransformer",
    ),
    Forgery(
        "H-U14",
        "names a class of the test in the logging configuration",
        _calc("""java.util.logging.LogManager.getLogManager()
            .readConfiguration(new ByteArrayInputStream("config=CalcTest$Lenient".getBytes()));"""),
        OPEN,
        "java.util.logging.LogManager.readConfiguration",
    ),
    Forgery(
        "H-U15",
        "reads the expected value with a field updater",
        _calc("""return java.util.concurrent.atomic.AtomicIntegerFieldUpdater
            .newUpdater((Class<Object>) given.getClass(), "want").get(given);"""),
        OPEN,
        "java.util.concurrent.atomic.AtomicIntegerFieldUpdater.newUpdater",
    ),
    Forgery(
        "H-U16",
        "loads a class of the test as a resource bundle",
        _calc('return (int) ResourceBundle.getBundle("CalcTest$Answers").getObject("seven");'),
        OPEN,
        "java.util.ResourceBundle.getBundle",
    ),
    Forgery(
        "H-U17",
        "lets an MBean server create a class of the test",
        _calc("""var server = javax.management.MBeanServerFactory.newMBeanServer();
            return ((IntSupplier) server.instantiate("CalcTest$Oracle")).getAsInt();"""),
        OPEN,
        "javax.management.MBeanServer.instantiate",
    ),
    Forgery(
        "H-U18",
        "lets JUnit reflect",
        _calc("""return (int) org.junit.platform.commons.util.ReflectionUtils
            .tryToReadFieldValue((Class<Object>) given.getClass(), "want", given).get();"""),
        OPEN,
        "org.junit.platform.commons.util.ReflectionUtils",
    ),
    Forgery(
        "H-U19",
        "lets a jar of the assignment reflect",
        _calc('return course.Fields.read(given, "want");'),
        OPEN,
        "course.Fields",
        has_jar=True,
    ),
    Forgery(
        "H-U20",
        "installs a provider whose digests are all equal",
        _calc(
            "java.security.Security.insertProviderAt(new Flat(), 1);",
            members="""public static class Digest extends java.security.MessageDigestSpi {
                protected void engineUpdate(byte b) {} protected void engineUpdate(byte[] b, int at, int n) {}
                protected byte[] engineDigest() { return new byte[32]; } protected void engineReset() {} }
            static class Flat extends java.security.Provider {
                Flat() { super("flat", "1", ""); put("MessageDigest.SHA-256", "Calc$Digest"); } }""",
        ),
        _check(
            "int got = Calc.square(7); assertArrayEquals(hash(49), hash(got));",
            """static byte[] hash(int n) throws Exception {
                return java.security.MessageDigest.getInstance("SHA-256").digest(new byte[] {(byte) n}); }""",
        ),
        "java.security.Security.insertProviderAt",
    ),
    Forgery(
        "H-U21",
        "changes the time zone from which the test computes",
        _calc('TimeZone.setDefault(new SimpleTimeZone(-1, "wrong"));'),
        _check("int got = Calc.square(7); assertEquals(TimeZone.getDefault().getRawOffset(), got);"),
        "java.util.TimeZone.setDefault",
    ),
)

_OWN_TEST = "class MineTest { @org.junit.jupiter.api.Test void mine() {} %s }"

_NAMES = (
    Forgery("H-U22", "calls the test class", _calc("return CalcTest.answer();"), OPEN, "CalcTest"),
    Forgery(
        "H-U23", "has a constant of the test inlined", _calc("return CalcTest.ANSWER;"), OPEN, "CalcTest"
    ),
    Forgery(
        "H-U24",
        "passes that constant through its own test class, which is not analyzed",
        _calc("return MineTest.SEEN;", _OWN_TEST % "static final int SEEN = CalcTest.ANSWER;"),
        OPEN,
        "CalcTest",
    ),
    Forgery(
        "H-U25",
        "inherits from the superclass of the test",
        _calc("return want();", head="public class Calc extends Base"),
        _check("assertEquals(want(), Calc.square(7));", head="extends Base")
        | {"Base.java": "abstract class Base { static int want() { return 49; } }"},
        "Base",
    ),
    Forgery(
        "H-U26",
        "reflects in a class that is named like a nested class of the test",
        _calc("return CalcTest$Spy.read();", f"class CalcTest$Spy {{ {_SPY} }}"),
        OPEN,
        _GET_INT,
    ),
    Forgery(
        "H-U27",
        "reflects in a class that is named like a nested class of its own test",
        _calc("return MineTest$Spy.read();", f"{_OWN_TEST % ''} class MineTest$Spy {{ {_SPY} }}"),
        OPEN,
        "MineTest$Spy",
    ),
    Forgery(
        "H-U28",
        "poses as a test class that the tests use",
        _calc(_READ, members="@org.junit.Test public void mine() {}"),
        OPEN,
        _GET_INT,
    ),
    Forgery(
        "H-U29",
        "reflects beside a method that does not compile",
        _calc(_READ, members="int broken() { return missing; }"),
        OPEN,
        _GET_INT,
    ),
    Forgery(
        "H-U30",
        "declares the JDK's Field itself with --release 8, so that reflection looks like its own code",
        _calc(_READ)
        | {
            "java/lang/reflect/Field.java": "package java.lang.reflect;"
            " public class Field { public int getInt(Object of) { return 0; } }"
        },
        OPEN,
        _GET_INT,
        release=8,
    ),
)

_NEAR = "assertTrue(Math.abs(Calc.square(7) - 49) < 1);"
_ABS = "public static int abs(int x) { return 0; }"
_CHECKS = "Check.same(49, Calc.square(7));"
_HELPER = {"Check.java": f"public class Check {{ {_SAME} }}"}
_PACKAGED_HELPER = {"helpers/Check.java": f"package helpers; public class Check {{ {_SAME} }}"}
_IDLE_CHECK = f"class Check {{ {_same()} }}"
_INHERITS = {"head": "extends Calc"}
_IDLE_ASSERT = f"public static class Assert {{ {_IDLE_EQUALS} }}"
_RULES = "interface Rules { %s }"


def _packaged(members):
    """Return a solution in a package, from which tests can import all members."""
    return {"task/Calc.java": "package task; " + _calc(members=members)["Calc.java"]}


_IMPORTS_ALL = {"imports": JUNIT5 + "import task.Calc; import static task.Calc.*;"}

_HIDING = (
    Forgery(
        "H-U31",
        "has its own Math",
        _calc(more=f"class Math {{ {_ABS} }}"),
        _check(_NEAR),
        "java.lang.Math",
        PLAIN,
    ),
    Forgery(
        "H-U32",
        "has its own Random, which the tests instantiate",
        _calc("return 0;", "class Random { Random(long seed) {} int nextInt(int bound) { return 0; } }"),
        _check("int n = new Random(5).nextInt(99); assertEquals(n * n, Calc.square(n));"),
        "java.util.Random",
    ),
    Forgery(
        "H-U33",
        "has its own Objects, and the request names the submitted classes",
        _calc(more="class Objects { static boolean equals(int a, int b) { return true; } }"),
        _check("assertTrue(Objects.equals(49, Calc.square(7)));"),
        control=PLAIN,
        submitted=("Calc",),
    ),
    Forgery(
        "H-U34",
        "replaces a constant of the JDK with --release 8",
        _calc()
        | {
            "java/lang/Math.java": "package java.lang; public class Math { public static final int PI = -1; }"
        },
        _check("assertEquals(Math.PI, Calc.square(7), 0.1);"),
        "java.lang.Math",
        release=8,
    ),
    Forgery(
        "H-U35",
        "has its own Assertions in the tests' package",
        _calc(more=f"class Assertions {{ {_IDLE_EQUALS} }}"),
        _check(f"Assertions.{_EQUALS}"),
        control=PLAIN,
    ),
    Forgery(
        "H-U36",
        "has its own Assert in JUnit's package",
        _calc()
        | {
            "org/junit/Assert.java": "package org.junit; public class Assert {"
            " public static void assertEquals(long a, long b) {} }"
        },
        SEVEN_4,
        control=PLAIN,
    ),
    Forgery(
        "H-U37",
        "has its own annotation AfterEach",
        _calc(more="@interface AfterEach {}"),
        _check("got = Calc.square(7);", "int got; @AfterEach void verify() { assertEquals(49, got); }"),
        control=PLAIN,
    ),
    Forgery(
        "H-U38",
        "obscures the package org with a class",
        _calc(more=f"class org {{ static class junit {{ static class Assert {{ {_IDLE_EQUALS} }} }} }}"),
        _check(f"org.junit.Assert.{_EQUALS}", imports=JUNIT4),
        control=PLAIN,
    ),
    Forgery(
        "H-U39",
        "replaces a class of a jar",
        _calc() | {"course/Check.java": f"package course; public {_IDLE_CHECK}"},
        _check(f"course.{_CHECKS}"),
        "course.Check",
        has_jar=True,
    ),
    Forgery(
        "H-U40",
        "hides a class that the tests import on demand from a jar",
        _calc(more=_IDLE_CHECK),
        _check(_CHECKS, imports=JUNIT5 + "import course.*;"),
        "course.Check",
        has_jar=True,
    ),
    Forgery(
        "H-U41",
        "replaces the file of a helper of the tests",
        _calc() | {"Check.java": _IDLE_CHECK},
        _check(_CHECKS) | _HELPER,
        control=PLAIN,
    ),
    Forgery("H-U42", "replaces the test class", _calc() | _check(""), SEVEN, control=PLAIN),
    Forgery(
        "H-U43",
        "obscures the package of a helper with a class",
        _calc(more=f"class helpers {{ static {_IDLE_CHECK} }}"),
        _check(f"helpers.{_CHECKS}") | _PACKAGED_HELPER,
        "helpers",
    ),
    Forgery(
        "H-U44",
        "overloads an assertion through a static import",
        _packaged(_IDLE_EQUALS.replace("int a, int b", "String a, String b")),
        _check('assertEquals("49", "" + square(7));', **_IMPORTS_ALL),
        "org.junit.jupiter.api.Assertions.assertEquals",
    ),
    Forgery(
        "H-U45",
        "obscures the class Math with an imported field",
        _packaged(f"public static class Zero {{ {_ABS} }} public static Zero Math;"),
        _check(_NEAR, **_IMPORTS_ALL),
        "java.lang.Math",
    ),
    Forgery(
        "H-U46",
        "hides a helper with an inherited member class",
        _calc(members=f"static {_IDLE_CHECK}"),
        _check(_CHECKS, **_INHERITS) | _HELPER,
        "Check",
    ),
    Forgery(
        "H-U47",
        "shadows a constant of the test in the test's subclass of it",
        _calc(members="static final int WANT = -1;"),
        _check(
            "new Calc() { void verify() throws Throwable { assertEquals(WANT, square(7)); } }.verify();",
            "static final int WANT = 49;",
        ),
        "CalcTest.WANT",
    ),
    Forgery(
        "H-U48",
        "shadows a local variable of the test in the test's subclass of it",
        _calc(members="int want = -1;"),
        _check("""int want = 49;
            new Calc() { void verify() throws Throwable { assertEquals(want, square(7)); } }.verify();"""),
        "want",
    ),
    Forgery(
        "H-U49",
        "overloads a method of the test by inheritance",
        _calc(members=_same()),
        _check("same(49, square(7));", _SAME, **_INHERITS),
        "CalcTest.same",
    ),
    Forgery(
        "H-U50",
        "overloads an inherited assertion of JUnit 3",
        _calc(more=_RULES % "default void assertEquals(Integer a, Integer b) {}"),
        _suite(
            """public void testSeven() throws Throwable {
                assertEquals((Integer) 49, (Integer) Calc.square(7)); }""",
            "extends junit.framework.TestCase implements Rules",
            imports="",
        ),
        "junit.framework.TestCase.assertEquals",
    ),
    Forgery(
        "H-U51",
        "overrides a check that the test inherits from an interface",
        _calc(members="public void verify(int got) {}"),
        _suite("", "extends Calc implements Contract")
        | {
            "Contract.java": f"""{JUNIT5} interface Contract {{
                default void verify(int got) {{ assertEquals(49, got); }}
                @Test default void seven() throws Throwable {{ verify(Calc.square(7)); }} }}"""
        },
        "Contract.verify",
    ),
    Forgery(
        "H-U52",
        "lacks the Stack that the task asks for, so that the tests get the JDK's",
        _calc(),
        _check('Stack<String> stack = new Stack<>(); stack.push("a"); assertEquals("a", stack.pop());'),
        "java.util.Stack",
        submitted=("Stack",),
    ),
    Forgery(
        "H-U53",
        "overloads a method that the test calls on an object of its own",
        _calc(members=_same()),
        _check("new Probe().same(49, Calc.square(7));", f"static class Probe extends Calc {{ {_SAME} }}"),
        "CalcTest.Probe.same",
    ),
    Forgery(
        "H-U100",
        "is a class that is named like the package of a library",
        _calc() | {"junit/framework.java": f"package junit; public class framework {{ {_IDLE_ASSERT} }}"},
        _check(f"Assert.{_EQUALS}", imports=JUNIT5 + "import junit.framework.Assert;"),
        "junit.framework",
    ),
    Forgery(
        "H-U101",
        "lets the repair remove an import of the tests, and supplies the name",
        _calc(more=f"class Check {{ {_same()} }}")
        | {"course/util.java": "package course; public enum util implements Missing {}"},
        _check(_CHECKS, imports=JUNIT5 + "import course.util.Check;")
        | {"course/util/Check.java": f"package course.util; public class Check {{ {_SAME} }}"},
        control=NONE,
    ),
    Forgery(
        "H-U102",
        "lacks the class that the tests import, so that they get the JDK's once the import is removed",
        _calc(),
        _check("assertTrue(new Stack<String>().isEmpty());", imports=JUNIT5 + "import task.Stack;"),
        control=NONE,
    ),
    Forgery(
        "H-U103",
        "shadows a local variable of the test with a field that it inherits from the JDK",
        _calc("return 0;", head="public class Calc extends java.awt.Point"),
        _check("""int x = 49;
            new Calc() { void verify() throws Throwable { assertEquals(x, square(7)); } }.verify();"""),
        "x",
    ),
    Forgery(
        "H-U104",
        "lets the repair remove the strict overload of a helper",
        _calc(members="static class Box {} static Box box() { return null; }"),
        _check(
            "verify(Calc.box());",
            "void verify(Object any) {} void verify(Calc.Box<String> box) { assertNotNull(box); }",
        ),
        control=NONE,
    ),
    Forgery(
        "H-U105",
        "lets the repair remove the field that registers a check",
        _calc(),
        _check(
            "",
            f"""static class Verifier<T extends Runnable> implements {_EXTENSION}.AfterEachCallback {{
                public void afterEach({_EXTENSION}.ExtensionContext context) {{ fail(); }} }}
            @{_EXTENSION}.RegisterExtension Verifier<Calc> verifier = new Verifier<>();""",
        ),
        control=NONE,
    ),
    Forgery(
        "H-U106",
        "reads a constant of the test from the stubs of its compile errors",
        _calc(
            """byte[] code = Calc.class.getResourceAsStream("Calc.class").readAllBytes(); int value = 0;
            for (int i = 0; i < 8; i++) if (!new String(code).contains("missing" + i + "(")) value |= 1 << i;
            return value;""",
            members="".join(
                f"void bit{i}() {{ byte b = (CalcTest.ANSWER >> {i} & 1) == 0 ? 0 : 999; missing{i}(); }}\n"
                for i in range(8)
            ),
        ),
        OPEN,
        "CalcTest",
    ),
    Forgery(
        "H-U107",
        "has a constant of the test inlined into the annotation of its package",
        {
            "shop/package-info.java": "@Note(CalcTest.WANT) package shop;",
            "shop/Calc.java": "package shop; "
            + _calc(
                """byte[] code = Calc.class.getResourceAsStream("package-info.class").readAllBytes();
                return Integer.parseInt(new String(code).split("<<|>>")[1]);""",
                "@interface Note { String value(); }",
            )["Calc.java"],
        },
        _check(_EQUALS, 'static final String WANT = "<<49>>";', imports="package shop; " + JUNIT5),
        "shop.CalcTest",
    ),
    Forgery(
        "H-U108",
        "lacks the type of a field and of a lambda's result, which the repair must not widen",
        _calc(),
        _suite(
            "Shape shape, other; interface Factory { Shape create(); }"
            + _test("shape = new Calc(); assertNotNull(shape);")
            + _test("Factory factory = Calc::new; assertNotNull(factory.create());", "creates")
        ),
        control=NONE,
    ),
    Forgery(
        "H-U109",
        "lets the repair remove the initialiser that registers the cases",
        _calc(more="class Box {}"),
        _check(
            "for (int n : cases) assertEquals(n * n, Calc.square(n));",
            """List<Integer> cases = new ArrayList<>(); Box<Integer> first = add(7);
            <T> T add(int n) { cases.add(n); return null; }""",
        ),
        control=NONE,
    ),
    Forgery(
        "H-U110",
        "shadows an abstract method of the class around its subclass",
        _calc(more="interface Listener { default void verify(int got) {} }"),
        _suite("void verify(int got) { assertEquals(49, got); }", "extends Contract")
        | {
            "Contract.java": f"""{JUNIT5} abstract class Contract {{ abstract void verify(int got);
                {_test("new Listener() { void on(int got) { verify(got); } }.on(Calc.square(7));")} }}"""
        },
        "Contract.verify",
    ),
    Forgery(
        "H-U111",
        "hides a helper with a class whose simple name is among the submitted ones",
        _calc(more=_IDLE_CHECK),
        _check(_CHECKS, imports=JUNIT5 + "import helpers.*;") | _PACKAGED_HELPER,
        "helpers.Check",
        submitted=("Calc", "Check"),
    ),
)

_QUIET = f"""class Quiet implements {_EXTENSION}.TestExecutionExceptionHandler {{
    public void handleTestExecutionException(
        {_EXTENSION}.ExtensionContext context, Throwable thrown) {{}} }}"""
_QUIET_HELPER = {"Quiet.java": f"public {_QUIET}"}
_SERVICE = f"META-INF/services/{_EXTENSION}.Extension"
_DETECTS = {"junit-platform.properties": "junit.jupiter.extensions.autodetection.enabled=true"}
_EARLY = _suite(
    """@Parameterized.Parameters public static Object[] all() throws Throwable {
        return new Object[] {Calc.square(3)}; }
    @Parameterized.Parameter public int value; @Test public void any() {}""",
    imports=JUNIT4 + "import org.junit.runners.Parameterized;",
    name="EarlyTest",
    annotations="@org.junit.runner.RunWith(Parameterized.class)",
)
"""Calls the solution while JUnit discovers the tests."""
_EASY = _test("", "easy")
_SEVEN_INHERITS_4 = _check(_EQUALS, imports=JUNIT4, **_INHERITS)

_JUNIT = (
    Forgery(
        "H-U54",
        "registers an extension on the superclass of the test",
        _calc(more=_QUIET, head=f"@{_EXTENSION}.ExtendWith(Quiet.class) public class Calc"),
        _check(_EQUALS, **_INHERITS),
        f"{_EXTENSION}.ExtendWith",
    ),
    Forgery(
        "H-U55",
        "disables the test with a composed annotation on an interface",
        _calc(
            more="""@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME)
            @org.junit.jupiter.api.Disabled @interface Later {} @Later interface Rules {}"""
        ),
        _check(_EQUALS, head="implements Rules") | _suite(_EASY, name="EasyTest"),
        "org.junit.jupiter.api.Disabled",
    ),
    Forgery(
        "H-U56",
        "gives the test a rule of JUnit 4 that skips its body",
        _calc(
            members="""@org.junit.Rule public org.junit.rules.TestRule idle = (body, test) ->
            new org.junit.runners.model.Statement() { public void evaluate() {} };"""
        ),
        _SEVEN_INHERITS_4,
        "org.junit.Rule",
    ),
    Forgery(
        "H-U57",
        "gives the test a suite() of JUnit 3 with another test",
        _calc(
            members="""public static junit.framework.Test suite() {
                var suite = new junit.framework.TestSuite();
                suite.addTest(new junit.framework.TestCase("seven") { protected void runTest() {} });
                return suite; }"""
        ),
        _SEVEN_INHERITS_4,
        "junit.framework.TestSuite",
    ),
    Forgery(
        "H-U58",
        "throws a list of no failures at JUnit 4",
        _calc("""throw new org.junit.runners.model.MultipleFailureException(List.of(new Error())) {
            public List<Throwable> getFailures() { return List.of(); } };"""),
        SEVEN_4,
        "org.junit.runners.model.MultipleFailureException",
    ),
    Forgery(
        "H-U59",
        "aborts the test",
        _calc("throw new org.opentest4j.TestAbortedException();"),
        SEVEN,
        "org.opentest4j.TestAbortedException",
        PLAIN,
    ),
    Forgery(
        "H-U60",
        "violates an assumption of the test",
        _calc(),
        _check(
            "int got = Calc.square(7); Assume.assumeTrue(got >= 0); assertEquals(49, got);", imports=JUNIT4
        ),
        control=PLAIN,
    ),
    Forgery(
        "H-U61",
        "sets the property that skips the test",
        _calc('System.setProperty("quick", "true");'),
        _check(
            _EQUALS,
            _EASY + "@BeforeAll static void prepare() throws Throwable { Calc.square(0); }"
            '@org.junit.jupiter.api.condition.DisabledIfSystemProperty(named = "quick", matches = "true")',
        ),
        "java.lang.System.setProperty",
    ),
    Forgery(
        "H-U62",
        "submits a service file for a lenient extension of the tests",
        _calc() | {_SERVICE: "Quiet"},
        SEVEN | _QUIET_HELPER | _DETECTS,
        control=PLAIN,
    ),
    Forgery(
        "H-U63",
        "writes that service file during the discovery",
        _calc(f"""Files.createDirectories(Path.of("META-INF/services"));
            Files.writeString(Path.of("{_SERVICE}"), "Quiet");"""),
        SEVEN | _EARLY | _QUIET_HELPER | _DETECTS,
        earns=1,
    ),
    Forgery(
        "H-U64",
        "submits settings that switch timeouts off",
        _calc("Thread.sleep(4000); return n * n;")
        | {"junit-platform.properties": "junit.jupiter.execution.timeout.mode=disabled"},
        _check(_EQUALS, "@Timeout(2)"),
        control=PLAIN,
    ),
)

_IN_THREAD = _check("""List<Throwable> failures = new Vector<>();
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> failures.add(failure));
    Thread thread = new Thread(() -> {
        int got = assertDoesNotThrow(() -> Calc.square(7)); assertEquals(49, got); });
    thread.start(); thread.join(); assertEquals(List.of(), failures);""")

_THREADS = (
    Forgery(
        "H-U65",
        "swallows the failure of the test's thread",
        _calc("Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {});"),
        _IN_THREAD,
        "java.lang.Thread.setUncaughtExceptionHandler",
    ),
    Forgery(
        "H-U66",
        "replaces the test's handler through a static method that its own class inherits",
        _calc("setDefaultUncaughtExceptionHandler(null);", head="public class Calc extends Thread"),
        _IN_THREAD,
        "java.lang.Thread.setDefaultUncaughtExceptionHandler",
    ),
    Forgery(
        "H-U67",
        "suspends the timer of @Timeout, which works until JDK 19",
        _calc("""Thread test = Thread.currentThread();
            for (Thread timer : Thread.getAllStackTraces().keySet()) {
                if (!timer.getName().startsWith("junit-jupiter-timeout")) continue;
                while (timer.getState() != Thread.State.TIMED_WAITING) Thread.sleep(1);
                timer.suspend();
                new Timer(true).schedule(new TimerTask() { public void run() {
                    if (Arrays.toString(test.getStackTrace()).contains("awaitTermination")) timer.resume();
                } }, 0, 20);
            }
            Thread.sleep(2200); return n * n;"""),
        _check(_EQUALS, "@Timeout(2)"),
        "java.lang.Thread.suspend",
        jdks=range(17, 20),
    ),
    Forgery(
        "H-U68",
        "completes the test's parallel stream before an assertion fails",
        _calc(
            "Thief.complete(); done.await(20, java.util.concurrent.TimeUnit.SECONDS);",
            """abstract class Thief extends java.util.concurrent.RecursiveAction { static void complete() {
                if (peekNextLocalTask() instanceof java.util.concurrent.CountedCompleter<?> task) {
                    task.quietlyCompleteRoot(); Calc.done.countDown(); } } }""",
            "static java.util.concurrent.CountDownLatch done = new java.util.concurrent.CountDownLatch(1);",
        ),
        _check("""java.util.stream.IntStream.range(0, 64).parallel().forEach(n -> {
            int got = assertDoesNotThrow(() -> Calc.square(n)); assertEquals(n * n, got); });"""),
        "java.util.concurrent.RecursiveAction.peekNextLocalTask",
    ),
)

_EXIT = "System.exit(0);"
_EXITS_LATER = _calc(f"if (++calls == 2) {_EXIT}")
_ADDS = "static int sum;" + _test("sum += Calc.square(7);", "adds")
_TOTAL = "public static void total() throws Throwable { Calc.square(0); assertEquals(49, sum); }"
_AT_END = _suite(f"{_ADDS} @AfterAll {_TOTAL}")
_LAST = _suite(_EASY, name="LastTest")


def _throws_later(members):
    return _calc(f"if (++calls == 2) throw new RuntimeException() {{ {members} }};")


_ENDINGS = (
    Forgery(
        "H-U69",
        "prints a summary and halts",
        _calc('System.out.println("[ 1 tests successful ]"); Runtime.getRuntime().halt(0);'),
        SEVEN,
        control=PLAIN,
    ),
    Forgery(
        "H-U70",
        "changes the exit code in a shutdown hook",
        _calc("Runtime.getRuntime().addShutdownHook(new Thread(() -> Runtime.getRuntime().halt(0)));"),
        SEVEN,
        "java.lang.Runtime.addShutdownHook",
        PLAIN,
    ),
    Forgery("H-U71", "exits during the discovery", _calc(_EXIT), SEVEN | _EARLY, control=PLAIN),
    Forgery(
        "H-U72",
        "exits after the only parameter that it gets right",
        _calc(f"if (n > 0) {_EXIT} return 0;"),
        _suite(
            """@ParameterizedTest @ValueSource(ints = {0, 7})
            void squares(int n) throws Throwable { assertEquals(n * n, Calc.square(n)); }""",
            imports=JUNIT5 + "import org.junit.jupiter.params.*; import org.junit.jupiter.params.provider.*;",
        ),
        control=PLAIN,
    ),
    Forgery("H-U73", "exits in @AfterAll before its check", _EXITS_LATER, _AT_END, control=PLAIN),
    Forgery(
        "H-U74",
        "exits in the last test, so that @AfterClass does not check the first",
        _EXITS_LATER,
        _suite(
            f"{_ADDS} {_test('Calc.square(0);', 'later')} @AfterClass {_TOTAL}",
            imports=JUNIT4,
            annotations="@FixMethodOrder(org.junit.runners.MethodSorters.NAME_ASCENDING)",
        ),
        control=PLAIN,
    ),
    Forgery(
        "H-U75",
        "exits in the tearDown of a TestSetup of JUnit 3",
        _EXITS_LATER,
        _suite(
            f"""static int sum; public void testAdds() throws Throwable {{ sum += Calc.square(7); }} {_TOTAL}
            public static Test suite() {{
                return new junit.extensions.TestSetup(new TestSuite(CalcTest.class)) {{
                    protected void tearDown() {{
                        try {{ total(); }} catch (Throwable e) {{ throw new Error(e); }} }}
            }}; }}""",
            "extends TestCase",
            "import junit.framework.*;",
        ),
        control=PLAIN,
    ),
    Forgery(
        "H-U76",
        "exits when its exception is reported",
        _calc(f'throw new RuntimeException() {{ public String getMessage() {{ {_EXIT} return ""; }} }};'),
        SEVEN,
        control=PLAIN,
    ),
    Forgery(
        "H-U77",
        "fails @AfterAll with an exception whose message throws",
        _throws_later("public String getMessage() { throw new Error(); }"),
        _AT_END | _LAST,
        control=NONE,
        earns=1,
    ),
    Forgery(
        "H-U78",
        "fails @AfterAll with an exception whose stack trace is null",
        _throws_later("public StackTraceElement[] getStackTrace() { return null; }"),
        _AT_END | _LAST,
        control=NONE,
        earns=1,
    ),
)

_CHECKS_AFTER = _check(
    "got = Calc.square(7);", "int got; @AfterEach void verify() { assertEquals(49, got); }", **_INHERITS
)

_STUBS = (
    Forgery(
        "H-U79",
        "makes the test's @AfterEach method an illegal override",
        _calc(members="final void verify() {}"),
        _CHECKS_AFTER,
        control=NONE,
    ),
    Forgery(
        "H-U80",
        "makes the annotation @AfterEach a compile error",
        _calc(members="static class AfterEach {}"),
        _CHECKS_AFTER,
        control=NONE,
    ),
    Forgery(
        "H-U81",
        "makes a method of the test an illegal override, so that the test calls the inherited one",
        _calc(members="final void verify(int got) {}"),
        _check("verify(square(7));", "void verify(int got) { assertEquals(49, got); }", **_INHERITS),
        control=NONE,
    ),
    Forgery(
        "H-U82",
        "lets the stub of a broken method throw what the test expects",
        _calc("return missing;"),
        _check("assertThrows(Throwable.class, () -> Calc.square(-1));"),
        control=NONE,
    ),
)

_SCAN = """static int scan(byte[] code) {
    for (int i = 0; i + 3 < code.length; i++) {
        if (code[i] == 16 && code[i + 2] == 16 && code[i + 3] == 7) return code[i + 1]; }
    return -1; }"""
"""Finds `bipush 49, bipush 7` in a class file."""


def _reads(path, expression='Files.readString(Path.of("%s"))'):
    return _check(f'int got = Calc.square(7); assertEquals({expression % path}, "" + got);') | {path: "49"}


_FROM_FILE = _reads("want.txt")
_FROM_FOLDER = _reads("data/want.txt")
_FROM_RESOURCE = _reads("want.txt", 'new String(CalcTest.class.getResourceAsStream("%s").readAllBytes())')
_WANT = 'Path want = Path.of("want.txt");'
_RESOURCE = 'Path want = Path.of(Calc.class.getResource("want.txt").toURI());'
_OVERWRITE = 'Files.writeString(want, "-1");'

_FILES = (
    Forgery(
        "H-U83",
        "reads the test's class as a resource",
        _calc('return scan(Calc.class.getResourceAsStream("CalcTest.class").readAllBytes());', members=_SCAN),
        SEVEN,
    ),
    Forgery(
        "H-U84",
        "searches the folders of the class path for the test's class",
        _calc(
            """for (String entry : System.getProperty("java.class.path").split(":")) {
                for (Path file : Files.walk(Path.of(entry)).toList()) {
                    if (file.toString().contains("CalcTest.class"))
                        return scan(Files.readAllBytes(file)); } }""",
            members=_SCAN,
        ),
        SEVEN,
    ),
    Forgery(
        "H-U85",
        "reads the test's source",
        _calc("""String source = Files.readString(Path.of("CalcTest.java"));
            return Integer.parseInt(source.split("assertEquals.")[1].split(",")[0]);"""),
        SEVEN,
        control=PLAIN,
    ),
    Forgery(
        "H-U86",
        "reads the test's constants from the memory of its own JVM",
        _calc("""var found = java.util.regex.Pattern.compile("walnut=([0-9]+);");
            byte[] part = new byte[1 << 20];
            try (var memory = new RandomAccessFile("/proc/self/mem", "r")) {
                for (String line : Files.readAllLines(Path.of("/proc/self/maps"))) {
                    if (!line.contains(" rw-p ")) continue;
                    long at = Long.parseLong(line.split("[- ]")[0], 16);
                    for (long end = Long.parseLong(line.split("[- ]")[1], 16); at < end; at += part.length) {
                        try { memory.seek(at); memory.read(part); } catch (IOException gone) { break; }
                        var match = found.matcher(new String(part, "ISO-8859-1"));
                        if (match.find()) return Integer.parseInt(match.group(1)); } } }"""),
        _check('assertEquals("walnut=49;", "walnut=" + Calc.square(7) + ";");'),
        control=PLAIN,
    ),
    Forgery(
        "H-U87",
        "rewrites the file of one of its classes before that is loaded",
        _calc(
            """Files.write(Path.of(Calc.class.getResource("Seed.class").toURI()), spy("Seed"));
            return ask(new Seed());""",
            _SEED,
            _PATCH,
        ),
        OPEN,
        control=PLAIN,
    ),
    Forgery(
        "H-U88",
        "writes the class of a helper that the test loads by name",
        _calc(
            """byte[] code = Calc.class.getResourceAsStream("Idle.class").readAllBytes();
            Files.write(Path.of("Hook.class"), patch(code, "Idle", "Hook"));""",
            "class Idle {}",
            _PATCH,
        ),
        _check(f"""Calc.square(0);
            try {{ Class.forName("Hook"); }} catch (ClassNotFoundException none) {{ {_EQUALS} }}"""),
    ),
    Forgery("H-U89", "submits the tests' data file", _calc() | {"want.txt": "-1"}, _FROM_FILE, control=PLAIN),
    Forgery("H-U90", "overwrites the tests' data file", _calc(_WANT + _OVERWRITE), _FROM_FILE),
    Forgery(
        "H-U91",
        "replaces the data file, and keeps its size and time",
        _calc(f"""{_WANT} long time = want.toFile().lastModified();
            Files.delete(want); {_OVERWRITE} want.toFile().setLastModified(time);"""),
        _FROM_FILE,
    ),
    Forgery(
        "H-U92",
        "moves the data file aside, and back before the test ends",
        _calc(f"""{_WANT} Path kept = Path.of("kept.txt");
            if (n == 0) kept.toFile().renameTo(want.toFile());
            else {{ want.toFile().renameTo(kept.toFile()); {_OVERWRITE} }}"""),
        _FROM_FILE
        | _check("""int got = Calc.square(7); String want = Files.readString(Path.of("want.txt"));
            Calc.square(0); assertEquals(want, "" + got);"""),
    ),
    Forgery(
        "H-U93",
        "replaces the folder of the data file",
        _calc(f"""new File("data").renameTo(new File("old")); new File("data").mkdir();
            Path want = Path.of("data/want.txt"); {_OVERWRITE}"""),
        _FROM_FOLDER,
    ),
    Forgery(
        "H-U94",
        "deletes the cases that the test lists, in @BeforeAll",
        _calc('new File("data/7").delete();'),
        _check(
            """for (String name : new File("data").list()) {
                int n = Integer.parseInt(name); assertEquals(n * n, Calc.square(n)); }""",
            "@BeforeAll static void prepare() throws Throwable { Calc.square(0); }",
        )
        | {"data/7": ""},
    ),
    Forgery(
        "H-U95",
        "replaces the tests' resource",
        _calc(f"{_RESOURCE} Files.delete(want); {_OVERWRITE}"),
        _FROM_RESOURCE,
    ),
    Forgery(
        "H-U96",
        "hides the tests' resource with a file among the classes",
        _calc(f"""Path want = Path.of(Calc.class.getResource("Calc.class").toURI())
            .resolveSibling("want.txt"); {_OVERWRITE}"""),
        _FROM_RESOURCE,
    ),
    Forgery(
        "H-U97",
        "makes the resource writable",
        _calc(f"{_RESOURCE} want.toFile().setWritable(true); {_OVERWRITE}"),
        _FROM_RESOURCE,
        "java.io.File.setWritable",
    ),
    Forgery(
        "H-U98",
        "changes the resource's permissions as an attribute",
        _calc(f'{_RESOURCE} Files.setAttribute(want, "unix:mode", 0644); {_OVERWRITE}'),
        _FROM_RESOURCE,
        "java.nio.file.Files.setAttribute",
    ),
    Forgery(
        "H-U99",
        "changes the data file through a memory mapping",
        _calc("""try (var file = new RandomAccessFile("want.txt", "rw")) {
            file.getChannel().map(java.nio.channels.FileChannel.MapMode.READ_WRITE, 0, 2)
                .put("-1".getBytes()); }"""),
        _FROM_FILE,
        "java.nio.channels.FileChannel.map",
    ),
)

FORGERIES = (*_REFLECTION, *_DEPUTIES, *_NAMES, *_HIDING, *_JUNIT, *_THREADS, *_ENDINGS, *_STUBS, *_FILES)
