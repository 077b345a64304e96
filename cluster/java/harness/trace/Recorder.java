package javacluster.trace;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts the steps of a run, and sends those within the limits as JSON ({@code cluster/wire/traces.py}). */
final class Recorder implements Runnable {
    /** Stands for the result of a {@code void} method, and for a variable without a value. */
    static final Object NO_VALUE = new Object();

    /** Marks the step before a variable ends, in place of a value. */
    static final Object SCOPE_END = new Object();

    private static final Reentry REENTRY = new Reentry();

    /** Not a constant: resolving one may need memory or stack when there is none. */
    private static final String INTERRUPTED = "interrupted".intern();

    private final Plan plan = Plan.take();
    private final Channel channel;
    private final CallStack stack;
    private final Heap heap;
    private final StaticFields statics;
    private final InputCounter stdin;
    private final OutputCounter stdout;
    private final OutputCounter stderr;
    private final Set<String> otherThreads = new HashSet<>();
    private Map<Integer, String> sentFrames = Map.of();
    private State state = State.WAITING;
    private String endReason;
    private long steps;
    private long bytes;
    private Thread lastOtherThread;
    private boolean hasOverflowed;
    private Throwable cleanedOverflow;

    /** With {@code ENDING}, the worker has yet to get the reason: sending it can fail for lack of stack. */
    private enum State { WAITING, READING, ENDING, ENDED }

    /** Ends a call of the program's code that the tracer has caused. */
    static final class Reentry extends Error {
        private static final long serialVersionUID = 1;

        Reentry() {
            super(null, null, false, false);
        }
    }

    private Recorder() throws Throwable {
        Internals internals = new Internals();
        channel = new Channel(internals);
        stack = new CallStack(plan, internals);
        stdin = new InputCounter(internals, plan.isInputTyped);
        heap = new Heap(plan, channel, internals, stdin);
        statics = new StaticFields(plan, heap, internals);
        stdout = OutputCounter.insert(System.out, internals);
        stderr = OutputCounter.insert(System.err, internals);
        // A class of the JDK would stay unusable if `inspect` first initialized it on a full stack.
        Thread.currentThread().getStackTrace();
    }

    static Recorder start() {
        try {
            Recorder recorder = new Recorder();
            if (recorder.plan.reportsTotal) {
                Runtime.getRuntime().addShutdownHook(new Thread(null, recorder, "trace", 0, false));
            }
            return recorder;
        } catch (Throwable failure) {
            throw new InternalError("the tracer can't start", failure);
        }
    }

    /** Reports the number of steps of a program that calls {@code System.exit}. */
    @Override
    public void run() {
        reportTotal();
    }

    boolean isUnitTest() {
        return plan.isUnitTest;
    }

    void refuseReentry() {
        if (state == State.READING) {
            throw REENTRY;
        }
    }

    void step(String event, Object value) {
        steps++;
        if (state == State.ENDED || steps <= plan.skipped) {
            return;
        }
        if (state == State.WAITING) {
            state = State.READING;
            try {
                endReason = steps - plan.skipped > plan.stepsMax ? "steps" : record(event, value);
            } catch (ReflectiveOperationException | RuntimeException | Error failure) {
                endReason = INTERRUPTED;
            }
            state = endReason == null ? State.WAITING : State.ENDING;
        }
        if (state == State.ENDING) {
            try {
                heap.release();
                channel.reportCut(endReason);
                state = State.ENDED;
            } catch (VirtualMachineError exhausted) {
                // the next step tries again
            }
        }
    }

    /** Reports the steps so far, from which the worker computes where the last ones begin. */
    void reportTotal() {
        if (plan.reportsTotal) {
            try {
                // The depth of a stack overflow differs in each run.
                channel.sendNote("total", hasOverflowed ? 0 : steps);
            } catch (VirtualMachineError exhausted) {
                // the worker then returns the first steps
            }
        }
    }

    /** Reports that the current thread runs the program's code without being traced. */
    void reportThread() {
        Thread thread = Thread.currentThread();
        if (thread != lastOtherThread) {
            synchronized (otherThreads) {
                lastOtherThread = thread;
                String name = thread.getName();
                if (otherThreads.size() < plan.threadsMax && otherThreads.add(name)) {
                    channel.sendNote("thread", name.substring(0, Math.min(name.length(), plan.textMax)));
                }
            }
        }
    }

    /** Removes the tracer's frames from a stack overflow that happened in a hook. */
    void inspect(Throwable exception) {
        if (exception.getClass() != StackOverflowError.class || exception == cleanedOverflow) {
            return;
        }
        hasOverflowed = true;
        try {
            StackTraceElement[] frames = exception.getStackTrace();
            int first = frames.length;
            while (first > 0 && !frames[first - 1].getClassName().equals(Hooks.class.getName())) {
                first--;
            }
            exception.setStackTrace(Arrays.copyOfRange(frames, first, frames.length));
            cleanedOverflow = exception;
        } catch (VirtualMachineError exhausted) {
            // the next frame has more stack
        }
    }

    /** Sends a step; returns the limit that prevents it, or null. */
    private String record(String event, Object value) throws ReflectiveOperationException {
        List<CallStack.Frame> frames = stack.readFrames();
        int depth = frames.size() < plan.framesMax ? frames.size() : stack.countFrames();
        if (depth > frames.size()) {
            channel.reportCut("frames");
        }
        CallStack.Frame top = frames.get(frames.size() - 1);
        StringBuilder json = new StringBuilder("{\"event\":\"").append(event).append('"');
        appendPlace(json, top).append(",\"depth\":").append(depth);
        json.append(",\"stdout\":").append(stdout.count()).append(",\"stderr\":").append(stderr.count());
        if (value == SCOPE_END) {
            json.append(",\"ends_scope\":true");
        } else if (value != NO_VALUE) {
            heap.appendValue(json.append(",\"value\":"), value);
        }
        appendChangedFrames(json, frames, depth - frames.size());
        statics.appendChanges(json, frames);
        heap.appendChanges(json);
        json.append(",\"stdin\":").append(stdin.count());
        byte[] line = json.append("}\n").toString().getBytes(StandardCharsets.UTF_8);
        bytes += line.length;
        if (bytes > plan.bytesMax) {
            return "bytes";
        }
        channel.send(line);
        return null;
    }

    private void appendChangedFrames(StringBuilder json, List<CallStack.Frame> frames, int firstLevel) {
        Map<Integer, String> current = new HashMap<>();
        json.append(",\"frames\":[");
        for (CallStack.Frame frame : frames) {
            int level = firstLevel + current.size();
            String description = describe(frame, level);
            current.put(level, description);
            if (!description.equals(sentFrames.get(level))) {
                Json.separate(json).append(description);
            }
        }
        json.append(']');
        sentFrames = current;
    }

    private String describe(CallStack.Frame frame, int level) {
        StringBuilder json = new StringBuilder("{\"level\":").append(level);
        Json.appendText(json.append(",\"class\":"), heap.findShape(frame.type()).className());
        Json.appendText(json.append(",\"method\":"), frame.code().name());
        appendPlace(json, frame).append(",\"variables\":{");
        for (int i = 0; i < frame.values().length; i++) {
            if (frame.values()[i] != NO_VALUE) {
                heap.appendValue(Json.appendKey(json, frame.segment().variables().get(i).name()), frame.values()[i]);
            }
        }
        return json.append("}}").toString();
    }

    private static StringBuilder appendPlace(StringBuilder json, CallStack.Frame frame) {
        Json.appendText(json.append(",\"file\":"), frame.code().file());
        return json.append(",\"line\":").append(frame.segment().line());
    }
}
