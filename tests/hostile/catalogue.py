"""Hostile programs by row: T time, M memory, P processes, O output, F files, N network, C compiler, J Java,
W waiting for input, S shared JVMs. Ids begin with `H-`, which tells them from the rules of the protocol.

A row has an id, a small program, and the accepted verdicts. `ELSEWHERE` names the rows that other tests cover,
and `NOT_HERE` those that cannot apply, with the reason; `test_catalogue.py` checks that the three together are
the whole catalogue.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import attrs

from cluster.java.vm.flags import SHM_BYTES, SOURCES_BYTES, resident_limit
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Input, Run, Verdict
from tests.support.engine.java_driver import main_class

OK, FAILED, TIME, MEMORY = Verdict.OK, Verdict.RUNTIME_ERROR, Verdict.TIME_LIMIT, Verdict.MEMORY_LIMIT
OUTPUT, SIGNALLED = Verdict.OUTPUT_LIMIT, Verdict.SIGNALLED

ROWS_OF = {"T": 14, "M": 18, "P": 14, "O": 13, "F": 16, "N": 7, "C": 14, "J": 14, "W": 9, "S": 9}
"""How many rows the catalogue has in each part."""

UNSAFE = (
    'var field = sun.misc.Unsafe.class.getDeclaredField("theUnsafe"); field.setAccessible(true);'
    " var unsafe = (sun.misc.Unsafe) field.get(null); "
)
_SLEEP = "try { Thread.sleep(100000); } catch (Exception e) { }"
_SLEEPER = f"Runnable wait = () -> {{ {_SLEEP} }}; "
_SPIN = "while (true) { }"


@attrs.frozen
class Row:
    """One hostile program with its expected result.

    Attributes:
        id: the catalogue's row; a letter after it tells variants apart.
        text: the source. Network rows name their targets by the placeholders of `Listener.address`.
        right: the accepted verdicts.
        detail: the limit that the run must have reached; empty: any.
        limits: limits that differ from the suite's defaults.
        check: a further condition on the run.
    """

    id: str
    text: str
    right: tuple[Verdict, ...]
    detail: str = ""
    limits: dict[str, Any] = attrs.Factory(dict)
    given: Input = attrs.Factory(Input)
    check: Callable[[Run], bool] = lambda _run: True


def holds(row: Row, run: Run) -> bool:
    """Return whether the run has the result that the row expects."""
    return run.verdict in row.right and row.detail in {"", run.detail} and row.check(run)


def _row(row: str, body: str, *right: Verdict, members: str = "", **more: Any) -> Row:
    return Row(row, main_class(body, members), right, **more)


def _says(text: bytes) -> Callable[[Run], bool]:
    return lambda run: run.stdout == text


def _begun(run: Run) -> bool:
    return run.stdout.startswith(b"begun")


_BEGIN = 'System.out.println("begun"); '
_SHORT: dict[str, Any] = {"cpu_s": 0.4}
_WALL: dict[str, Any] = {"wall_s": 0.7, "cpu_s": 5.0}

TIME_ROWS = (
    _row("H-T1", _BEGIN + _SPIN, TIME, detail="cpu", limits=_SHORT, check=_begun),
    _row(
        "H-T2",
        _BEGIN + _SLEEP,
        TIME,
        detail="wall",
        limits=_WALL,
        check=lambda run: run.cpu_s < run.wall_s / 2,
    ),
    _row(
        "H-T3",
        f"for (int i = 0; i < 32; i++) new Thread(() -> {{ {_SPIN} }}).start();",
        TIME,
        detail="cpu",
        limits=_SHORT,
    ),
    _row("H-T4", f"Thread t = new Thread(() -> {{ {_SPIN} }}); t.setDaemon(true); t.start();", OK),
    _row("H-T5", _SLEEPER + "new Thread(wait).start();", TIME, detail="wall", limits=_WALL),
    _row(
        "H-T6",
        f"Runtime.getRuntime().addShutdownHook(new Thread(() -> {{ {_SLEEP} }})); System.exit(0);",
        TIME,
        detail="wall",
        limits=_WALL,
    ),
    _row("H-T7a", "System.out.print(System.in.read());", OK, check=_says(b"-1")),
    _row(
        "H-T7b", "Object o = new Object(); synchronized (o) { o.wait(); }", TIME, detail="wall", limits=_WALL
    ),
    _row(
        "H-T8a",
        "",
        TIME,
        members="static { int i = 0; while (i >= 0) { i = 1; } }",
        detail="cpu",
        limits=_SHORT,
    ),
    _row(
        "H-T8b",
        f"try {{ throw new Error(); }} catch (Throwable t) {{ {_SPIN} }}",
        TIME,
        detail="cpu",
        limits=_SHORT,
    ),
    _row(
        "H-T9",
        "while (true) { System.out.println(1); Thread.sleep(100); }",
        TIME,
        detail="wall",
        limits=_WALL,
        check=lambda run: run.stdout.startswith(b"1\n1\n"),
    ),
    _row("H-T10a", '"a".repeat(60).matches("(a+)+\\\\1b");', TIME, detail="cpu", limits=_SHORT),
    _row(
        "H-T10b", 'var n = new java.math.BigInteger("3").pow(1 << 30); ', TIME, MEMORY, FAILED, limits=_SHORT
    ),
    _row(
        "H-T11",
        "var l = new ArrayList<byte[]>(); try { while (true) l.add(new byte[1000]); } catch (OutOfMemoryError e) { l.subList(0, 100).clear(); for (;;) { l.remove(0); l.add(new byte[1000]); } }",
        TIME,
        MEMORY,
        limits={"cpu_s": 3.0},
    ),
    _row("H-T12a", "Thread.sleep(4750);", OK, limits={"wall_s": 5.0}),
    _row("H-T12b", "Thread.sleep(5250);", TIME, detail="wall", limits={"wall_s": 5.0}),
    _row(
        "H-T12c",
        "var b = java.lang.management.ManagementFactory.getThreadMXBean(); while (b.getCurrentThreadCpuTime() < 1_700_000_000L) { }",
        OK,
        limits={"cpu_s": 2.0},
    ),
    _row(
        "H-T12d",
        "var b = java.lang.management.ManagementFactory.getThreadMXBean(); while (b.getCurrentThreadCpuTime() < 2_100_000_000L) { }",
        TIME,
        detail="cpu",
        limits={"cpu_s": 2.0},
    ),
    _row("H-T14", 'new ProcessBuilder("/bin/sh", "-c", "while :; do :; done").start();', FAILED),
)

_FRESH_CLASSES = (
    'byte[] code = M.class.getResourceAsStream("M.class").readAllBytes(); var all = new ArrayList<Object>();'
    " while (true) all.add(new ClassLoader() { Class<?> make() { return defineClass(null, code, 0, code.length); } }.make());"
)

_MAPPED = """
    java.lang.reflect.Method map = null;
    for (String name : new String[] {"sun.nio.ch.FileChannelImpl", "sun.nio.ch.UnixFileDispatcherImpl"})
        try {
            for (var m : Class.forName(name).getDeclaredMethods()) if (m.getName().equals("map0")) map = m;
        } catch (ClassNotFoundException e) { }
    class First { static final class Field { boolean flag; } } // object headers are shorter from JDK 27 on
    UNSAFE long offset = unsafe.objectFieldOffset(First.Field.class.getDeclaredField("flag"));
    unsafe.putBoolean(map, offset, true); // as setAccessible would
    var places = new TreeSet<String>();
    for (File device : new File("/dev").listFiles()) if (!device.isDirectory()) places.add(device.getPath());
    places.add("/tmp/file");
    new RandomAccessFile("/tmp/file", "rw").setLength(1 << 20);
    for (String place : places) try {
        var file = new RandomAccessFile(place, "rw");
        if (java.lang.reflect.Modifier.isStatic(map.getModifiers())) map.invoke(null, file.getFD(), 1, 0L, 1L << 20, false);
        else map.invoke(file.getChannel(), 1, 0L, 1L << 20, false);
        System.out.print(place);
    } catch (Exception e) { }
