import com.sun.jdi.*;
import com.sun.jdi.connect.*;
import com.sun.jdi.event.*;
import com.sun.jdi.request.*;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.stream.*;
import javax.tools.ToolProvider;

/**
 * The reference for traces: steps by line through unchanged classes with the JDK's debugger interface.
 *
 * <p>{@code compile FOLDER...} compiles the sources of each folder into its {@code classes}.
 * {@code trace FOLDER CLASS STEPS PORT} prints the complete state at each step as a line of JSON. It reads only fields, and
 * shares no code with the tracer.
 */
public class JdiTracer {
    static final String[] EXCLUDED = {"java.*", "javax.*", "jdk.*", "sun.*", "com.sun.*"};
    static final int ELEMENTS_MAX = 200;
    static final int TEXT_MAX = 1000;
    static final int FRAMES_MAX = 64;
    static final Set<String> BOXES = Set.of("Boolean", "Character", "Byte", "Short", "Integer", "Long", "Float", "Double");

    final Set<ReferenceType> own = new LinkedHashSet<>();
    final Map<Long, String> immutable = new HashMap<>();
    final Set<ObjectReference> seen = new HashSet<>();
    final Deque<ObjectReference> queue = new ArrayDeque<>();
    List<Object> lastLine;
    boolean wasGenerated;

