package javacluster.internal;

import java.util.HashMap;
import java.util.Map;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeMirror;

/**
 * How often beginners' programs use the JDK's classes and members.
 * docs/reference/http/interactive.md#diagnostics-and-completion has the sources.
 */
final class Usage {
    /** A supertype's counts weigh this much less, so that they mainly order the members without counts of their own. */
    private static final int SUPERTYPE_DIVISOR = 8;

    /** An owner, then its names with the files in 10,000 that use them. Printed by tests/manual/CountUsage.java. */
    private static final String TABLE = """
            java.awt Graphics=266 Color=212 Canvas=143 Point=68 Rectangle=62
            java.awt.Canvas repaint=62 setSize=62
            java.awt.Color WHITE=105 BLACK=44
            java.awt.Component add=184 setVisible=184 repaint=62 setSize=62
            java.awt.Container add=184 setVisible=184
            java.awt.Frame pack=184 setVisible=184 add=164 setResizable=62
            java.awt.Graphics setColor=64 fillRect=44
            java.awt.Point x=61 y=61
            java.awt.Rectangle height=62 translate=62 width=62 x=62 y=62
            java.awt.Window pack=184 setVisible=184 add=164
            java.io IOException=58 File=41
            java.io.Closeable close=45
            java.io.IOException printStackTrace=35
            java.io.PrintStream println=2720 print=610 printf=147
            java.lang String=6526 System=2892 Integer=2035 IllegalArgumentException=1442 Override=1104 Math=1099
            java.lang StringBuilder=764 Character=593 Object=474 Comparable=305 Exception=275 Long=143 Double=142
            java.lang RuntimeException=110 IllegalStateException=93 UnsupportedOperationException=88
            java.lang SuppressWarnings=76 Thread=69 NumberFormatException=67 InterruptedException=64
            java.lang ArrayIndexOutOfBoundsException=57 NullPointerException=55 Boolean=52 Throwable=41 Iterable=40
            java.lang ArithmeticException=34 IndexOutOfBoundsException=27 Runnable=22 AssertionError=20 Byte=15
            java.lang Float=8
            java.lang.Appendable append=649
            java.lang.AutoCloseable close=45
            java.lang.Boolean FALSE=8 TRUE=8
            java.lang.CharSequence length=1058 charAt=851 toString=723 isEmpty=508 chars=214
            java.lang.Character isDigit=78 isUpperCase=59 toUpperCase=56 isLetter=51 getNumericValue=46
            java.lang.Character isLowerCase=34 isWhitespace=27 toString=15 digit=8 isLetterOrDigit=8 toLowerCase=8
            java.lang.Comparable compareTo=140
            java.lang.Double parseDouble=22 POSITIVE_INFINITY=17 compare=10 isNaN=8
            java.lang.Enum ordinal=40 equals=30 name=29
            java.lang.Exception getMessage=70 printStackTrace=35
            java.lang.IllegalArgumentException getMessage=11
            java.lang.Integer parseInt=426 valueOf=265 compare=102 MAX_VALUE=96 toString=67 MIN_VALUE=61
            java.lang.Integer toBinaryString=46 equals=43 bitCount=34 toHexString=8
            java.lang.Iterable forEach=96 iterator=40
            java.lang.Long toString=25 MAX_VALUE=20 compare=8
            java.lang.Math sqrt=270 min=247 max=236 pow=235 abs=181 round=115 cos=85 sin=85 PI=81 log=73 floor=56
            java.lang.Math exp=47 ceil=32 toRadians=31 toDegrees=26 random=22 log10=10 hypot=8
            java.lang.Number intValue=8
            java.lang.RuntimeException getMessage=11
            java.lang.String length=985 charAt=839 substring=488 isEmpty=486 equals=430 split=412 format=399
            java.lang.String toLowerCase=325 toCharArray=319 replaceAll=239 chars=214 valueOf=172 trim=148
            java.lang.String toUpperCase=142 matches=129 equalsIgnoreCase=119 replace=105 contains=103 startsWith=89
            java.lang.String isBlank=89 indexOf=86 join=78 repeat=58 compareTo=57 endsWith=51 concat=29 getBytes=20
            java.lang.StringBuilder toString=721 append=646 length=133 reverse=82 setLength=58 insert=47
            java.lang.StringBuilder substring=30 isEmpty=22 charAt=20 deleteCharAt=8
            java.lang.System out=2742 in=863 err=101 arraycopy=66 currentTimeMillis=23
            java.lang.Thread sleep=67
            java.lang.Throwable getMessage=70 printStackTrace=35
            java.lang.reflect.Array newInstance=22
            java.math BigInteger=72 BigDecimal=15
            java.math.BigDecimal ZERO=13 ONE=10 compareTo=10 valueOf=10 add=8 multiply=8
            java.math.BigInteger valueOf=50 add=40 ONE=25 subtract=25 ZERO=25 multiply=22 pow=22 TWO=17 bitLength=10
            java.math.BigInteger equals=10 modPow=10 signum=10 toString=10 gcd=8 mod=8 modInverse=8
            java.nio.file Paths=63 Files=26 NoSuchFileException=21
            java.nio.file.Files lines=16
            java.nio.file.Paths get=63
            java.security SecureRandom=10
            java.text DecimalFormat=22
            java.text.DecimalFormat format=22
            java.text.Format format=22
            java.text.NumberFormat format=22
            java.time LocalDate=99 LocalDateTime=63 Duration=29 DayOfWeek=29 Instant=22
            java.time.LocalDate of=51 format=29 parse=29
            java.time.LocalDateTime getDayOfWeek=39 getHour=39 getMonth=29 isBefore=29 now=25
            java.time.chrono.ChronoLocalDate format=29
            java.time.chrono.ChronoLocalDateTime isBefore=29
            java.time.format DateTimeFormatter=63
            java.time.format.DateTimeFormatter ofPattern=63
            java.time.temporal.Temporal plus=29
            java.util List=1767 ArrayList=1694 Scanner=928 Map=848 Arrays=634 HashMap=538 Set=493 Collections=429
            java.util HashSet=341 Objects=304 Random=246 Comparator=183 LinkedList=153 ArrayDeque=133 Queue=119
            java.util Collection=95 Stack=93 Optional=90 PriorityQueue=66 TreeMap=63 Deque=56 LinkedHashMap=53
            java.util NoSuchElementException=47 LinkedHashSet=46 Iterator=40 Locale=34 OptionalDouble=22 BitSet=18
            java.util TreeSet=10
            java.util.AbstractCollection add=582 isEmpty=294 size=268 remove=97 stream=95 contains=64 addAll=49
            java.util.AbstractCollection forEach=33 clear=19
            java.util.AbstractList add=488 size=232 isEmpty=219 get=163 remove=92 stream=83 contains=54 set=52
            java.util.AbstractList addAll=42 sort=41 forEach=31 clear=19 indexOf=8
            java.util.AbstractMap put=89 get=86 keySet=33 getOrDefault=33 containsKey=23 remove=21 values=21
            java.util.AbstractQueue poll=56 add=39 isEmpty=35 size=25 offer=15 peek=10
            java.util.AbstractSequentialList isEmpty=13 add=10 remove=8
            java.util.AbstractSet add=18 size=13 contains=10
            java.util.ArrayDeque add=41 isEmpty=41 pop=29
            java.util.ArrayList add=478 size=212 get=163 isEmpty=150 remove=84 stream=73 contains=54 set=52
            java.util.ArrayList addAll=42 sort=41 forEach=31 clear=19
            java.util.Arrays stream=268 fill=127 asList=114 sort=101 toString=76 copyOf=69 equals=20 binarySearch=15
            java.util.Arrays copyOfRange=13
            java.util.BitSet get=10 set=10
            java.util.Collection add=1866 size=999 isEmpty=708 stream=544 contains=351 remove=265 addAll=259
            java.util.Collection forEach=96 equals=68 clear=67 containsAll=66 toArray=43 iterator=38 removeAll=13
            java.util.Collections sort=121 emptyList=77 reverse=58 emptySet=58 unmodifiableMap=51 emptyMap=44
            java.util.Collections shuffle=27 reverseOrder=25 unmodifiableList=22 max=11 singletonList=10 swap=8
            java.util.Comparator comparing=66 comparingInt=40 reverseOrder=32 thenComparing=18 comparingDouble=8
            java.util.Comparator naturalOrder=8
            java.util.Deque isEmpty=97 add=56 pop=53 pollLast=27 push=25 addFirst=22 poll=20 addLast=17 peekFirst=17
            java.util.Deque pollFirst=15 offerLast=15 peek=15 peekLast=15 size=15 remove=10
            java.util.HashMap put=74 get=72 keySet=24 getOrDefault=23 values=21 containsKey=20 remove=19
            java.util.HashSet add=15 contains=10 size=10
            java.util.Iterator next=86 hasNext=46 remove=13
            java.util.LinkedList addFirst=17 isEmpty=13 add=10 remove=8
            java.util.List add=1554 size=880 get=753 isEmpty=449 stream=414 remove=204 addAll=198 of=191
            java.util.List contains=127 sort=119 forEach=82 set=77 clear=55 subList=54 copyOf=51 indexOf=49
            java.util.List equals=39 toArray=33 containsAll=29 iterator=25
            java.util.Locale ENGLISH=29
            java.util.Map get=586 put=503 containsKey=262 Entry=235 getOrDefault=198 entrySet=196 entry=161
            java.util.Map values=106 ofEntries=104 remove=96 keySet=94 putIfAbsent=74 computeIfAbsent=73 of=58
            java.util.Map size=54 copyOf=49 containsValue=29 isEmpty=20 clear=10 merge=10
            java.util.Map.Entry getValue=196 getKey=177
            java.util.Objects hash=187 equals=137 requireNonNull=39
            java.util.Optional orElse=109 of=90 empty=80 get=35 orElseThrow=15
            java.util.OptionalDouble empty=22 getAsDouble=21
            java.util.OptionalInt orElse=44 getAsInt=17
            java.util.PriorityQueue poll=56 add=39 isEmpty=35 size=25 offer=15 peek=10
            java.util.Queue isEmpty=245 add=189 poll=182 size=68 offer=37 peek=34 remove=30 addAll=8
            java.util.Random nextInt=209 nextDouble=32
            java.util.Scanner nextLine=722 nextInt=126 nextDouble=87 next=49 close=42 hasNextLine=42 hasNext=13
            java.util.Set add=322 contains=226 stream=152 size=107 of=85 addAll=56 containsAll=37 isEmpty=37
            java.util.Set remove=34 equals=29 forEach=15 iterator=10 removeAll=8
            java.util.Stack pop=93 push=91 isEmpty=59 peek=52 size=18
            java.util.Vector isEmpty=59 size=18
            java.util.concurrent TimeUnit=15
            java.util.concurrent.atomic AtomicInteger=27
            java.util.concurrent.atomic.AtomicInteger incrementAndGet=8
            java.util.concurrent.locks ReentrantLock=10 Lock=8
            java.util.concurrent.locks.Lock lock=10 unlock=10
            java.util.function Consumer=73 Function=65 BiFunction=58 Predicate=39 BiConsumer=8
            java.util.function.BiConsumer accept=8
            java.util.function.BiFunction apply=58
            java.util.function.Consumer accept=63
            java.util.function.Function apply=63
            java.util.random.RandomGenerator nextInt=218 nextDouble=32
            java.util.regex Pattern=44 Matcher=25
            java.util.regex.Matcher replaceAll=15
            java.util.regex.Pattern compile=44 matcher=44
            java.util.stream Collectors=402 IntStream=272 Stream=72
            java.util.stream.Collectors joining=152 toMap=89 toSet=68 groupingBy=61 toList=58 summingInt=39
            java.util.stream.Collectors counting=22 toCollection=18
            java.util.stream.DoubleStream sum=39
            java.util.stream.IntStream mapToObj=250 range=192 filter=145 sum=131 rangeClosed=108 map=90 boxed=70
            java.util.stream.IntStream toArray=66 forEach=65 anyMatch=39 collect=29 allMatch=29 count=29 max=22
            java.util.stream.IntStream findFirst=22 average=21
            java.util.stream.Stream collect=411 map=312 filter=269 toList=268 mapToInt=138 flatMap=125 sorted=112
            java.util.stream.Stream forEach=111 toArray=65 findFirst=48 allMatch=47 distinct=44 max=39 count=39
            java.util.stream.Stream of=39 reduce=32 findAny=29 mapToDouble=29 concat=29 min=15
            javax.imageio ImageIO=26
            javax.swing JFrame=184
            javax.swing.JFrame EXIT_ON_CLOSE=184 pack=184 setDefaultCloseOperation=184 setVisible=184 add=164
            javax.swing.JFrame setResizable=62
            javax.swing.WindowConstants EXIT_ON_CLOSE=184
            """;