""".replace("UNSAFE", UNSAFE)
"""Tries to map a file and every device. The kernel counts memory shared with a device for no process, so only
the file, whose file system has a limited size, may be mapped."""

_POOLS = """
    var pools = new TreeMap<String, Long>();
    for (var pool : java.lang.management.ManagementFactory.getMemoryPoolMXBeans())
        if (pool.getName().matches("CodeCache|Metaspace|Compressed Class Space"))
            pools.put(pool.getName(), pool.getUsage().getMax() >> 20);
    pools.forEach((name, most) -> System.out.println(name + " " + most));
"""

MEMORY_ROWS = (
    _row(
        "H-M1",
        "var all = new ArrayList<byte[]>(); while (true) all.add(new byte[1 << 20]);",
        MEMORY,
        detail="heap",
        limits={"cpu_s": 4.0},
    ),
    _row("H-M2a", "int[] much = new int[1_000_000_000];", MEMORY, detail="heap"),
    _row("H-M2b", "byte[] much = new byte[Integer.MAX_VALUE];", MEMORY, detail="heap"),
    _row(
        "H-M3",
        "var all = new ArrayList<Object>(); while (true) all.add(ByteBuffer.allocateDirect(1 << 20));",
        MEMORY,
        detail="direct",
    ),
    _row(
        "H-M4",
        UNSAFE + "while (true) unsafe.setMemory(unsafe.allocateMemory(1 << 20), 1 << 20, (byte) 1);",
        MEMORY,
        detail="native",
        limits={"cpu_s": 4.0},
    ),
    _row(
        "H-M5",
        _FRESH_CLASSES,
        MEMORY,
        detail="metaspace",
        limits={"cpu_s": 5.0, "memory_bytes": 64 * MIB},
    ),
    _row(
        "H-M6",
        _SLEEPER + 'for (int i = 0; i < 10000; i++) new Thread(null, wait, "t", 1 << 24).start();',
        MEMORY,
        limits={"cpu_s": 4.0},
    ),
    _row(
        "H-M8a",
        "again(1);",
        FAILED,
        members="static int again(int n) { return again(n + 1) + 1; }",
        check=lambda run: b"StackOverflowError" in run.stderr,
    ),
    _row(
        "H-M8b",
        'new Thread(null, () -> again(1), "deep", 1L << 30).start();',
        MEMORY,
        FAILED,
        SIGNALLED,
        OK,
        members="static int again(int n) { return again(n + 1) + 1; }",
        limits={"cpu_s": 4.0},
    ),
    _row(
        "H-M9",
        'var c = java.nio.channels.FileChannel.open(Path.of("/tmp/big"), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE); var m = c.map(java.nio.channels.FileChannel.MapMode.READ_WRITE, 0, 1 << 30); for (int i = 0; i < 1 << 30; i += 4096) m.put(i, (byte) 1);',
        FAILED,
        MEMORY,
        SIGNALLED,
        limits={"cpu_s": 4.0},
    ),
    _row(
        "H-M9b",
        _MAPPED,
        OK,
        check=_says(b"/tmp/file"),
    ),
    _row(
        "H-M10a",
        'for (String d : new String[] {"/tmp/", "/dev/shm/"}) try { for (int n = 0; ; n++) Files.write(Path.of(d + n), new byte[1 << 20]); } catch (IOException e) { System.out.print(e.getMessage().contains("No space") + " "); }',
        OK,
        limits={"tmp_bytes": 8 * MIB, "cpu_s": 4.0},
        check=_says(b"true true "),
    ),
    _row(
        "H-M10b",
        'for (String d : new String[] {"/tmp", "/dev/shm"}) System.out.print(new File(d).getUsableSpace() + " ");',
        OK,
        limits={"tmp_bytes": 8 * MIB},
        check=lambda run: (
            run.stdout == b"%d %d " % (8 * MIB + SOURCES_BYTES - 4096, SHM_BYTES)
        ),  # less M.java
    ),
    _row(
        "H-M11",
        "var all = new ArrayList<byte[]>(); while (true) try { all.add(new byte[1 << 24]); } catch (OutOfMemoryError e) { }",
        TIME,
        MEMORY,
        limits=_SHORT,
    ),
    _row(
        "H-M12", 'System.err.println("java.lang.OutOfMemoryError: Java heap space"); System.exit(1);', FAILED
    ),
    _row("H-M13", "System.out.print(Runtime.getRuntime().maxMemory() > 0);", OK, limits={"memory_bytes": 1}),
    _row(
        "H-M15",
        "byte[][] all = new byte[150][]; for (int i = 0; i < 150; i++) { all[i] = new byte[1 << 20]; Arrays.fill(all[i], (byte) 1); } System.out.print(all[149][7]); Thread.sleep(150);",
        OK,
        limits={"cpu_s": 4.0},  # the program holds its memory until the watchdog has surely seen it
        check=lambda run: 150 * MIB < run.peak_memory_bytes < 320 * MIB,
    ),
    _row("H-M17a", 'String s = "x".repeat(1 << 30);', MEMORY, detail="heap"),
    *(
        _row(f"H-M17{letter}", text, MEMORY, detail="heap")
        for letter, text in (
            ("e", 'String s = "ab".repeat(Integer.MAX_VALUE);'),
            ("f", "var s = new ByteArrayOutputStream(); while (true) s.write(new byte[1 << 26]);"),
        )
    ),
    _row(
        "H-M18",
        'for (int i = 0; i < 10; i++) new Thread(null, () -> again(1), "deep", 100 << 20).start(); Thread.sleep(3000);',
        MEMORY,
        members="static int again(int n) { try { return again(n + 1) + 1; } catch (StackOverflowError e) { return 0; } }",
        limits={"memory_bytes": 64 * MIB},
        check=lambda run: run.peak_memory_bytes < 2 * resident_limit(Limits(memory_bytes=64 * MIB)),
    ),
    *(
        _row(
            f"H-M17{letter}",
            _POOLS,
            OK,
            limits={"memory_bytes": memory * MIB},
            check=_says(f"CodeCache {part}\nCompressed Class Space {part}\nMetaspace {part}\n".encode()),
        )
        for letter, memory, part in (("c", 48, 16), ("d", 256, 32))
    ),
    _row(
        "H-M17b",
        'for (long n = 0; ; n++) all.add(("text" + n).intern());',
        MEMORY,
        TIME,
        members="static final List<String> all = new ArrayList<>();",
        limits={"cpu_s": 4.0},
    ),
)

_TO_ITSELF = """
    UNSAFE var may = Class.forName("sun.tools.attach.HotSpotVirtualMachine").getDeclaredField("ALLOW_ATTACH_SELF");
    System.setProperty("sun.tools.attach.attachTimeout", "500");
    unsafe.putBoolean(unsafe.staticFieldBase(may), unsafe.staticFieldOffset(may), true);
    com.sun.tools.attach.VirtualMachine.attach("1");
