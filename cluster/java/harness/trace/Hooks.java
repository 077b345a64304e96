package javacluster.trace;

/**
 * The methods that instrumented code calls ({@code cluster/java/trace/instrumentation.py}).
 *
 * <p>Each takes a site: its line in the low 16 bits, and flags above. This class decides which calls are steps.
 * The package avoids lambdas and {@code +} on strings, because linking them would cost more than a short trace.
 */
public final class Hooks {
    private static final int LINE = 0xffff;
    private static final int SELECTED = 1 << 16;

    /** The site starts a loop that has only one line, so each iteration is a step. */
    private static final int LOOP = 1 << 17;

    /** The site of a conditional jump has its comparison here, in the order of the JVM's instructions. */
    private static final int COMPARISON_SHIFT = 18;

    private static final int NO_LINE = -1;
    private static final Recorder RECORDER = Recorder.start();

    private static volatile Thread traced;
    private static int lastLine = NO_LINE;

    /** Running methods of the traced thread. A constructor that fails before its body stays counted. */
    private static int calls;

    private Hooks() {}

    public static void onCall(int site) {
        if (traced == null) {
            claim();
        }
        if (isTraced()) {
            RECORDER.refuseReentry();
            calls++;
            enterLine("call", Recorder.NO_VALUE, site);
        }
    }

    public static void onLine(int site) {
        if (isTraced() && ((site & LINE) != lastLine || (site & LOOP) != 0)) {
            enterLine("line", Recorder.NO_VALUE, site);
        }
    }

    /** Precedes the end of a variable. Other paths lead here too, but only the site's line can have assigned it. */
    public static void onScopeEnd(int site) {
        if (isTraced() && (site & LINE) == lastLine) {
            enterLine("line", Recorder.SCOPE_END, site);
        }
    }

    /** Precedes a conditional jump that leaves the scope of a variable, with the jump's operands. */
    public static void onBranch(int left, int right, int site) {
        boolean jumps = switch (site >>> COMPARISON_SHIFT) {
            case 0 -> left == right;
            case 1 -> left != right;
            case 2 -> left < right;
            case 3 -> left >= right;
            case 4 -> left > right;
            default -> left <= right;
        };
        if (jumps) {
            onScopeEnd(site);
        }
    }

    public static void onBranch(int value, int site) {
        onBranch(value, 0, site);
    }

    public static void onBranch(Object left, Object right, int site) {
        onBranch(left == right ? 0 : 1, site);
    }

    public static void onBranch(Object value, int site) {
        onBranch(value, null, site);
    }

    /** Follows the creation of a lambda, with the names of its captured variables between semicolons. */
    public static void onLambda(Object lambda, String names) {
        Shape.nameCaptures(lambda.getClass(), names);
    }

    public static void onCatch(Throwable exception, int site) {
        if (isTraced()) {
            RECORDER.inspect(exception);
            enterLine("catch", exception, site);
        }
    }

    public static void onException(Throwable exception, int site) {
        if (isTraced()) {
            RECORDER.inspect(exception);
            leave("exception", exception, site);
        }
    }

    public static void onReturn(int site) {
        onReturn(Recorder.NO_VALUE, site);
    }

    public static void onReturn(Object value, int site) {
        if (isTraced()) {
            leave("return", value, site);
        }
    }

    public static void onReturn(boolean value, int site) {
        onReturn(new Primitive('Z', value ? 1 : 0), site);
    }

    public static void onReturn(char value, int site) {
        onReturn(new Primitive('C', value), site);
    }

    public static void onReturn(int value, int site) {
        onReturn(new Primitive('I', value), site);
    }

    public static void onReturn(long value, int site) {
        onReturn(new Primitive('J', value), site);
    }

    public static void onReturn(float value, int site) {
        onReturn(new Primitive('F', Float.floatToRawIntBits(value)), site);
    }

    public static void onReturn(double value, int site) {
        onReturn(new Primitive('D', Double.doubleToRawLongBits(value)), site);
    }

    private static synchronized void claim() {
        if (traced == null) {
            traced = Thread.currentThread();
        }
    }

    private static boolean isTraced() {
        if (Thread.currentThread() == traced) {
            return true;
        }
        RECORDER.reportThread();
        return false;
    }

    private static void enterLine(String event, Object value, int site) {
        lastLine = site & LINE;
        if ((site & SELECTED) != 0) {
            RECORDER.step(event, value);
        }
    }

    private static void leave(String event, Object value, int site) {
        enterLine(event, value, site);
        lastLine = NO_LINE;
        if (--calls == 0) {
            RECORDER.reportTotal();
            if (RECORDER.isUnitTest()) {  // JUnit may call the next method in another thread, for a timeout
                traced = null;
            }
        }
    }
}