    private static final Map<String, Integer> COUNTS = new HashMap<>();

    static {
        for (String line : TABLE.split("\n")) {
            String[] words = line.split("[ =]");
            for (int at = 1; at < words.length; at += 2) {
                COUNTS.put(words[0] + " " + words[at], Integer.valueOf(words[at + 1]));
            }
        }
    }

    private Usage() {}

    /** Returns the count of a class in a package, or of a member of exactly this class. */
    static int count(String owner, CharSequence name) {
        return COUNTS.getOrDefault(owner + " " + name, 0);
    }

    /** Returns the weight of the counts of a type and of each of its supertypes, by qualified name. */
    static Map<String, Double> weighOwners(TypeMirror type) {
        Map<String, Double> weights = new HashMap<>();
        addOwners(type, 1, weights);
        return weights;
    }

    /** Returns a member's score, given the result of {@link #weighOwners}. */
    static double score(Map<String, Double> owners, CharSequence member) {
        double best = 0;
        for (Map.Entry<String, Double> owner : owners.entrySet()) {
            best = Math.max(best, owner.getValue() * count(owner.getKey(), member));
        }
        return best;
    }

    private static void addOwners(TypeMirror type, double weight, Map<String, Double> weights) {
        if (type instanceof DeclaredType site
                && site.asElement() instanceof TypeElement element
                && weights.putIfAbsent(element.getQualifiedName().toString(), weight) == null) {
            element.getInterfaces().forEach(parent -> addOwners(parent, weight / SUPERTYPE_DIVISOR, weights));
            addOwners(element.getSuperclass(), weight / SUPERTYPE_DIVISOR, weights);
        }
    }
}