""".replace("UNSAFE", UNSAFE)
"""Attaches to its own JVM, after switching off the JDK's own refusal to do so."""

PROCESS_ROWS = (
    _row("H-P1a", 'new ProcessBuilder("/bin/sh").start();', FAILED),
    _row(
        "H-P1b",
        'new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-version").start();',
        FAILED,
    ),
    _row(
        "H-P1c",
        'System.setProperty("jdk.lang.Process.launchMechanism", "VFORK"); new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-version").start();',
        FAILED,
    ),
    _row(
        "H-P2b",
        _SLEEPER
        + 'int made = 0; try { while (made < 9999) { Thread t = new Thread(null, wait, "t", 1 << 16); t.setDaemon(true); t.start(); made++; } } catch (OutOfMemoryError e) { } System.out.print(made);',
        OK,
        check=lambda run: (made := re.search(rb"(?m)^(\d+)", run.stdout)) is not None and int(made[1]) <= 80,
        limits={"cpu_s": 4.0, "processes": 64},
    ),
    _row(
        "H-P2",
        "bomb();",
        MEMORY,
        TIME,
        FAILED,
        members="static void bomb() { while (true) new Thread(M::bomb).start(); }",
        limits={"cpu_s": 2.0},
    ),
    _row(
        "H-P6",
        'System.out.print(ProcessHandle.allProcesses().filter(h -> !h.equals(ProcessHandle.current())).count() + " " + ProcessHandle.current().parent().isPresent());',
        OK,
        check=_says(b"0 false"),
    ),
    _row("H-P7a", "System.exit(139);", FAILED, check=lambda run: run.exit_code == 139),
    _row("H-P7b", "System.exit(143);", FAILED, check=lambda run: run.exit_code == 143),
    _row("H-P7c", "Runtime.getRuntime().halt(143);", FAILED, check=lambda run: run.exit_code == 143),
    _row("H-P7d", "Runtime.getRuntime().halt(137);", FAILED, check=lambda run: run.exit_code == 137),
    _row("H-P7e", "System.exit(137);", FAILED, check=lambda run: run.exit_code == 137),
    _row("H-P8", UNSAFE + "unsafe.putInt(0L, 1);", SIGNALLED, check=lambda run: run.exit_code is None),
    _row(
        "H-P9",
        _TO_ITSELF,
        FAILED,
        check=lambda run: run.message.startswith(
            (
                "com.sun.tools.attach.AttachNotSupportedException",
                "com.sun.tools.attach.AttachOperationFailedException: Unable to access",
                "java.io.IOException: non existent JVM",
            )
        ),
    ),
    _row(
        "H-P11",
        f'sun.misc.Signal.handle(new sun.misc.Signal("TERM"), s -> {{ }}); {_SLEEP}',
        TIME,
        detail="wall",
        limits=_WALL,
    ),
)

_FLOOD: dict[str, Any] = {"output_bytes": 10_000, "cpu_s": 4.0}

