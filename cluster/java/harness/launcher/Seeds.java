package javacluster.internal;

import java.util.Random;

/**
 * Derives the JDK's random numbers from a request's seed. The patched generators pass the values from which they start
 * through this class ({@code patches.py}); without a seed, they get them back unchanged.
 */
public final class Seeds {
    /** The constants of SplitMix64. */
    private static final long GAMMA = 0x9e3779b97f4a7c15L;
    private static final long FIRST_FACTOR = 0xbf58476d1ce4e5b9L;
    private static final long SECOND_FACTOR = 0x94d049bb133111ebL;

    /** Set before the program starts, and so before any of its threads. */
    private static boolean isFixed;

    private static long seed;

    /** Each kind of generator has its own sequence, because the JDK also seeds threads for its own purposes. */
    private static long randomState;
    private static long threadState;

    private static boolean isReversed;

    private Seeds() {}

    /**
     * Replaces the number that each JVM draws for the order of {@code Set.of} and {@code Map.of}. It selects the slot
     * of their table after which an iterator starts: the last one, or for the opposite direction the first.
     */
    public static long fixSalt(long drawn) {
        return isReversed ? 1 : 0xFFFF_FFFEL;
    }

    /** Replaces the direction that the JDK derives from that number: true walks up the table. */
    public static boolean fixDirection(boolean drawn) {
        return !isReversed;
    }

    static void reverseOrder() {
        isReversed = true;
    }

    /** Returns the seed of a new {@code Random}. */
    public static long seedRandom(long clock) {
        return isFixed ? drawForRandom() : clock;
    }

    /** Returns the seed of a thread's {@code ThreadLocalRandom}. */
    public static long seedThread(long drawn) {
        return isFixed ? drawForThread() : drawn;
    }

    /** Replaces another value that differs between JVMs, such as the time or a thread's id. */
    public static long fix(long varying) {
        return isFixed ? seed : varying;
    }

    static void apply(long requested) {
        seed = mix(requested + GAMMA);
        isFixed = true;
        randomState = seed;
        new Random();
        if (randomState == seed) {
            throw new UnsupportedOperationException("this JDK's random numbers can't be fixed: leave out `seed`");
        }
        threadState = ~seed;
        Host.resetThreadLocalRandom();  // the warm-up may have seeded this thread
    }

    private static synchronized long drawForRandom() {
        randomState += GAMMA;
        return mix(randomState);
    }

    private static synchronized long drawForThread() {
        threadState += GAMMA;
        return mix(threadState);
    }

    private static long mix(long value) {
        long first = (value ^ value >>> 30) * FIRST_FACTOR;
        long second = (first ^ first >>> 27) * SECOND_FACTOR;
        return second ^ second >>> 31;
    }
}
