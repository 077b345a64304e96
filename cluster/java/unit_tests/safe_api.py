"""The JDK classes and members with which a submission can't influence its unit tests; everything else might.

This extends the deterministic allowlist (`cluster.java.compile.allowlist`); an entry here replaces the entry
there. As there, a rule must also cover what its class inherits, and a class with a rule from `only` can't be
extended.

Holding an object is harmless, as every call is checked. No rule can withhold an enum's constant, which
`Enum.valueOf` also returns: leave out the methods that take it. Before adding a class, read its source for:

- reflection or class loading on the caller's behalf, including serialization and names in configuration;
- changes to file permissions, on which the protection of the tests' files rests, and memory-mapped files;
- global state that JUnit or the tests read: system properties, providers, handlers, other threads;
- calls of `String.intern` with the caller's text, which show whether the tests have it as a literal.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from cluster.java.compile import allowlist
from cluster.java.compile.allowlist import ALL, Rule, all_but, only
from cluster.java.compile.line_numbers import Place

_OBJECT_STREAM = only(r"""available close default(Read|Write)Object flush skip(Bytes)?
    (read|write)(Boolean|Bytes?|Chars?|Double|Float|Fully|Int|Long|Object|Short|UTF|Unsigned\w+)?""")

_TABLE: allowlist.Table = (
    (
        "java/lang",
        """Enum InheritableThreadLocal Math Object ScopedValue ScopedValue$CallableOp ScopedValue$Carrier
        StrictMath Thread$State ThreadLocal ref/Reference ref/ReferenceQueue ref/SoftReference
        ref/WeakReference""",
        ALL,
    ),
    # The JVM interns a test's expected value before the call. Locales intern their parts.
    ("java/lang", "String", all_but("intern")),
    (
        "java/util",
        "Locale Locale$Builder",
        all_but(r"(<init>|of|forLanguageTag|set\w+):\(C?Ljava/lang/String;"),
    ),
    # Not `setProperty`: conditions such as `@EnabledOnOs` read properties, and the JDK loads classes by them.
    (
        "java/lang",
        "System",
        only("""in out err setIn setOut setErr arraycopy console currentTimeMillis exit gc getenv getProperty
            identityHashCode lineSeparator nanoTime"""),
    ),
    (
        "java/lang",
        "Runtime",
        only("getRuntime availableProcessors exit freeMemory gc halt maxMemory totalMemory version"),
    ),
    # These reach JUnit's threads, such as the timer of `@Timeout`, or hide failures of the tests' threads.
    (
        "java/lang",
        "Thread",
        all_but(r"""enumerate getAllStackTraces getThreadGroup resume setContextClassLoader stop suspend
            [gs]et(Default)?UncaughtExceptionHandler"""),
    ),
    (
        "java/lang",
        "Thread$Builder Thread$Builder$OfPlatform Thread$Builder$OfVirtual",
        only("daemon factory name priority stackSize start unstarted"),
    ),
    (
        "java/lang",
        "Class",
        only(r"""arrayType asSubclass cast componentType desiredAssertionStatus getCanonicalName
            getClassLoader getComponentType getEnumConstants getInterfaces getModifiers getName getPackage
            getPackageName getResource getResourceAsStream getSimpleName getSuperclass getTypeName is[A-Z]\w+
            toString"""),
    ),
    # Not `ThreadInfo`, which has stack traces, nor other beans, which can dump the heap.
    (
        "java/lang/management",
        "ManagementFactory ThreadMXBean",
        only("getThreadMXBean find(Monitor)?DeadlockedThreads getCurrentThread(Cpu|User)Time"),
    ),
    ("java/lang/reflect", "Modifier", ALL),
    ("java/lang", "Package", only("getName toString")),
    ("java/lang", "ClassLoader", only("get(System)?Resource(AsStream)? getSystemClassLoader")),
    (
        "java/util",
        """AbstractCollection AbstractList AbstractQueue AbstractSequentialList AbstractSet ArrayDeque
        ArrayList Arrays Calendar Calendar$Builder Collection Collections Currency Date Deque EnumSet
        EventListener EventObject GregorianCalendar HashSet IdentityHashMap LinkedHashSet LinkedList List
        Locale$Category Map NavigableSet Observable Observer PriorityQueue Queue Random
        SequencedCollection SequencedSet Set SortedSet Spliterator$OfDouble Spliterator$OfInt
        Spliterator$OfLong Spliterators$AbstractDoubleSpliterator Spliterators$AbstractIntSpliterator
        Spliterators$AbstractLongSpliterator Spliterators$AbstractSpliterator SplittableRandom Stack Timer
        TimerTask TreeSet UUID Vector WeakHashMap random/RandomGenerator regex/MatchResult regex/Matcher
        regex/Pattern""",
        ALL,
    ),
    ("java/util", "SimpleTimeZone TimeZone", all_but("setDefault")),
    ("java/util", "Properties", all_but("loadFromXML storeToXML")),
    (
        "java/util/concurrent",
        """AbstractExecutorService ArrayBlockingQueue BlockingDeque BlockingQueue CompletableFuture
        CompletionService CompletionStage ConcurrentHashMap ConcurrentHashMap$KeySetView ConcurrentLinkedDeque
        ConcurrentLinkedQueue ConcurrentNavigableMap ConcurrentSkipListMap ConcurrentSkipListSet
        CopyOnWriteArrayList CopyOnWriteArraySet CountDownLatch CyclicBarrier DelayQueue
        Delayed Exchanger Executor ExecutorCompletionService ExecutorService Flow$Processor Flow$Publisher
        Flow$Subscriber Flow$Subscription Future Future$State FutureTask
        LinkedBlockingDeque LinkedBlockingQueue LinkedTransferQueue Phaser PriorityBlockingQueue
        RejectedExecutionHandler RunnableFuture ScheduledExecutorService
        ScheduledFuture ScheduledThreadPoolExecutor Semaphore SubmissionPublisher SynchronousQueue
        ThreadFactory ThreadLocalRandom ThreadPoolExecutor ThreadPoolExecutor$AbortPolicy
        ThreadPoolExecutor$CallerRunsPolicy ThreadPoolExecutor$DiscardOldestPolicy
        ThreadPoolExecutor$DiscardPolicy TransferQueue""",
        ALL,
    ),
    # The tests share the common pool: whoever takes one of their tasks from it can complete it unexecuted.
    (
        "java/util/concurrent",
        "CountedCompleter ForkJoinPool ForkJoinTask RecursiveAction RecursiveTask",
        all_but("drainTasksTo peekNextLocalTask pollNextLocalTask pollSubmission pollTask setParallelism"),
    ),
    ("java/util/concurrent", "Executors", all_but(r"privileged\w+")),
    # Not the field updaters, which reflect.
    (
        "java/util/concurrent/atomic",
        """AtomicIntegerArray AtomicLongArray AtomicMarkableReference AtomicReferenceArray
        AtomicStampedReference DoubleAccumulator DoubleAdder LongAccumulator LongAdder""",
        ALL,
    ),
    (
        "java/util/concurrent/locks",
        """AbstractQueuedSynchronizer Condition ReadWriteLock ReentrantReadWriteLock
        ReentrantReadWriteLock$ReadLock ReentrantReadWriteLock$WriteLock StampedLock""",
        ALL,
    ),
    # The blocker of a waiting test is its own latch, lock or future.
    ("java/util/concurrent/locks", "LockSupport", all_but("getBlocker")),
    # Not filters and resource bundles: they see JUnit's records, or load classes.
    (
        "java/util/logging",
        "Logger",
        only(r"""getLogger:\(Ljava/lang/String;\) getAnonymousLogger:\(\) getGlobal getLevel getName
            [gs]etUseParentHandlers isLoggable setLevel config entering exiting fine finer finest info
            log:\(Ljava/util/logging/Level; severe throwing warning
            addHandler getHandlers getParent removeHandler"""),
    ),
    # Only the handler for standard error. With another, or its own formatter, a program reads stack traces.
    ("java/util/logging", "Handler", only("close flush [gs]etLevel setFormatter")),
    ("java/util/logging", "ConsoleHandler", only("<init> close flush [gs]etLevel setFormatter")),
    ("java/util/logging", "SimpleFormatter", only("<init>")),
    ("java/util/logging", "Level", only("[A-Z]+ equals getName hashCode intValue toString")),
    # Not `ZipFile`, which may open the supplied jars (`SecretFiles.java`).
    (
        "java/util/zip",
        """CheckedInputStream CheckedOutputStream Checksum Deflater DeflaterOutputStream GZIPInputStream
        GZIPOutputStream Inflater InflaterInputStream ZipEntry ZipInputStream ZipOutputStream""",
        ALL,
    ),
    (
        "java/io",
        """Console Externalizable FileFilter FilenameFilter PipedInputStream PipedOutputStream PipedReader
        PipedWriter SequenceInputStream""",
        ALL,
    ),
    ("java/io", "File", all_but(r"set(Executable|Readable|ReadOnly|Writable) toURL")),
    # Not the constructors: a class may serialize itself only with a stream that the tests have made.
    ("java/io", "ObjectInput ObjectInputStream ObjectOutput ObjectOutputStream", _OBJECT_STREAM),
    # `move` and `copy` between paths are safe only because `guarded_files.py` replaces them.
    (
        "java/nio/file",
        "Files",
        only(r"""copy createDirector(y|ies) createFile move newByteChannel setLastModifiedTime
            createTemp(Directory|File) delete(IfExists)? exists find getAttribute getFileAttributeView
            getLastModifiedTime getOwner getPosixFilePermissions is[A-Z]\w+ lines list readAttributes
            mismatch newBuffered\w+ newDirectoryStream new(In|Out)putStream notExists readAll\w+ readString
            size walk(FileTree)? write(String)?"""),
    ),
    (
        "java/nio/file",
        """DirectoryStream DirectoryStream$Filter FileVisitOption FileVisitResult FileVisitor LinkOption
        SimpleFileVisitor attribute/BasicFileAttributes attribute/DosFileAttributes attribute/FileTime
        attribute/PosixFileAttributes attribute/PosixFilePermission""",
        ALL,
    ),
    (
        "java/nio/file/attribute",
        """BasicFileAttributeView DosFileAttributeView FileOwnerAttributeView GroupPrincipal
        PosixFileAttributeView UserPrincipal""",
        only("getName getOwner name readAttributes"),
    ),
    ("java/nio/file", "FileSystems", only("getDefault")),
    ("java/nio/file", "FileSystem", only("getPath getPathMatcher getSeparator")),
    ("java/nio/file", "PathMatcher", ALL),
    # Not `map`: a change through a mapping need not change the file's status time.
    (
        "java/nio/channels",
        """ByteChannel Channel FileChannel FileLock ReadableByteChannel SeekableByteChannel
        WritableByteChannel""",
        only("""close force isOpen isValid lock open position read release size transferFrom transferTo
            truncate tryLock write"""),
    ),
    ("java/nio/channels", "Channels", only("newChannel new(In|Out)putStream newReader newWriter")),
    (
        "java/nio",
        """DoubleBuffer FloatBuffer ShortBuffer charset/Charset charset/CharsetDecoder charset/CharsetEncoder
        charset/CodingErrorAction""",
        ALL,
    ),
    ("java/net", "URL", only("getFile getPath openStream toExternalForm toString toURI")),
    ("java/net", "URI", all_but("toURL")),
    ("java/net", "URLDecoder URLEncoder", ALL),
    # Sockets reach only the sandbox's loopback. Not their factories, which the tests' sockets would use too.
    (
        "java/net",
        "InetAddress InetSocketAddress ServerSocket Socket",
        only(r"""<init> accept bind close connect get(ByName|HostAddress|HostName|LocalHost|LoopbackAddress)
            get(Inet|RemoteSocket)?Address get(In|Out)putStream get(Local)?Port is(Bound|Closed|Connected)
            set(KeepAlive|ReuseAddress|SoTimeout|TcpNoDelay) shutdown(In|Out)put"""),
    ),
    (
        "java/net",
        "DatagramPacket DatagramSocket",
        only("<init> close [gs]et(Address|Data|Length|Port) getLocalPort isClosed receive send setSoTimeout"),
    ),
    # An HTTP client, which tests mock or answer on loopback. Not proxies, authenticators and TLS settings.
    (
        "java/net/http",
        """HttpClient HttpClient$Builder HttpClient$Redirect HttpClient$Version HttpHeaders HttpRequest
        HttpRequest$BodyPublishers HttpRequest$Builder HttpResponse HttpResponse$BodyHandlers""",
        only(r"""[A-Z][A-Z\d_]+ allValues body build close connectTimeout discarding firstValue
            followRedirects headers? map method newBuilder newHttpClient noBody request send(Async)? setHeader
            of(ByteArray|InputStream|Lines|String) statusCode timeout uri version"""),
    ),
    ("java/security", "SecureRandom", only(r"<init> doubles generateSeed ints longs next\w+ setSeed")),
    # Not `getProvider`: a provider is a map, in which a submission could name its own class for an algorithm.
    ("java/security", "MessageDigest", all_but("getProvider")),
    (
        "java/security",
        "Key KeyFactory KeyPair KeyPairGenerator PrivateKey PublicKey Signature",
        only(r"""<init> generate(KeyPair|Private|Public) genKeyPair getAlgorithm getEncoded getFormat
            getInstance getPrivate getPublic initialize initSign initVerify sign update verify"""),
    ),
    ("java/security/spec", "PKCS8EncodedKeySpec X509EncodedKeySpec", ALL),
    (
        "javax/crypto",
        "Cipher KeyGenerator Mac SecretKey SecretKeyFactory",
        only(r"""doFinal generate(Key|Secret) getAlgorithm getBlockSize getEncoded getFormat getInstance getIV
            getMacLength getOutputSize init reset update updateAAD"""),
    ),
    (
        "javax/crypto",
        """CipherInputStream CipherOutputStream spec/GCMParameterSpec spec/IvParameterSpec spec/PBEKeySpec
        spec/SecretKeySpec""",
        only(r"<init> available clearPassword close flush getAlgorithm getEncoded getIV read\w* write"),
    ),
    ("java/time/zone", "ZoneRules", ALL),
    ("java/sql", "Date Time Timestamp", ALL),
    ("java/awt", "Color Dimension Insets Shape", ALL),
    # Images in memory. Not rasters, colour models and fonts that the submission makes:
    # native code trusts their layout.
    (
        "java/awt/image",
        "BufferedImage",
        only(r"""<init>:\(III\) createGraphics flush getGraphics getHeight getRaster getSubimage getType
            getWidth [gs]etRGB"""),
    ),
    (
        "java/awt/image",
        "Raster WritableRaster",
        only("getHeight getNumBands getWidth [gs]et(Pixel|Sample)s?"),
    ),
    # Not the methods that take a shape or a transform, for the same reason.
    (
        "java/awt",
        "Graphics Graphics2D",
        only(r"""clearRect dispose draw(Arc|Line|Oval|Polygon|Polyline|Rect|RoundRect)
            drawImage:\((?!\S*AffineTransform)
            fill(Arc|Oval|Polygon|Rect|RoundRect) [gs]et(Background|Color)"""),
    ),
    ("javax/imageio", "ImageIO", only(r"read:\(Ljava/(io|net)/ write:\(\S+;Ljava/io/")),
    ("java/beans", "PropertyChangeEvent PropertyChangeListener PropertyChangeSupport", ALL),
    # The compiler's stubs throw this in place of code with errors.
    ("javacluster/stubs", "CompileError", only("<init>")),
)

OF_OBJECT = frozenset(
    b"""equals:(Ljava/lang/Object;)Z getClass:()Ljava/lang/Class; hashCode:()I toString:()Ljava/lang/String;
    notify:()V notifyAll:()V wait:()V wait:(J)V wait:(JI)V""".split()
)
"""Methods that are allowed on each type, since a cast to `Object` reaches them anyway."""

_RULES = allowlist.index(_TABLE)
_FAMILIES = re.compile(
    rb"java/(awt/geom|math|text|time(/chrono|/format|/temporal)?|util/stream)/[\w$]+"
    rb"|java/[\w/]+(Exception|Error)"
)
"""Packages of value classes and computations, and exceptions. Only the JDK can define classes in `java`."""
_JAVAX_EXCEPTIONS = re.compile(rb"javax/(?!xml/)[\w/]+(Exception|Error)")
"""Not those of XML: on JDK 17, `TransformerException` reflects on its causes."""
_THROWABLE = only("""<init> addSuppressed getCause getLocalizedMessage getMessage getStackTrace getSuppressed
    initCause printStackTrace toString""")
"""A submission can declare a class in `javax` itself, which may inherit anything whatever its name."""
_ASSERTIONS = allowlist.index(
    (
        # Not `assertTimeout`, whose failure is like that of JUnit's own timer.
        (
            "org/junit",
            "Assert jupiter/api/Assertions",
            only(r"assert(?!Timeout)\w+ fail"),
        ),
        (
            "org/junit",
            "function/ThrowingRunnable jupiter/api/function/Executable jupiter/api/function/ThrowingSupplier",
            only("execute get run"),
        ),
        ("org/opentest4j", "AssertionFailedError", only("getMessage")),
    )
)
"""The part of JUnit that only compares values and throws, with which students check their own code."""
_OPENS_FILE = re.compile(rb"\(Ljava/(io/File|nio/file/Path);[\w/;]*\)V")
_SCANNER_STOPPERS = (
    (b"setDefault:(Ljava/util/Locale", "java.util.Locale", re.compile(rb"hasNext(Double|Float|BigDecimal)")),
    (b"interrupt:()V", "java.lang.Thread", _OPENS_FILE),
    (b"cancel:(Z)Z", "java.util.concurrent.Future", _OPENS_FILE),
)
_JDBC_DRIVERS = """com.microsoft.sqlserver.jdbc.SQLServerDriver com.mysql.cj.jdbc.Driver com.mysql.jdbc.Driver
    oracle.jdbc.OracleDriver oracle.jdbc.driver.OracleDriver org.apache.derby.jdbc.ClientDriver
    org.apache.derby.jdbc.EmbeddedDriver org.h2.Driver org.hsqldb.jdbc.JDBCDriver org.hsqldb.jdbcDriver
    org.mariadb.jdbc.Driver org.postgresql.Driver org.sqlite.JDBC"""


def is_assertion(owner: bytes, members: Iterable[bytes]) -> bool:
    """Return whether a class with these of its members is among JUnit's assertions."""
    rule = _ASSERTIONS.get(owner)
    return rule is not None and all(map(rule.match, members))


def is_harmless_call(owner: str, place: Place, *, sets_out: bool) -> bool:
    """Return whether the arguments of a forbidden call make it harmless.

    Such a call prints a stack trace where the program can't read it, loads a JDBC driver, or creates a locale
    from (interned) literals. `sets_out` says whether the program may replace `System.out` by its own stream.
    """
    if (owner, place.member) == ("java.lang.Throwable", "printStackTrace"):
        return place.field == "java.lang.System.err" or (
            place.field == "java.lang.System.out" and not sets_out
        )
    if (owner, place.member) == ("java.lang.Class", "forName"):
        return place.descriptor.startswith("(Ljava/lang/String;)") and place.text in _JDBC_DRIVERS.split()
    parameters = place.descriptor.partition(")")[0].count("Ljava/lang/String;")
    return owner in {"java.util.Locale", "java.util.Locale$Builder"} and 0 < parameters <= place.literals


def find_trace_reader(owner: bytes, member: bytes) -> str:
    """Return the JDK class of a method with which a program can read its stack trace; empty for others.

    A trace shows whether `assertThrows` is running. Any type may inherit these methods, and all other ways to
    print a trace write to `System.err`.
    """
    if member.startswith((b"getStackTrace:()[", b"printStackTrace:(Ljava/io/Print")):
        return "java.lang.Thread" if owner == b"java/lang/Thread" else "java.lang.Throwable"
    return "java.lang.System" if owner == b"java/lang/System" and member.startswith(b"setErr:") else ""


def find_scanner_stopper(member: bytes, tests: Collection[bytes]) -> str:
    """Return the JDK class of a method that can end a `Scanner` of these class files early; empty for others.

    A scanner reports neither a number of another locale nor an interrupted read, so a test's loop would
    check nothing.
    """
    for start, owner, reading in _SCANNER_STOPPERS:
        if member.startswith(start) and any(
            b"java/util/Scanner" in data and reading.search(data) for data in tests
        ):
            return owner
    return ""


def find_rule(class_name: bytes) -> Rule | None:
    """Return the rule for the members of a class such as `java/util/List`; None if it is not listed."""
    if rule := _RULES.get(class_name):
        return rule
    if _JAVAX_EXCEPTIONS.fullmatch(class_name):
        return _THROWABLE
    return ALL if _FAMILIES.fullmatch(class_name) else allowlist.find_rule(class_name)