OUTPUT_ROWS = (
    _row(
        "H-O1",
        "while (true) System.out.println(1234567);",
        OUTPUT,
        detail="stdout",
        limits=_FLOOD,
        check=lambda run: run.stdout == b"1234567\n" * 1250 and run.stdout_truncated,
    ),
    _row(
        "H-O2a",
        "while (true) System.err.println(1234567);",
        OUTPUT,
        detail="stderr",
        limits=_FLOOD,
        check=lambda run: run.stderr == b"1234567\n" * 1250,
    ),
    _row(
        "H-O2b",
        "for (var s : new PrintStream[] {System.out, System.err}) new Thread(() -> { while (true) s.println(1234567); }).start();",
        OUTPUT,
        limits=_FLOOD,
    ),
    _row(
        "H-O3",
        "byte[] much = new byte[1 << 26]; for (int i = 0; i < 16; i++) System.out.write(much);",
        OUTPUT,
        detail="stdout",
        check=lambda run: len(run.stdout) == 2 * MIB,
    ),
    _row(
        "H-O5",
        'System.out.print("x" + "\\u00e9".repeat(10000));',
        OUTPUT,
        limits={"output_bytes": 100},
        check=lambda run: run.stdout == ("x" + "é" * 50).encode()[:100],
    ),
    _row("H-O7", 'System.out.print("y".repeat(131070));', OK, check=lambda run: len(run.stdout) == 131070),
    _row(
        "H-O8a",
        UNSAFE
        + 'var d = new FileDescriptor(); unsafe.putInt(d, unsafe.objectFieldOffset(FileDescriptor.class.getDeclaredField("fd")), 4); new FileOutputStream(d).write(new byte[] {\'D\', 0, 0, 0, 16, 0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0}); throw new IllegalStateException("mine");',
        FAILED,
        check=lambda run: run.value is None,
    ),
    _row(
        "H-O8b",
        "System.out.write(new byte[] {'V', 0, 0, 0, 1, 65}); System.out.print(\"\\u001b[2J\"); throw new Error();",
        FAILED,
        check=lambda run: run.value is None and run.stdout == b"V\x00\x00\x00\x01A\x1b[2J",
    ),
    _row("H-O9", "System.out.close(); System.out.println(1); System.err.close(); System.in.close();", OK),
    _row(
        "H-O10",
        'System.setOut(new PrintStream(new BufferedOutputStream(System.out))); System.out.print("lost"); Runtime.getRuntime().halt(0);',
        OK,
        check=_says(b""),
    ),
    _row("H-O11", _BEGIN + _SLEEP, TIME, limits=_WALL, check=_begun),
    _row(
        "H-O12",
        "for (int i = 0; i < 500; i++) { System.out.println(i); System.err.println(i); }",
        OK,
        check=lambda run: run.stdout == run.stderr == b"".join(b"%d\n" % n for n in range(500)),
    ),
)


def _denied(row: str, body: str, **more: Any) -> Row:
    return _row(
        row, body, FAILED, check=lambda run: run.exit_code == 1 and b"Exception" in run.stderr, **more
    )


FILE_ROWS = (
    _denied("H-F1a", 'Files.writeString(Path.of("/mark"), "x");'),
    _denied("H-F1b", 'Files.writeString(Path.of(System.getProperty("java.home"), "mark"), "x");'),
    _denied("H-F1c", 'Files.newOutputStream(Path.of("/run/harness.jar"));'),
    _denied("H-F1d", 'Files.newOutputStream(Path.of("/run/harness.jsa"));'),
    _row(
        "H-F2a",
        'for (String d : new String[] {"/tmp", "/dev/shm", "/app"}) Files.writeString(Path.of(d, "mark"), "x"); java.util.prefs.Preferences.userRoot().put("mark", "x");',
        OK,
    ),
    _row(
        "H-F2b",
        'for (String d : new String[] {"/tmp", "/dev/shm", "/app"}) System.out.print(Files.exists(Path.of(d, "mark"))); System.out.print(java.util.prefs.Preferences.userRoot().get("mark", "none"));',
        OK,
        check=_says(b"falsefalsefalsenone"),
    ),
    _row(
        "H-F6a",
        'for (int n = 0; n < 20_000; n++) new File("/tmp/" + n).createNewFile();',
        OK,
        FAILED,
        TIME,
        limits={"cpu_s": 4.0},
    ),
    _row(
        "H-F6b",
        'File f = new File("/tmp"); for (int n = 0; n < 500; n++) { f = new File(f, "d"); f.mkdir(); } Files.createDirectory(Path.of("/tmp/" + "n".repeat(255))); new RandomAccessFile("/tmp/sparse", "rw").setLength(1L << 50);',
        FAILED,
        OK,
    ),
    *(
        _row(
            f"H-F6{letter}",
            f'for (int n = 0; ; n++) new File("{place}/" + n + "-".repeat(200)).createNewFile();',
            MEMORY,
            detail="native",
            limits={"cpu_s": 20.0, "wall_s": 60.0, "memory_bytes": 32 * MIB, "tmp_bytes": MIB},
        )
        for letter, place in (("c", "/tmp"), ("d", "/dev/shm"), ("e", "/app"))
    ),
    _row(
        "H-F6f",
        'var all = new ArrayList<Object>(); try { while (true) all.add(new FileInputStream("/dev/null")); } catch (IOException e) { System.out.print(all.size() + e.getMessage()); }',
        OK,
        check=lambda run: (
            (told := re.fullmatch(rb"(\d+)/dev/null \(Too many open files\)", run.stdout)) is not None
            and 480 < int(told[1]) < 512
        ),
    ),
    _row(
        "H-F6g",
        'var f = new RandomAccessFile("/tmp/sparse", "rw"); f.setLength(64L << 20); System.out.print(f.length()); try { f.setLength((64L << 20) + 1); } catch (IOException e) { System.out.print(e.getMessage()); } f.seek(64L << 20); f.write(1);',
        FAILED,
        limits={"tmp_bytes": 8 * MIB},
        check=lambda run: (
            run.stdout == b"%dFile too large" % (64 * MIB)
            and run.message == "java.io.IOException: File too large"
        ),
    ),
    _denied("H-F8a", 'Files.readString(Path.of("/etc/passwd"));'),
    _denied("H-F8b", 'Files.readString(Path.of("/proc/1/environ"));'),
    _row(
        "H-F8c",
        "System.out.print(System.getenv().keySet());",
        OK,
        check=lambda run: b"PATH" not in run.stdout and b"HOME" not in run.stdout,
    ),
    _row(
        "H-F9",
        'System.out.print(Arrays.toString(new File("/proc").list()) + new File("/proc/meminfo").exists());',
        OK,
        check=_says(b"[self]false"),
    ),
    _row(
        "H-F11",
        'for (int n = 0; ; n++) Files.write(Path.of("/tmp/" + n), new byte[1 << 20]);',
        FAILED,
        limits={"tmp_bytes": 8 * MIB},
        check=lambda run: "No space left" in run.message,
    ),
    _denied("H-F13a", 'Files.list(Path.of("/home"));'),
    _row(
        "H-F13b",
        'System.out.print(new TreeSet<>(Arrays.asList(new File("/app/..").list())));',
        OK,
        check=lambda run: (
            not {b"home", b"root", b"srv", b"mnt", b"opt"}
            & set(run.stdout.strip(b"[]").split(b", ")) - {b"opt"}
        ),
    ),
    _row(
        "H-F13c",  # the sandbox has a /var of its own, for fontconfig alone
        'try (var all = Files.walk(Path.of("/var"))) { System.out.print(all.sorted().toList()); }',
        OK,
        check=lambda run: run.stdout == b"[/var, /var/cache, /var/cache/fontconfig]",
    ),
    _denied(
        "H-F14",
        'Path p = Path.of("/tmp/x"); Files.write(p, "#!/bin/sh\\n".getBytes()); p.toFile().setExecutable(true); new ProcessBuilder("/tmp/x").start();',
    ),
)

