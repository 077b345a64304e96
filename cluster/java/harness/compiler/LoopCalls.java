package javacluster.internal;

import com.sun.tools.javac.code.Symbol;
import java.util.HashMap;
import java.util.Map;

/**
 * The JDK's methods that a proof of an endless loop understands ({@link LoopSlice}). Any other call is opaque.
 *
 * <p>An entry holds only for arguments that are primitives, strings or boxes, whose methods are not the program's.
 */
final class LoopCalls {
    enum Effect {
        /** The result and any exception depend only on the receiver and the arguments. */
        PURE,
        READS_BUILDER,
        APPENDS,
        READS_COLLECTION,
        ADDS,
        /** A Scanner gives the same answer until the program consumes input. */
        PEEKS_INPUT,
        PRINTS
    }

    private static final Map<String, Effect> EFFECTS = new HashMap<>();

    static {
        add(Effect.PURE, "java.lang", "Math StrictMath", """
                abs addExact cbrt ceil cos exp floor floorDiv floorMod hypot log log10 max min multiplyExact pow rint
                round signum sin sqrt subtractExact""");
        add(Effect.PURE, "java.lang", "String", """
                charAt compareTo compareToIgnoreCase concat contains endsWith equals equalsIgnoreCase format indexOf
                isBlank isEmpty lastIndexOf length matches repeat replace replaceAll replaceFirst split startsWith
                strip substring toCharArray toLowerCase toString toUpperCase trim valueOf""");
        add(Effect.PURE, "java.lang", "Boolean Character Double Integer Long", """
                bitCount booleanValue charValue compare compareTo doubleValue equals getNumericValue intValue isDigit
                isLetter isLetterOrDigit isLowerCase isUpperCase isWhitespace longValue parseDouble parseInt parseLong
                toLowerCase toString toUpperCase valueOf""");
        add(Effect.READS_BUILDER, "java.lang", "AbstractStringBuilder StringBuilder",
                "charAt indexOf lastIndexOf length substring toString");
        add(Effect.APPENDS, "java.lang", "StringBuilder", "append");
        add(Effect.READS_COLLECTION, "java.util", """
                AbstractCollection ArrayDeque ArrayList Collection Deque HashMap HashSet LinkedList List Map
                PriorityQueue Queue Set Stack Vector""", """
                contains containsKey element empty get getFirst getLast indexOf isEmpty peek peekFirst peekLast size""");
        add(Effect.READS_COLLECTION, "java.util", "Iterator ListIterator", "hasNext");
        add(Effect.ADDS, "java.util", "ArrayList LinkedList List Stack", "add push");
        add(Effect.PEEKS_INPUT, "java.util", "Scanner", "hasNext hasNextDouble hasNextInt hasNextLine hasNextLong");
        add(Effect.PRINTS, "java.io", "PrintStream", "print printf println");
    }

    private LoopCalls() {}

    private static void add(Effect effect, String packageName, String classes, String methods) {
        for (String type : classes.split("\\s")) {
            for (String method : methods.split("\\s")) {
                EFFECTS.put(packageName + "." + type + "." + method, effect);
            }
        }
    }

    /** Returns the effect of a method of the JDK; null if it is unknown. */
    static Effect find(Symbol method) {
        return EFFECTS.get(method.owner.flatName() + "." + method.name);
    }
}
