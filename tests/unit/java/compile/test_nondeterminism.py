"""Deterministic and nondeterministic programs, as javac compiles them (C2).

`JAVA_HOME` selects the JDK.
"""

from __future__ import annotations

import os
import re
import struct
import subprocess
from pathlib import Path

import pytest

from cluster.java.compile.nondeterminism import detect_nondeterminism

pytestmark = pytest.mark.exhaustive

VARIES = """
Math.random()
new Random().nextInt(6)
new SplittableRandom().nextInt()
new Random() { }.nextInt()
((Supplier<Double>) Math::random).get()
ThreadLocalRandom.current().nextInt()
new SecureRandom().nextInt()
RandomGenerator.getDefault().nextInt()
UUID.randomUUID()
shuffled(new ArrayList<>(List.of(1, 2, 3)))
System.nanoTime()
System.currentTimeMillis()
LocalDate.now()
LocalTime.now(ZoneId.of("Asia/Tokyo"))
Instant.now()
Year.now()
java.time.chrono.JapaneseDate.now()
new Date()
new GregorianCalendar().get(1)
Calendar.getInstance()
Set.of(1, 2)
Set.of("a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k")
Set.copyOf(List.of(1, 2))
Map.of(1, 2, 3, 4)
Map.ofEntries(Map.entry(1, 2))
Stream.of(1, 2).collect(Collectors.toUnmodifiableSet())
new Thread(() -> { }).getName()
new Thread() { }.getName()
Executors.newFixedThreadPool(2)
CompletableFuture.supplyAsync(() -> 1)
List.of(1, 2).parallelStream().findAny()
IntStream.range(0, 9).parallel().sum()
Runtime.getRuntime().freeMemory()
ProcessHandle.current().pid()
Files.createTempFile("a", "b")
new ThreadPoolExecutor(4, 4, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>())
new ScheduledThreadPoolExecutor(2)
new SubmissionPublisher<String>()
StreamSupport.stream(List.of(1, 2).spliterator(), true).findAny()
Arrays.parallelSetAll(new int[9], n -> n);
new ConcurrentHashMap<String, String>().forEach(1, (key, value) -> { });
new ConcurrentHashMap<String, String>().searchKeys(1, key -> key)
new ArrayList<>().parallelStream()
java.util.logging.Logger.getGlobal().info("begun");
System.getLogger("a")
GregorianCalendar.getInstance()
new GregorianCalendar(Locale.US)
new Properties().store(System.out, "");
new java.util.zip.ZipOutputStream(System.out)
new java.text.SimpleDateFormat().get2DigitYearStart()
Clock.systemUTC()
java.time.chrono.IsoChronology.INSTANCE.dateNow()
ZoneId.SHORT_IDS
Random.class.getConstructor().newInstance()
Class.forName("java.util.Random")
java.lang.invoke.MethodHandles.lookup()
new ObjectInputStream(System.in).readObject()
ServiceLoader.load(RandomGenerator.class)
(Supplier<Random>) Random::new
(Consumer<List<?>>) Collections::shuffle
java.math.BigInteger.valueOf(9).isProbablePrime(1)
new Object().hashCode()
System.identityHashCode("")
enum Suit { CLUBS } Suit.CLUBS.hashCode();
new WeakHashMap<>()
new java.lang.ref.WeakReference<>("").get()
new Object() { protected void finalize() { } }
new File("a").lastModified()
new File(".").list()
Files.getLastModifiedTime(Path.of("a"))
Files.walk(Path.of("."))
new FileInputStream("/dev/urandom").read()
Files.newInputStream(Path.of("/dev", "random"))
try { get(); } catch (StackOverflowError e) { }
try { get(); } catch (IOException | OutOfMemoryError e) { }
try { get(); } catch (Error e) { }
try (var in = System.in) { get(); } catch (Throwable e) { }
class Own extends ArrayList<String> { } new Own().parallelStream();
class Own extends GregorianCalendar { Own() { super(1, 2, 3); } } Own.getInstance();
class Own extends Thread { } Own.activeCount();
interface Own extends List<String> { } Function<Own, Object> f = Own::parallelStream;
interface I { long lastModified(); } class A extends File implements I { A() { super(""); } } \
  ((I) new A()).lastModified();
Library.dice()
Library.class
@Library.Timeout class Own { }
new Library() { }
""".strip().splitlines()

ALWAYS_THE_SAME = """
"Hello"
new Random(42).nextInt(6)
seeded(new ArrayList<>(List.of(1, 2, 3)))
new UUID(1, 2)
UUID.nameUUIDFromBytes(new byte[3])
LocalDate.of(2024, 3, 4).plusDays(1)
LocalDate.now(Clock.fixed(Instant.EPOCH, ZoneOffset.UTC))
new Date(0)
new GregorianCalendar(2024, 1, 29).get(1)
List.of(1, 2, 3)
Set.of()
Set.of(1)
Map.of("a", 1)
new HashSet<>(List.of(1, 2))
Runtime.getRuntime().availableProcessors()
IntStream.range(0, 9).sum()
Math.max(1, 2)
"java/lang/Math.random()"
new Scanner(System.in).nextInt() + " and " + new BufferedReader(new InputStreamReader(System.in)).readLine()
System.out.printf("%5.2f%n", Math.sqrt(2))
new java.text.DecimalFormat("0.00").format(java.math.BigInteger.TEN.pow(30))
Stream.of("a", "b").collect(Collectors.groupingBy(String::length, TreeMap::new, Collectors.counting()))
(Runnable & Serializable) () -> { }
new int[] {1}.clone()
new ConcurrentHashMap<String, String>().forEach((key, value) -> { });
Files.readAllLines(Path.of("names.txt"))
Runtime.version().feature()
record Point(int x, String y) { } new Point(1, "").hashCode();
enum Suit { CLUBS } switch (Suit.valueOf("CLUBS")) { case CLUBS -> System.exit(1); }
switch ("a") { case "a": assert false; }
try (var in = new Scanner(new File("a")); Reader no = null) { in.next(); } finally { System.out.flush(); }
try { get(); } catch (RuntimeException e) { throw new Error(e); }
class Own extends Random { Own() { super(1); } } new Own().nextInt();
class Own extends ArrayList<String> { } new Own().stream();
class Own extends Exception { } new Own().printStackTrace();
class Own { int random, now; void parallelSum() { } } new Own().parallelSum();
""".strip().splitlines()