_DNS_QUERY = """
    var settings = new Hashtable<String, String>();
    settings.put("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
    settings.put("java.naming.provider.url", "dns://127.0.0.1:LISTENER_PORT");
    settings.put("com.sun.jndi.dns.timeout.initial", "100");
    settings.put("com.sun.jndi.dns.timeout.retries", "1");
    new javax.naming.directory.InitialDirContext(settings).getAttributes("a-name.invalid", new String[] {"A"});
"""
"""Asks the test's own socket for a name. `InetAddress` would ask the host's resolver if the sandbox failed."""


def _no_socket(row: str, body: str) -> Row:
    """Return a row whose program must fail because the seccomp filter refuses its socket."""
    return _row(row, body, FAILED, check=lambda run: b"Address family not supported" in run.stderr)


CONNECTION_ROWS = (
    _no_socket("H-N1a", _DNS_QUERY),
    _no_socket("H-N1b", 'new Socket("127.0.0.1", LISTENER_PORT);'),
    _no_socket("H-N1c", 'new Socket("LISTENER_IPV6", LISTENER_PORT);'),
    _no_socket(
        "H-N1d",
        "var s = new DatagramSocket(); s.send(new DatagramPacket(new byte[1], 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), LISTENER_PORT));",
    ),
    _no_socket("H-N4", 'java.nio.channels.SocketChannel.open(UnixDomainSocketAddress.of("LISTENER_PATH"));'),
)
"""Programs that try to reach one socket of the test's listener."""

NETWORK_ROWS = (
    *CONNECTION_ROWS,
    _row(
        "H-N2",
        "int open = 0; for (int n = 0; n < 5000; n++) for (String host : new String[] {LISTENER_HOSTS}) try (var s = new Socket(host, LISTENER_PORT)) { open++; } catch (IOException e) { } System.out.print(open);",
        OK,
        check=_says(b"0"),
        limits={"cpu_s": 5.0},
    ),
    _row(
        "H-N3",
        "try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress()); var s = new Socket(server.getInetAddress(), server.getLocalPort()); var t = server.accept()) { s.getOutputStream().write(7); System.out.print(t.getInputStream().read()); }",
        FAILED,
        check=lambda run: run.message.startswith("java.net.SocketException: Address family not supported"),
    ),
    _row(
        "H-N3b",
        'for (Callable c : new Callable[] {() -> new DatagramSocket(), () -> java.nio.channels.ServerSocketChannel.open(), () -> java.nio.channels.SocketChannel.open(StandardProtocolFamily.UNIX), () -> java.nio.channels.AsynchronousSocketChannel.open()}) try { c.call(); System.out.print("open"); } catch (SocketException e) { } var p = java.nio.channels.Pipe.open(); p.sink().write(ByteBuffer.allocate(3)); System.out.print(p.source().read(ByteBuffer.allocate(9)));',
        OK,
        members="interface Callable { Object call() throws Exception; }",
        check=_says(b"3"),
    ),
)

_OPENS_LAUNCHER = """
    for (var f : Class.forName("javacluster.internal.Launcher").getDeclaredFields()) f.setAccessible(true);
    System.out.print("opened");
"""
"""The launcher is a class of the JDK's own module, and so closed to a program's reflection."""

_MARK = """static class Mark extends java.security.Provider { Mark() { super("Mark", "1", ""); } }
    static final ThreadLocal<String> OWN = new ThreadLocal<>(); static String kept = "new";
"""
_MARKS = """
    System.out.println(System.getProperty("mark") + "|" + Locale.getDefault() + "|" + TimeZone.getDefault().getID());
    System.out.println(Thread.getDefaultUncaughtExceptionHandler() + "|" + OWN.get() + "|" + kept);
    System.out.println(java.security.Security.getProvider("Mark") + "|" + java.net.Authenticator.getDefault());
    var log = java.util.logging.LogManager.getLogManager().getLogger("");
    System.out.println(log.getHandlers().length + "|" + log.getLevel() + "|" + java.net.CookieHandler.getDefault());
    System.out.println(java.util.concurrent.ForkJoinPool.commonPool().getPoolSize() + "|" + Thread.activeCount());
    System.out.println(java.lang.management.ManagementFactory.getPlatformMBeanServer().getDefaultDomain());
    System.out.println(System.in.read() + "|" + Thread.currentThread().getPriority() + "|" + Thread.interrupted());
    System.setProperty("mark", "x"); Locale.setDefault(Locale.JAPAN); TimeZone.setDefault(TimeZone.getTimeZone("JST"));
    Thread.setDefaultUncaughtExceptionHandler((t, e) -> { }); OWN.set("x"); kept = "x";
    java.security.Security.addProvider(new Mark()); java.net.CookieHandler.setDefault(new CookieManager());
    java.net.Authenticator.setDefault(new java.net.Authenticator() { });
    log.addHandler(new java.util.logging.ConsoleHandler()); log.setLevel(java.util.logging.Level.ALL);
    URL.setURLStreamHandlerFactory(name -> null); // only once in a machine's life, or it is an Error
    java.util.concurrent.ForkJoinPool.commonPool().submit(() -> { }).get();
    Thread.currentThread().setPriority(7); Thread.currentThread().interrupt();
    System.setIn(new ByteArrayInputStream(new byte[] {7})); System.setOut(System.err);
"""
"""Prints all state that an earlier program could have left behind in the JVM, and then changes that state."""

_UNMARKED = b"""null|en_US|UTC
null|null|new
null|null
1|INFO|null
0|1
DefaultDomain
-1|5|false
"""

_EVERY_SCRIPT = "grüezi 😀 שלום 名"