    public static void main(String[] args) throws Exception {
        if (args[0].equals("trace")) {
            new JdiTracer().trace(Path.of(args[1]), args[2], Integer.parseInt(args[3]), args[4]);
            return;
        }
        for (String folder : Arrays.copyOfRange(args, 1, args.length)) {
            List<String> arguments = new ArrayList<>(List.of("-g", "-proc:none", "-encoding", "UTF-8", "-d", folder + "/classes"));
            try (Stream<Path> files = Files.walk(Path.of(folder))) {
                files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
            }
            ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new));
        }
    }

    void trace(Path folder, String mainClass, int stepsMax, String port) throws Exception {
        ListeningConnector connector = Bootstrap.virtualMachineManager().listeningConnectors().stream()
                .filter(each -> each.transport().name().equals("dt_socket")).findFirst().orElseThrow();
        Map<String, Connector.Argument> settings = connector.defaultArguments();
        settings.get("localAddress").setValue("127.0.0.1");
        settings.get("port").setValue(port);
        settings.get("timeout").setValue("120000");
        String address = connector.startListening(settings);
        Process process = new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
                "-Dfile.encoding=UTF-8", "-Duser.language=en", "-Duser.country=US", "-Djava.awt.headless=true",
                "-agentlib:jdwp=transport=dt_socket,suspend=y,address=127.0.0.1" + address.substring(address.lastIndexOf(':')),
                "-cp", "classes", mainClass)
                .directory(folder.toFile())
                .redirectInput(folder.resolve("stdin").toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (PrintStream out = new PrintStream(new BufferedOutputStream(System.out), false, StandardCharsets.UTF_8)) {
            VirtualMachine vm = connector.accept(settings);
            connector.stopListening(settings);
            follow(vm, stepsMax, out);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    void follow(VirtualMachine vm, int stepsMax, PrintStream out) throws Exception {
        EventRequestManager requests = vm.eventRequestManager();
        ClassPrepareRequest prepared = requests.createClassPrepareRequest();
        Stream.of(EXCLUDED).forEach(prepared::addClassExclusionFilter);
        prepared.enable();
        for (int steps = 0; steps < stepsMax; ) {
            EventSet events = vm.eventQueue().remove();
            for (Event event : events) {
                if (event instanceof VMDeathEvent || event instanceof VMDisconnectEvent) {
                    return;
                }
                if (event instanceof ClassPrepareEvent loaded && !loaded.referenceType().name().contains("$$Lambda")) {
                    own.add(loaded.referenceType());
                    if (requests.stepRequests().isEmpty()) {
                        breakAtStart(loaded.referenceType(), requests);
                    }
                }
                if (event instanceof BreakpointEvent start) {
                    requests.deleteAllBreakpoints();
                    StepRequest step = requests.createStepRequest(start.thread(), StepRequest.STEP_LINE, StepRequest.STEP_INTO);
                    Stream.of(EXCLUDED).forEach(step::addClassExclusionFilter);
                    step.enable();
                }
                if (event instanceof LocatableEvent stop && isStep(stop)) {
                    out.println(describeState(stop.thread()));
                    steps++;
                }
            }
            events.resume();
        }
    }

    static void breakAtStart(ReferenceType type, EventRequestManager requests) {
        for (Method method : type.methods()) {
            if (method.isStaticInitializer() || method.name().equals("main")) {
                requests.createBreakpointRequest(method.location()).enable();
            }
        }
    }

    /** Whether a stop is in the author's code, and does not only continue a line after a method that javac wrote. */
    boolean isStep(LocatableEvent stop) throws IncompatibleThreadStateException {
        Location place = stop.location();
        if (!isWritten(place.method())) {
            wasGenerated |= own.contains(place.declaringType());
            return false;
        }
        List<Object> line = List.of(place.method(), place.lineNumber(), stop.thread().frameCount());
        boolean isRepeat = wasGenerated && line.equals(lastLine) && place.codeIndex() > 0;
        lastLine = line;
        wasGenerated = false;
        return !isRepeat;
    }

    /** Whether a method has code of the program's author, and not only of javac. */
    boolean isWritten(Method method) {
        ReferenceType type = method.declaringType();
        if (!own.contains(type) || method.isSynthetic() && !method.name().startsWith("lambda$")) {
            return false;
        }
        if (method.isStaticInitializer()) {
            return listStatics(type).findAny().isPresent() || type.fields().stream().noneMatch(Field::isSynthetic);
        }
        boolean isGenerated = Set.of("values", "valueOf").contains(method.name())
                || method.isConstructor() && method.bytecodes().length == 7;
        return !(isGenerated && type instanceof ClassType enumeration && enumeration.isEnum());
    }

    static Stream<Field> listStatics(ReferenceType type) {
        return type.fields().stream().filter(field -> field.isStatic() && !field.isSynthetic() && !field.isEnumConstant());
    }

    String describeState(ThreadReference thread) throws Exception {
        seen.clear();
        List<StackFrame> stack = thread.frames().stream().filter(frame -> isWritten(frame.location().method())).toList();
        StringJoiner frames = new StringJoiner(",", "[", "]");
        Set<ReferenceType> initializing = new HashSet<>();
        for (int i = Math.min(stack.size(), FRAMES_MAX) - 1; i >= 0; i--) {
            frames.add(describeFrame(stack.get(i), stack.size() - 1 - i));
            if (stack.get(i).location().method().isStaticInitializer()) {
                initializing.add(stack.get(i).location().declaringType());
            }
        }
        StringJoiner statics = new StringJoiner(",", "{", "}");
        for (ReferenceType type : own) {
            List<Field> fields = listStatics(type).toList();
            if (!fields.isEmpty() && (type.isInitialized() || initializing.contains(type))) {
                statics.add(quote(type.name()) + ":" + formatFields(fields, type.getValues(fields)));
            }
        }
        StringJoiner objects = new StringJoiner(",", "{", "}");
        while (!queue.isEmpty()) {
            ObjectReference object = queue.remove();
            objects.add("\"" + object.uniqueID() + "\":{\"type\":" + quote(object.type().name()) + "," + describe(object) + "}");
        }
        return "{\"frames\":" + frames + ",\"statics\":" + statics + ",\"objects\":" + objects + "}";
    }

    String describeFrame(StackFrame frame, int level) throws AbsentInformationException {
        Location place = frame.location();
        StringJoiner variables = new StringJoiner(",", "{", "}");
        if (!place.method().isStatic()) {
            variables.add("\"this\":" + format(frame.thisObject()));
        }
        try {
            frame.getValues(frame.visibleVariables()).forEach((each, value) -> variables.add(quote(each.name()) + ":" + format(value)));
        } catch (AbsentInformationException noVariables) {
            // javac writes no table for a method without variables
        }
        return "{\"level\":" + level + ",\"class\":" + quote(place.declaringType().name()) + ",\"method\":" + quote(place.method().name())
                + ",\"file\":" + quote(place.sourceName()) + ",\"line\":" + place.lineNumber() + ",\"variables\":" + variables + "}";
    }

    String describe(ObjectReference object) {
        if (object instanceof ArrayReference array) {
            return describeElements("array", read(array, array.length()), array.length());
        }
        String name = object.type().name();
        if (object instanceof StringReference text) {
            return immutable.computeIfAbsent(object.uniqueID(), id -> describeText("string", text.value()));
        }
        if (name.startsWith("java.lang.") && BOXES.contains(name.substring("java.lang.".length()))) {
            return immutable.computeIfAbsent(object.uniqueID(), id -> "\"kind\":\"value\",\"text\":" + format(get(object, "value")));
        }
        List<Field> fields = new ArrayList<>();
        ClassType base = (ClassType) object.type();
        for (; own.contains(base) || base.name().contains("$$Lambda") && !base.name().startsWith("java."); base = base.superclass()) {
            fields.addAll(0, base.fields().stream().filter(field -> !field.isStatic()).toList());
        }
        String content = describeContent(object, base);
        if (content == null) {
            content = base != object.type() || name.equals("java.lang.Object") ? "\"kind\":\"object\"" : "\"kind\":\"opaque\"";
        }
        return fields.isEmpty() ? content : content + ",\"fields\":" + formatFields(fields, object.getValues(fields));
    }

    /** Describes the state that an object has from a class of the JDK; null if that class is not known here. */
    String describeContent(ObjectReference object, ClassType base) {
        for (ClassType type = base; type != null; type = type.superclass()) {
            if (type.name().equals("java.lang.Enum")) {
                return get(object, "name") instanceof StringReference text ? describeText("value", text.value()) : "\"kind\":\"opaque\"";
            }
            if (type.name().equals("java.lang.Throwable")) {
                return get(object, "detailMessage") instanceof StringReference text ? describeText("object", text.value()) : "\"kind\":\"object\"";
            }
        }
        switch (base.name().replaceFirst("^java\\.(util|lang)\\.", "")) {
            case "StringBuilder", "StringBuffer":
                return describeText("string", readBuilder(object));
            case "ArrayList":
                return describeList(object, "elementData", "size");
            case "Vector", "Stack":
                return describeList(object, "elementData", "elementCount");
            case "PriorityQueue":
                return describeList(object, "queue", "size");
            case "Arrays$ArrayList":
                return describeList(object, "a", null);
            case "ImmutableCollections$ListN":
                return describeList(object, "elements", null);
            case "LinkedList":
                return describeNodes("list", follow(get(object, "first"), "next"), "item");
            case "ArrayDeque":
                return describeDeque(object);
            case "HashSet", "LinkedHashSet":
                return describeNodes("set", listEntries(get(object, "map")), "key");
            case "TreeSet":
                return describeNodes("set", listEntries(get(object, "m")), "key");
            case "HashMap", "LinkedHashMap", "TreeMap":
                List<Value> entries = listEntries(object);
                return "\"kind\":\"map\",\"omitted\":" + Math.max(entries.size() - ELEMENTS_MAX, 0) + ",\"entries\":" + entries.stream()
                        .limit(ELEMENTS_MAX).map(each -> "[" + format(get(each, "key")) + "," + format(get(each, "value")) + "]").toList();
            case "HashMap$Node", "LinkedHashMap$Entry", "TreeMap$Entry":
                return "\"kind\":\"object\",\"fields\":{\"key\":" + format(get(object, "key")) + ",\"value\":" + format(get(object, "value")) + "}";
            default:
                return null;
        }
    }

    String describeList(ObjectReference list, String arrayName, String sizeName) {
        ArrayReference array = (ArrayReference) get(list, arrayName);
        int size = sizeName == null ? array.length() : getInt(list, sizeName);
        return describeElements("list", read(array, size), size);
    }

    String describeDeque(ObjectReference deque) {
        List<Value> ring = new ArrayList<>(((ArrayReference) get(deque, "elements")).getValues());
        Collections.rotate(ring, -getInt(deque, "head"));
        ring.removeIf(Objects::isNull);
        return describeElements("list", ring, ring.size());
    }

    String describeNodes(String kind, List<Value> nodes, String field) {
        return nodes == null ? null : describeElements(kind, nodes.stream().map(node -> get(node, field)).toList(), nodes.size());
    }

    String describeElements(String kind, List<Value> values, int size) {
        return "\"kind\":\"" + kind + "\",\"omitted\":" + Math.max(size - ELEMENTS_MAX, 0)
                + ",\"elements\":" + values.stream().limit(ELEMENTS_MAX).map(this::format).toList();
    }

    static String describeText(String kind, String text) {
        int end = Math.min(text.length(), TEXT_MAX);
        return "\"kind\":\"" + kind + "\",\"omitted\":" + (text.length() - end) + ",\"text\":" + quote(text.substring(0, end));
    }

    /** Returns the nodes of a map in the order of iteration; null for a view. */
    static List<Value> listEntries(Value map) {
        ReferenceType type = map == null ? null : ((ObjectReference) map).referenceType();
        List<Value> nodes = new ArrayList<>();
        if (type != null && type.fieldByName("accessOrder") != null) {
            return follow(get(map, "head"), "after");
        } else if (type != null && type.fieldByName("root") != null) {
            addInOrder(get(map, "root"), nodes);
        } else if (type == null || type.fieldByName("table") == null) {
            return null;
        } else if (get(map, "table") instanceof ArrayReference table) {
            table.getValues().forEach(bucket -> nodes.addAll(follow(bucket, "next")));
        }
        return nodes;
    }

    static void addInOrder(Value node, List<Value> nodes) {
        if (node != null) {
            addInOrder(get(node, "left"), nodes);
            nodes.add(node);
            addInOrder(get(node, "right"), nodes);
        }
    }

    static List<Value> follow(Value first, String link) {
        return Stream.iterate(first, Objects::nonNull, node -> get(node, link)).toList();
    }

    static String readBuilder(ObjectReference builder) {
        int width = getInt(builder, "coder") + 1;
        byte[] bytes = new byte[getInt(builder, "count") * width];
        List<Value> values = bytes.length == 0 ? List.of() : ((ArrayReference) get(builder, "value")).getValues(0, bytes.length);
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = ((ByteValue) values.get(i)).value();
        }
        return new String(bytes, width == 1 ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_16LE);
    }

    static List<Value> read(ArrayReference array, int size) {
        return size == 0 ? List.of() : array.getValues(0, Math.min(size, ELEMENTS_MAX));
    }

    static Value get(Value object, String field) {
        return ((ObjectReference) object).getValue(((ObjectReference) object).referenceType().fieldByName(field));
    }

    static int getInt(Value object, String field) {
        return ((PrimitiveValue) get(object, field)).intValue();
    }

    String formatFields(List<Field> fields, Map<Field, Value> values) {
        Map<String, String> named = new HashMap<>();
        for (int i = fields.size() - 1; i >= 0; i--) {
            Field field = fields.get(i);
            String name = named.containsKey(field.name()) ? field.declaringType().name() + "." + field.name() : field.name();
            named.put(name, quote(name) + ":" + format(values.get(field)));
        }
        return "{" + String.join(",", named.values()) + "}";
    }

    String format(Value value) {
        if (value instanceof ObjectReference object) {
            if (seen.add(object)) {
                queue.add(object);
            }
            return Long.toString(object.uniqueID());
        }
        return value == null ? "null" : quote(value instanceof CharValue ? "'" + value + "'" : value.toString());
    }

    static String quote(String text) {
        StringBuilder json = new StringBuilder("\"");
        text.codePoints().forEach(point -> {
            if (point < ' ' || point == '"' || point == '\\') {
                json.append("\\u").append(Integer.toHexString(0x10000 | point), 1, 5);
            } else {
                json.appendCodePoint(Character.getType(point) == Character.SURROGATE ? 0xfffd : point);
            }
        });
        return json.append('"').toString();
    }
}