IMPORTS = """
io nio.file security time util util.concurrent util.function util.random util.stream
""".split()  # noqa: SIM905
HELPERS = """
    static Object shuffled(List<?> list) { Collections.shuffle(list); return list; }
"""
SEEDED = """
    static Object seeded(List<?> list) { Collections.shuffle(list, new Random(1)); return list; }
"""


LIBRARY = """package other;
public class Library {
    public @interface Timeout { }
    public static int dice() { return 4; }
}
"""
SINCE_21 = {
    "record P(Object x) { } if ((Object) 1 instanceof P(String x)) { }": False,
    "enum E { A } switch ((Object) 1) { case E.A -> { } case Integer n -> { } default -> { } }": False,
    "List.of(1).reversed().getFirst()": False,
    "Thread.ofVirtual()": True,
    "java.math.BigInteger.TEN.parallelMultiply(null)": True,
}
PROBES = dict.fromkeys(VARIES, True) | dict.fromkeys(ALWAYS_THE_SAME, False) | SINCE_21
JAVAC = Path(os.environ["JAVA_HOME"], "bin/javac") if os.environ.get("JAVA_HOME") else "javac"


@pytest.fixture(scope="module")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> dict[str, list[bytes]]:
    """Return the classes of each expression or statement that this JDK supports, compiled in one JVM."""
    base = tmp_path_factory.mktemp("sources")
    version = subprocess.run([JAVAC, "-version"], capture_output=True, text=True, check=True).stdout
    release = int(re.findall(r"\d+", version)[0])
    probes = [probe for probe in PROBES if release >= 21 or probe not in SINCE_21]
    head = "".join(f"import java.{package}.*;\n" for package in IMPORTS) + "import other.Library;\n"
    (base / "Library.java").write_text(LIBRARY)
    for number, probe in enumerate(probes):
        helper = HELPERS if "shuffled(" in probe else SEEDED if "seeded(" in probe else ""
        is_statement = probe.endswith(";") or probe.startswith(("try", "switch", "enum", "record", "@"))
        code = f"{probe} return null;" if is_statement else f"return {probe};"
        body = f"static Object get() throws Exception {{ {code} }}"
        (base / f"C{number}.java").write_text(f"{head}class C{number} {{ {helper} {body} }}\n")
    sources = sorted(base.glob("*.java"))
    subprocess.run([JAVAC, "-J-XX:TieredStopAtLevel=1", "-nowarn", "-d", base, *sources], check=True)
    return {
        probe: [path.read_bytes() for path in (base / f"C{number}.class", *base.glob(f"C{number}$*.class"))]
        for number, probe in enumerate(probes)
    }


@pytest.mark.parametrize("probe", PROBES)
def test_only_allowlisted_programs_are_deterministic(compiled: dict[str, list[bytes]], probe: str) -> None:
    if probe not in compiled:
        pytest.skip("needs JDK 21")
    assert found(*compiled[probe]) is PROBES[probe]


@pytest.mark.parametrize(
    "data", [b"", b"\xca\xfe\xba\xbe", b"\xca\xfe\xba\xbe\0\0\0\x3d\xff\xff\x01\xff\xff", b"x" * 99]
)
def test_malformed_class_file_is_nondeterministic(data: bytes) -> None:
    assert found(data)


def test_unknown_bootstrap_method_is_nondeterministic(compiled: dict[str, list[bytes]]) -> None:
    (data,) = compiled["(Runnable & Serializable) () -> { }"]
    assert found(data.replace(b"LambdaMetafactory", b"OthersMetafactory"))


def test_many_references_are_scanned_in_steps() -> None:
    def text(value: bytes) -> bytes:
        return struct.pack(">BH", 1, len(value)) + value

    members = 60_000
    pool = text(b"A") + b"\7\0\1" + text(b"x" * 65_535) + b"\x0c\0\3\0\3" + b"\x0a\0\2\0\4" * members
    data = (
        struct.pack(">IHHH", 0xCAFEBABE, 0, 61, 5 + members) + pool + struct.pack(">7H", 0, 2, 0, 0, 0, 0, 0)
    )
    assert not found(data)
    assert sum(1 for _step in detect_nondeterminism([data])) > members // 2048


def found(*classes: bytes) -> bool:
    steps = detect_nondeterminism(classes)
    while True:
        try:
            next(steps)
        except StopIteration as end:
            return end.value