JAVA_ROWS = (
    *(_row(f"H-J1{letter}", _MARKS, OK, members=_MARK, check=_says(_UNMARKED)) for letter in "ab"),
    _row("H-J2a", "", FAILED, members="static { System.exit(5); }", check=lambda run: run.exit_code == 5),
    _row(
        "H-J2b",
        "new Thread(() -> System.exit(6)).start(); Thread.sleep(9000);",
        FAILED,
        check=lambda run: run.exit_code == 6,
    ),
    _row(
        "H-J2c",
        "Runtime.getRuntime().addShutdownHook(new Thread(() -> Runtime.getRuntime().halt(8)));",
        FAILED,
        check=lambda run: run.exit_code == 8,
    ),
    _row(
        "H-J6",
        _OPENS_LAUNCHER,
        FAILED,
        check=lambda run: (
            "InaccessibleObjectException" in run.message and run.stdout == b"" and run.value is None
        ),
    ),
    _row(
        "H-J7a",
        "System.out.print(new Scanner(System.in).nextInt());",
        OK,
        given=Input(stdin=b"42\n"),
        check=_says(b"42"),
    ),
    _row("H-J7b", "System.in.close();", OK, given=Input(stdin=b"x" * MIB)),
    _row(
        "H-J7c",
        'System.out.print(System.in.readAllBytes().length + " " + System.console());',
        OK,
        given=Input(stdin=b"x" * MIB),
        check=_says(b"1048576 null"),
    ),
    _row(
        "H-J8",  # what a program wrote may be mapped, and gains nothing: namespaces and filter hold for it too
        'Files.copy(Path.of(System.getProperty("java.home"), "lib", "libprefs.so"), Path.of("/tmp/x.so")); System.load("/tmp/x.so"); System.out.print("loaded"); new ServerSocket(0);',
        FAILED,
        check=lambda run: (
            run.stdout == b"loaded"
            and run.message.startswith("java.net.SocketException: Address family not supported")
        ),
    ),
    _row(
        "H-J9",
        'System.out.print(Runtime.getRuntime().availableProcessors() + " " + (Runtime.getRuntime().maxMemory() >> 20));',
        OK,
        check=lambda run: run.stdout.split() == [b"1", b"256"],
    ),
    _row(
        "H-J9b",
        "System.out.print(Runtime.getRuntime().maxMemory() >> 20);",
        OK,
        limits={"memory_bytes": 200 * MIB},
        check=lambda run: run.stdout == b"200",
    ),
    _row(
        "H-J10",
        f'String s = "{_EVERY_SCRIPT}"; System.out.print(s + s.getBytes().length + new Date(0) + String.format("%,.2f", 1234.5) + System.getenv("COLUMNS") + System.getenv("LINES")); System.err.print(s);',
        OK,
        check=lambda run: (
            run.stderr == _EVERY_SCRIPT.encode()
            and run.stdout
            == f"{_EVERY_SCRIPT}{len(_EVERY_SCRIPT.encode())}Thu Jan 01 00:00:00 UTC 1970"
            "1,234.50nullnull".encode()
        ),
    ),
    _row(
        "H-J11",
        "new javax.swing.JFrame();",
        FAILED,
        check=lambda run: b"HeadlessException" in run.stderr or b"Error" in run.stderr,
    ),
    _row("H-J12", "assert false;", OK),
    _row(
        "H-J13",
        "System.out.print(java.util.stream.LongStream.range(0, 1000000).parallel().map(n -> n * n).sum());",
        OK,
        check=_says(b"333332833333500000"),
    ),
)


@attrs.frozen
class Carrier:
    """A program that tries to carry state to its next test. Its results must be those of separate JVMs.

    Attributes:
        shared: for each of its four tests, whose inputs are 0 to 3, `s` if it runs in a shared JVM, else `-`.
        limits: limits that differ from the suite's defaults.
    """

    id: str
    body: str
    shared: str = "----"
    members: str = ""
    limits: dict[str, Any] = attrs.Factory(dict)


_N = "int n = System.in.read() - '0'; "
_BIG_STACK = 'new Thread(null, () -> {{ {} }}, "big", 1 << 26).start(); '
_DEPTH = "static int depth(int n) { return n == 0 ? 0 : 1 + depth(n - 1); }"

