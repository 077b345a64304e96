package javacluster.trace;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The limits of a trace, and the program's lines and variables; {@code cluster/java/trace/plan.py} writes it. */
final class Plan {
    private static final String FILE = ".javacluster-trace";

    final long skipped;
    final int stepsMax;
    final int bytesMax;
    final int framesMax;
    final int objectsMax;
    final int elementsMax;
    final int textMax;
    final int threadsMax;
    final boolean reportsTotal;
    final boolean isUnitTest;
    final boolean isInputTyped;

    /** Whether each of the program's methods starts with a hook, which can refuse a call by the tracer. */
    final boolean isGuarded;

    /** The instrumented methods of each of the program's classes, by their names. */
    final Map<String, Map<String, List<Code>>> classes = new LinkedHashMap<>();

    /** A local variable; {@code type} is the first character of its descriptor. */
    record Variable(String name, char type, int slot) {}

    /** Instructions with the same line and the same variables. */
    record Segment(int line, List<Variable> variables) {}

    /** An instrumented method; {@code starts} has the offset of each segment. */
    record Code(String file, String name, String descriptor, int[] starts, Segment[] segments) {
        Segment findSegment(int offset) {
            int index = Arrays.binarySearch(starts, offset);
            return segments[index >= 0 ? index : -index - 2];
        }
    }

    private Plan(DataInputStream in) throws IOException {
        skipped = in.readLong();
        stepsMax = in.readInt();
        bytesMax = in.readInt();
        framesMax = in.readInt();
        objectsMax = in.readInt();
        elementsMax = in.readInt();
        textMax = in.readInt();
        threadsMax = in.readInt();
        reportsTotal = in.readBoolean();
        isUnitTest = in.readBoolean();
        isInputTyped = in.readBoolean();
        isGuarded = in.readBoolean();
        for (int count = in.readInt(); count > 0; count--) {
            classes.put(readText(in), readMethods(in));
        }
    }

    /** Reads the plan from the working directory, and deletes it before the program can see it. */
    static Plan take() throws IOException {
        File file = new File(FILE);
        try (FileInputStream in = new FileInputStream(file)) {
            return new Plan(new DataInputStream(new ByteArrayInputStream(in.readAllBytes())));
        } finally {
            file.delete();
        }
    }

    boolean isOwn(Class<?> type) {
        return type.getClassLoader() == Plan.class.getClassLoader() && classes.containsKey(type.getName());
    }

    /** Returns the code that a frame runs; null unless it is instrumented. */
    Code findCode(StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        List<Code> overloads = isOwn(type) ? classes.get(type.getName()).get(frame.getMethodName()) : null;
        if (overloads != null) {
            String descriptor = frame.getDescriptor();
            for (Code code : overloads) {
                if (code.descriptor.equals(descriptor)) {
                    return code;
                }
            }
        }
        return null;
    }

    private static Map<String, List<Code>> readMethods(DataInputStream in) throws IOException {
        String file = readText(in);
        Map<String, List<Code>> methods = new HashMap<>();
        for (int count = in.readInt(); count > 0; count--) {
            Code code = readCode(in, file);
            methods.putIfAbsent(code.name, new ArrayList<>());
            methods.get(code.name).add(code);
        }
        return methods;
    }

    private static Code readCode(DataInputStream in, String file) throws IOException {
        String name = readText(in);
        String descriptor = readText(in);
        Variable[] variables = new Variable[in.readUnsignedShort()];
        for (int i = 0; i < variables.length; i++) {
            variables[i] = new Variable(readText(in), (char) in.readByte(), in.readUnsignedShort());
        }
        int[] starts = new int[in.readUnsignedShort()];
        Segment[] segments = new Segment[starts.length];
        for (int i = 0; i < starts.length; i++) {
            starts[i] = in.readUnsignedShort();
            segments[i] = new Segment(in.readUnsignedShort(), new ArrayList<>());
            for (int count = in.readUnsignedShort(); count > 0; count--) {
                segments[i].variables.add(variables[in.readUnsignedShort()]);
            }
        }
        return new Code(file, name, descriptor, starts, segments);
    }

    private static String readText(DataInputStream in) throws IOException {
        return new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
    }
}