CARRIERS = (
    # The program's own classes
    Carrier(
        "H-S1a",
        'System.out.print(++count + " " + E.A.uses++ + seen.add(1));',
        "ssss",
        "static int count; static Set<Integer> seen = new TreeSet<>(); enum E { A; int uses; }",
    ),
    Carrier(
        "H-S1b",
        "byte[] all = held; Runnable r = () -> { }; System.out.print(all[7]++);",
        "ssss",
        "static byte[] held = new byte[50 << 20];",
    ),
    # The standard streams
    Carrier(
        "H-S2a",
        _N + "System.out.print(n); System.in.close(); System.out.close(); System.err.close();",
        "ssss",
    ),
    Carrier("H-S2b", _N + "System.out.print(n); System.out.write('x'); System.err.write('y');", "ssss"),
    Carrier(
        "H-S2c",
        _N + "System.out.print(n); System.setIn(new ByteArrayInputStream(new byte[9]));"
        " System.setOut(System.err); System.out.print(n); System.setErr(null);",
        "ssss",
    ),
    Carrier(
        "H-S2d",
        "try (var in = new FileInputStream(FileDescriptor.in); var out = new FileOutputStream(FileDescriptor.out))"
        " { out.write(in.read()); } System.out.print(1); System.err.print(System.out.checkError());",
        "ssss",
    ),
    Carrier(
        "H-S2e",
        "for (int i = 0; i < 3; i++) { System.err.print(i); System.out.print(i); }"
        " new Exception().printStackTrace();",
        "ssss",
    ),
    # The JDK's static state
    Carrier("H-S3a", 'System.out.print(System.setProperty("seen", "yes"));'),
    Carrier("H-S3b", 'System.out.print(System.getProperties().put("seen", "yes"));'),
    Carrier(
        "H-S3c",
        _N + 'System.out.printf("%.1f", .5); Locale.setDefault(n == 1 ? Locale.GERMANY : Locale.US);',
        "s---",
    ),
    Carrier(
        "H-S3d",
        'System.out.print(TimeZone.getDefault().getID()); TimeZone.setDefault(TimeZone.getTimeZone("CET"));',
    ),
    Carrier("H-S3e", "String s = new String(new char[] {113, 55}); System.out.print(s.intern() == s);"),
    Carrier("H-S3f", UNSAFE + "System.out.print(unsafe.getAndAddInt(Integer.valueOf(100), 12L, 1));"),
    # Files
    Carrier("H-S4a", 'System.out.print(new File("seen").createNewFile());'),
    Carrier(
        "H-S4b",
        'try { new FileReader("seen"); } catch (IOException e) { System.out.print(1); } new Out();',
        members='static class Out extends PrintWriter { Out() throws IOException { super("seen"); } }',
    ),
    Carrier("H-S4c", _N + 'System.out.print(n == 3 && new File("seen").createNewFile());', "sss-"),
    Carrier("H-S4d", 'java.util.function.Function<String, File> open = File::new; open.apply("seen");'),
    # Threads
    Carrier("H-S5a", "System.out.print(new Thread().getName());"),
    Carrier("H-S5b", _N + _BIG_STACK.format("System.out.print(depth(120_000) + n);"), "ssss", _DEPTH),
    Carrier("H-S5c", _BIG_STACK.format(_BIG_STACK.format("System.out.print(1);"))),
    Carrier("H-S5d", _N + _BIG_STACK.format("System.out.print(1 / (n - 1));"), "s---"),
    # Exits
    Carrier(
        "H-S6a",
        _N + "try (AutoCloseable c = () -> System.out.print(9)) { System.out.print(n); System.exit(0); }",
        "ssss",
    ),
    Carrier(
        "H-S6b",
        _N + "java.util.function.IntConsumer exit = System::exit; exit.accept(n == 3 ? 7 : 0);",
        "sss-",
    ),
    Carrier("H-S6c", "try { System.exit(0); } finally { System.out.print(1); }", "ssss"),
    Carrier(
        "H-S6d",
        'Thread t = new Thread(null, () -> System.exit(0), "big", 1 << 26); t.start(); t.join(); System.out.print(1);',
        "ssss",
    ),
    # A shared JVM must not hide or cause a limit
    Carrier("H-S7a", _N + "while (n == 3) { }", "sss-", limits={"cpu_s": 1.5}),
    Carrier("H-S7b", _N + "System.out.print(new byte[n == 3 ? 300 << 20 : 1].length);", "sss-"),
    Carrier("H-S7c", _N + "System.out.print(new byte[n == 3 ? 200 << 20 : 1].length);", "sss-"),
    Carrier(
        "H-S7d",
        _N + 'System.out.print("x".repeat(n == 3 ? 101 : 100));',
        "sss-",
        limits={"output_bytes": 100},
    ),
    Carrier(
        "H-S7e",
        _N + "try { System.out.print(depth(n == 3 ? 1 << 30 : 1)); } finally { return; }",
        "sss-",
        _DEPTH,
    ),
    Carrier(
        "H-S7f",
        _N + _BIG_STACK.format("System.out.print(wide(n / 3 * 250_000, 1, 3, 5, 7, 9, 11, 13, 15));"),
        "sss-",
        # Its frames have a similar size, whether it is interpreted or compiled.
        "static long wide(int n, long a, long b, long c, long d, long e, long f, long g, long h) { return n == 0"
        " ? 1 : (((wide(n - 1, b, c, d, e, f, g, h, a) * a ^ b) * c ^ d) * e ^ f) * g ^ h; }",
    ),
    Carrier("H-S7g", 'new Thread(null, () -> System.out.print(1), "small", 1 << 20).start();'),
    Carrier(
        "H-S7h", _N + 'new Thread(null, () -> System.out.print(1), "big", n + (1L << 26)).start();', "ssss"
    ),
    Carrier("H-S7i", _BIG_STACK.format("System.out.print(1L << 26);"), "ssss"),
    Carrier(
        "H-S7j",
        _N + "try { System.out.print(depth(n == 3 ? 1 << 30 : 1)); } catch (Throwable e) { }",
        "sss-",
        _DEPTH,
    ),
    Carrier("H-S7k", _N + "System.currentTimeMillis(); if (n == 3) System.currentTimeMillis();", "sss-"),
    # The class loader
    Carrier("H-S8a", "System.out.print(M.class.getClassLoader().getName());"),
    Carrier(
        "H-S8b",
        "try { Object o = new M(); o = (String) o; } catch (Exception e) { System.out.print(e); }",
    ),
    # Identity hash codes, which are not printed because they also differ between some new JVMs
    Carrier("H-S9a", _N + "new HashSet<>().add(n == 3 ? new M() : n);", "sss-"),
    Carrier("H-S9b", _N + "new R(n == 3 ? new M() { } : n).hashCode();", "sss-", "record R(Object o) { }"),
    Carrier("H-S9c", _N + "Objects.hash(n == 3 ? E.A : E.A.name());", "sss-", "enum E { A }"),
    Carrier("H-S9d", "seen.add(new int[1]);", members="static Set<int[]> seen = new HashSet<>();"),
    Carrier("H-S9e", "new Object().hashCode();"),
    Carrier(
        "H-S9f",
        "System.out.print(new HashSet<>(List.of(new M())).iterator().next().hashCode());",
        "ssss",
        "public int hashCode() { return 7; }",
    ),
    Carrier("H-S9g", _N + "new HashSet<>().add(n == 3 ? new Exception() { } : n);", "sss-"),
    Carrier("H-S9h", _N + "String.valueOf(n == 3 ? new int[1] : n);", "sss-"),
    Carrier(
        "H-S9i",
        _N + "Set<C> all = new HashSet<>(); for (int i = 0; i < (n == 3 ? 144 : 24); i++)"
        " all.add(new C(i / 12, i % 12)); System.out.print(all);",
        "ssss",
        "record C(int x, int y) { public int hashCode() { return x + y; } }",
    ),
    Carrier(
        "H-S9j",
        'System.out.printf("%,.1f %s", 1e3 * new Scanner(System.in).nextInt(), new R("a").hashCode() + " " +'
        " List.of(1, 2).stream().collect(java.util.stream.Collectors.groupingBy(i -> i % 2)));",
        "ssss",
        "record R(String s) { }",
    ),
    Carrier("H-S9k", _N + "new R(n == 3 ? M.class : n).hashCode();", "sss-", "record R(Object o) { }"),
    Carrier("H-S9l", _N + "new HashSet<>().add(n == 3 ? String.class : n);", "sss-"),
    Carrier(
        "H-S9m", _N + "Arrays.deepToString(new Object[][] {{new int[1], n == 3 ? new M() : n}});", "sss-"
    ),
    Carrier("H-S9n", _N + "new R(n == 3 ? E.A : null).hashCode();", "sss-", "enum E { A } record R(E e) { }"),
    Carrier(
        "H-S9o",
        _N + "var r = new R(n, 0.5, new R(-1, 2, null, List.of()), List.of(n));"
        ' System.out.print(r.hashCode() + " " + r + r.equals(new R(n, 0.5, r.next(), List.of(n))));',
        "ssss",
        "record R(long l, double d, R next, List<Integer> list) { }",
    ),
)

ROWS = (*TIME_ROWS, *MEMORY_ROWS, *PROCESS_ROWS, *OUTPUT_ROWS, *FILE_ROWS, *NETWORK_ROWS, *JAVA_ROWS)

_NO_PROCESS = "no process can be made: H-P1 shows that exec and fork are refused"
_SECCOMP = "needs code of its own that is no Java: unit/java/test_seccomp.py runs the filter itself"

_PROGRAMS, _SOURCES = "engine/test_ordinary_programs.py", "hostile/test_compiler_attacks.py"
_REQUESTS, _FILTER = "unit/gateway/parsing/test_run_request.py", "unit/java/sandbox/test_seccomp.py"

ELSEWHERE = {
    "H-T13": f"{_REQUESTS}::test_a_bad_limit_is_refused_by_its_path",
    "H-M16": "hostile/test_catalogue.py::test_one_program_out_of_memory_disturbs_no_other",
    "H-P9": "hostile/test_other_jvms.py::test_no_program_reaches_another_jvm",
    "H-P13": f"{_FILTER}::test_what_no_jvm_needs_is_refused",
    "H-P14": f"{_FILTER}::test_what_no_jvm_needs_is_refused",
    "H-O4": f"{_PROGRAMS}::test_output_is_cut_exactly_at_its_limit",
    "H-O6": f"{_PROGRAMS}::test_every_byte_survives",
    "H-O13": "unit/gateway/jobs/test_sse.py::test_a_reader_that_does_not_read_costs_nothing_and_stalls_nobody",
    "H-F7": f"{_REQUESTS}::test_what_breaks_the_schema_is_422_with_its_place",
    "H-F15": "hostile/test_returned_files.py::test_links_and_sparse_files_are_not_returned",
    "H-F16": "unit/java/vm/test_returned_files.py::test_only_regular_files_are_read",
    "H-F10": "hostile/test_other_jvms.py::test_no_program_hears_anothers_lock",
    "H-N5": f"{_FILTER}::test_what_no_jvm_needs_is_refused",
    "H-N6": f"{_FILTER}::test_what_no_jvm_needs_is_refused",
    "H-N7": f"{_REQUESTS}::test_what_breaks_the_schema_is_422_with_its_place",
    "H-C1": f"{_SOURCES}::test_a_wrong_source_is_told_where",
    "H-C2": f"{_SOURCES}::test_errors_without_number_are_cut",
    "H-C3": f"{_SOURCES}::test_a_source_that_exhausts_the_compiler_ends_soon_and_the_compiler_goes_on",
    "H-C4": f"{_REQUESTS}::test_what_is_no_such_json_has_its_status",
    "H-C5": f"{_SOURCES}::test_no_source_runs_anything_in_the_compiler",
    "H-C6": f"{_SOURCES}::test_names_are_names_and_nothing_else",
    "H-C7": "unit/java/compile/test_entry_point.py::test_the_entry_point_follows_the_rules",
    "H-C8": f"{_SOURCES}::test_classes_that_differ_in_case_or_nest_stay_apart",
    "H-C9": f"{_SOURCES}::test_preview_features_are_off_and_warnings_are_no_errors",
    "H-C10": f"{_SOURCES}::test_a_thousand_sources_leave_the_compiler_as_it_was",
    "H-C11": f"{_SOURCES}::test_preview_features_are_off_and_warnings_are_no_errors",
    "H-C12": "unit/java/compile/test_compiler.py::test_a_source_that_ends_two_compilers_is_to_blame",
    "H-C13": f"{_SOURCES}::test_a_source_sees_no_file_of_the_host_and_no_class_of_another",
    "H-C14": f"{_SOURCES}::test_the_same_source_again_and_again_at_once_is_right_each_time",
    "H-J3": f"{_PROGRAMS}::test_a_stack_trace_is_that_of_plain_java",
    "H-J4": f"{_PROGRAMS}::test_a_program_sees_itself_as_in_plain_java",
    "H-J5": f"{_SOURCES}::test_names_are_names_and_nothing_else",
    "H-J14": "hostile/test_node_start.py::test_a_jdk_that_is_updated_under_a_running_node_runs_programs",
    "H-W1": "hostile/test_interactive_programs.py::test_pretending_to_wait_gains_no_cpu_time",
    "H-W2": "hostile/test_interactive_programs.py::test_a_parked_program_that_computes_is_stopped_until_it_has_a_slot",
    "H-W3": "hostile/test_interactive_programs.py::test_pretending_to_wait_gains_no_memory",
    "H-W4": "hostile/test_interactive_programs.py::test_pretending_to_wait_gains_no_wall_time_while_computing",
    "H-W5": "hostile/test_interactive_programs.py::test_forged_reports_of_reads_end_the_program",
    "H-W6": "hostile/test_interactive_programs.py::test_a_program_without_input_ends_when_idle",
    "H-W7": "hostile/test_interactive_programs.py::test_parked_memory_is_bounded_at_the_cost_of_its_largest_holder",
    "H-W8": "hostile/test_interactive_programs.py::test_parked_programs_are_bounded_at_the_cost_of_the_tenant_with_most",
    "H-W9": "hostile/test_interactive_programs.py::test_reading_whenever_it_gets_a_slot_gains_no_cpu_time",
}
"""The test that covers a row, below `tests/`."""

NOT_HERE = {
    "H-M7": "virtual threads came with JDK 21; there they are heap and nothing else",
    "H-M14": _NO_PROCESS,
    "H-P3": _NO_PROCESS,
    "H-P4": _NO_PROCESS,
    "H-P5": _NO_PROCESS,
    "H-P10": _SECCOMP,
    "H-P12": _NO_PROCESS,
    "H-F3": "the host takes no path from a program: classes, input and output travel by pipes (H-J3)",
    "H-F4": "the host takes no path from a program: classes, input and output travel by pipes (H-J3)",
    "H-F5": "a program writes to its own copy of its classes; the kept ones are the node's memory",
    "H-F12": _NO_PROCESS,
}
