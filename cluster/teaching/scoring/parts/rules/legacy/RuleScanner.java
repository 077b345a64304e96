import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Prints the references of a submission's class files to some APIs. It reads classes, and loads none.
 *
 * <p>It is the only unit test of its job, so that it sees the classes that the teacher's tests get. Its counterpart is
 * {@code scanner_job.py}. It must compile with every release from Java 8 on.
 */
public final class RuleScanner {
    private static final String OBJECT = "java/lang/Object";
    private static final Pattern CLASS_IN_DESCRIPTOR = Pattern.compile("L([^;]+);");

    private final Map<String, ClassFile> classes = new HashMap<>();
    private final Map<String, Set<String>> ancestors = new HashMap<>();
    private final Set<String> compiled = new HashSet<>();
    private final Set<String> submitted = new LinkedHashSet<>();
    private final Set<String> names = new LinkedHashSet<>();
    private final Set<String> output = new LinkedHashSet<>();

    @Test
    void scan() throws Exception {
        Set<String> supplied = new HashSet<>();
        for (String line : Files.readAllLines(Paths.get("RuleScanner.txt"))) {
            (line.startsWith("name\t") ? names : supplied).add(line.substring(line.indexOf('\t') + 1));
        }
        Path root = Paths.get(RuleScanner.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : (Iterable<Path>) files.filter(each -> each.toString().endsWith(".class"))::iterator) {
                ClassFile type = new ClassFile(Files.readAllBytes(file));
                classes.put(type.name, type);
                compiled.add(type.name);
                if (!supplied.contains(type.name.split("\\$")[0] + "\t" + type.source)) {
                    submitted.add(type.name);
                }
            }
        }
        for (String name : names) {
            checkName(name);
        }
        for (String name : submitted) {
            ClassFile type = classes.get(name);
            type.visit((line, owner, member, descriptor) -> report(type, line, owner, member, descriptor));
        }
        output.add("end");
        System.out.write(String.join("\n", output).getBytes("UTF-8"));
        System.out.flush();
    }

    private void report(ClassFile user, int line, String owner, String member, String descriptor) {
        if (owner.startsWith("[")) {
            Matcher element = CLASS_IN_DESCRIPTOR.matcher(owner);
            if (member.isEmpty() && element.find()) {
                report(user, line, element.group(1), "", "");
            }
            return;
        }
        if (submitted.contains(owner)) {
            // Only a member that the submission inherits is someone else's.
            if (!member.isEmpty() && !isOwn(owner, member + descriptor)) {
                for (String ancestor : listAncestors(owner)) {
                    if (!submitted.contains(ancestor) && hasMember(ancestor, member + descriptor)) {
                        report(user, line, ancestor, member, descriptor);
                        return;
                    }
                }
            }
            return;
        }
        String suffix = member.isEmpty() || member.equals("<init>") ? "" : "." + member;
        String api = toDotted(owner) + suffix;
        for (String name : names) {
            boolean matches = (api + ".").startsWith(name + ".");
            for (String ancestor : listAncestors(owner)) {
                String dotted = toDotted(ancestor);
                matches |= !suffix.isEmpty() && name.equals(dotted + suffix);
                matches |= name.equals(dotted) && !compiled.contains(owner) && !ancestor.equals(OBJECT);
            }
            if (matches) {
                String outermost = user.name.substring(user.name.lastIndexOf('/') + 1).split("\\$")[0];
                output.add(String.join("\t", "use", name, toDotted(owner), member, user.source, outermost, "" + line));
            }
        }
    }

    private boolean hasMember(String owner, String member) {
        return read(owner).members.contains(member)
                || listAncestors(owner).stream().anyMatch(each -> read(each).members.contains(member));
    }

    private boolean isOwn(String owner, String member) {
        for (String name = owner; submitted.contains(name); name = read(name).supertypes.get(0)) {
            if (read(name).members.contains(member)) {
                return true;
            }
        }
        return false;
    }

    /** Reports a name that no reference can match, and a method that a program can call through a supertype. */
    private void checkName(String name) throws IOException {
        if (findClass(name) != null || isPackage(name)) {
            return;
        }
        String owner = findClass(name.substring(0, Math.max(name.lastIndexOf('.'), 0)));
        String member = name.substring(name.lastIndexOf('.') + 1);
        if (owner != null && read(owner).constants.contains(member)) {
            output.add("constant\t" + name);
            return;
        }
        boolean isKnown = owner != null && read(owner).memberNames.contains(member);
        for (String ancestor : owner == null ? new HashSet<String>() : listAncestors(owner)) {
            isKnown |= read(ancestor).memberNames.contains(member);
            if (read(ancestor).virtualNames.contains(member) && !ancestor.equals(OBJECT)) {
                output.add("inherited\t" + name + "\t" + toDotted(ancestor) + "." + member);
            }
        }
        if (!isKnown) {
            output.add("unknown\t" + name);
        }
    }

    private static boolean isPackage(String name) throws IOException {
        try (Stream<Path> packages = Files.list(FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/packages"))) {
            return packages.anyMatch(each -> (each.getFileName() + ".").startsWith(name + "."))
                    || ClassLoader.getSystemResource(name.replace('.', '/') + "/") != null;
        }
    }

    /** Returns the internal name of a class, which may be nested; null if there is none. */
    private String findClass(String dotted) {
        String name = dotted.replace('.', '/');
        while (read(name).name.isEmpty()) {
            int slash = name.lastIndexOf('/');
            if (slash < 0) {
                return null;
            }
            name = name.substring(0, slash) + "$" + name.substring(slash + 1);
        }
        return name;
    }

    /** Returns all supertypes, superclasses first. */
    private Set<String> listAncestors(String name) {
        if (!ancestors.containsKey(name)) {
            Set<String> found = new LinkedHashSet<>();
            ancestors.put(name, found);
            for (String supertype : read(name).supertypes) {
                found.add(supertype);
                found.addAll(listAncestors(supertype));
            }
        }
        return ancestors.get(name);
    }

    /** Returns a class, or one without a name if there is none. */
    private ClassFile read(String name) {
        return classes.computeIfAbsent(name, key -> {
            try (InputStream in = ClassLoader.getSystemResourceAsStream(key + ".class")) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                byte[] buffer = new byte[8192];
                for (int count; in != null && (count = in.read(buffer)) > 0; ) {
                    bytes.write(buffer, 0, count);
                }
                return new ClassFile(bytes.toByteArray());
            } catch (IOException error) {
                throw new IllegalStateException(error);
            }
        });
    }

    private static String toDotted(String name) {
        return name.replace('/', '.').replace('$', '.');
    }

    /** Receives a reference. Its member is empty if it names only a class, and its line 0 if it is no instruction. */
    private interface Visitor {
        void visit(int line, String owner, String member, String descriptor);
    }

    /** A class file, by chapter 4 of the JVM specification. */
    private static final class ClassFile {
        private static final int UTF8 = 1;
        private static final int LONG = 5;
        private static final int DOUBLE = 6;
        private static final int CLASS = 7;
        private static final int FIELD = 9;
        private static final int INTERFACE_METHOD = 11;
        private static final int METHOD_HANDLE = 15;
        private static final int INVOKE_DYNAMIC = 18;
        /** Bytes after the tag of each kind of constant. */
        private static final int[] CONSTANT_SIZES = {0, 2, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2};

        private static final int PRIVATE_OR_STATIC = 0x000a;
        private static final int SYNTHETIC = 0x1000;

        private static final int LDC = 18;
        private static final int IINC = 132;
        private static final int TABLESWITCH = 170;
        private static final int LOOKUPSWITCH = 171;
        private static final int WIDE = 196;
        /** Bytes of each instruction, by its opcode. A letter stands for one whose operand is a constant: c is 3. */
        private static final String INSTRUCTIONS = ""
                + "1111111111111111" + "23bcc22222111111" + "1111111111111111" + "1111112222211111"
                + "1111111111111111" + "1111111111111111" + "1111111111111111" + "1111111111111111"
                + "1111311111111111" + "1111111113333333" + "3333333332001111" + "11ccccccceec2c11"
                + "cc110d3355";

        final List<String> supertypes = new ArrayList<>();
        final Set<String> members = new HashSet<>();
        final Set<String> memberNames = new HashSet<>();
        final Set<String> virtualNames = new HashSet<>();
        final Set<String> constants = new HashSet<>();
        String name = "";
        String source = "";

        private final ByteBuffer data;
        private final List<String> descriptors = new ArrayList<>();
        private final List<Integer> bodies = new ArrayList<>();
        private final List<Integer> bootstraps = new ArrayList<>();
        private int[] pool;

        ClassFile(byte[] bytes) {
            data = ByteBuffer.wrap(bytes);
            if (bytes.length == 0) {
                return;
            }
            pool = new int[u2(8)];
            int at = 10;
            for (int index = 1; index < pool.length; index++) {
                int tag = bytes[at];
                pool[index] = at + 1;
                at += 1 + CONSTANT_SIZES[tag] + (tag == UTF8 ? u2(at + 1) : 0);
                index += tag == LONG || tag == DOUBLE ? 1 : 0;
            }
            name = readClass(u2(at + 2));
            if (u2(at + 4) != 0) {
                supertypes.add(readClass(u2(at + 4)));
            }
            int interfaces = u2(at + 6);
            for (at += 8; interfaces-- > 0; at += 2) {
                supertypes.add(readClass(u2(at)));
            }
            Map<String, Integer> attributes = new HashMap<>();
            readAttributes(readMembers(readMembers(at)), attributes);
            source = attributes.containsKey("SourceFile") ? readText(u2(attributes.get("SourceFile"))) : "";
            if (attributes.containsKey("BootstrapMethods")) {
                at = attributes.get("BootstrapMethods");
                for (int count = u2(at), next = at + 2; count > 0; count--, next += 4 + 2 * u2(next + 2)) {
                    bootstraps.add(next);
                }
            }
        }

        void visit(Visitor visitor) {
            for (int body : bodies) {
                visitCode(body, visitor);
            }
            for (String supertype : supertypes) {
                visitor.visit(0, supertype, "", "");
            }
            for (String descriptor : descriptors) {
                for (Matcher found = CLASS_IN_DESCRIPTOR.matcher(descriptor); found.find(); ) {
                    visitor.visit(0, found.group(1), "", "");
                }
            }
        }

        private void visitCode(int body, Visitor visitor) {
            int start = body + 8;
            int end = start + data.getInt(body + 4);
            Map<String, Integer> attributes = new HashMap<>();
            readAttributes(end + 2 + 8 * u2(end), attributes);
            TreeMap<Integer, Integer> lines = new TreeMap<>();
            lines.put(0, 0);
            Integer table = attributes.get("LineNumberTable");
            for (int entry = 0; table != null && entry < u2(table); entry++) {
                lines.put(u2(table + 2 + 4 * entry), u2(table + 4 + 4 * entry));
            }
            for (int at = start; at < end; at += measure(at, start)) {
                int opcode = u1(at);
                if (Character.isLetter(INSTRUCTIONS.charAt(opcode))) {
                    int line = lines.floorEntry(at - start).getValue();
                    visitConstant(opcode == LDC ? u1(at + 1) : u2(at + 1), line, visitor);
                }
            }
            for (int handler = end + 2; handler < end + 2 + 8 * u2(end); handler += 8) {
                if (u2(handler + 6) != 0) {
                    visitConstant(u2(handler + 6), lines.floorEntry(u2(handler + 4)).getValue(), visitor);
                }
            }
        }

        private int measure(int at, int start) {
            int opcode = u1(at);
            int aligned = start + (at - start + 4) / 4 * 4;
            if (opcode == TABLESWITCH) {
                return aligned - at + 16 + 4 * (data.getInt(aligned + 8) - data.getInt(aligned + 4));
            } else if (opcode == LOOKUPSWITCH) {
                return aligned - at + 8 + 8 * data.getInt(aligned + 4);
            } else if (opcode == WIDE) {
                return u1(at + 1) == IINC ? 6 : 4;
            }
            char size = INSTRUCTIONS.charAt(opcode);
            return Character.isLetter(size) ? size - 'a' + 1 : size - '0';
        }

        private void visitConstant(int index, int line, Visitor visitor) {
            int at = pool[index];
            int tag = u1(at - 1);
            if (tag == CLASS) {
                visitor.visit(line, readClass(index), "", "");
            } else if (tag >= FIELD && tag <= INTERFACE_METHOD) {
                int member = pool[u2(at + 2)];
                visitor.visit(line, readClass(u2(at)), readText(u2(member)), readText(u2(member + 2)));
            } else if (tag == METHOD_HANDLE) {
                visitConstant(u2(at + 1), line, visitor);
            } else if (tag == INVOKE_DYNAMIC) {  // the arguments have method references, and the classes of a switch
                int bootstrap = bootstraps.get(u2(at));
                for (int argument = 0; argument < u2(bootstrap + 2); argument++) {
                    visitConstant(u2(bootstrap + 4 + 2 * argument), line, visitor);
                }
            }
        }

        /** Reads the fields or the methods, and returns the offset after them. */
        private int readMembers(int from) {
            int at = from + 2;
            for (int count = u2(from); count > 0; count--) {
                int flags = u2(at);
                String member = readText(u2(at + 2));
                String descriptor = readText(u2(at + 4));
                Map<String, Integer> attributes = new HashMap<>();
                at = readAttributes(at + 6, attributes);
                members.add(member + descriptor);
                memberNames.add(member);
                if ((flags & PRIVATE_OR_STATIC) == 0) {
                    virtualNames.add(member);
                }
                if ((flags & SYNTHETIC) == 0) {
                    descriptors.add(descriptor);
                }
                if (attributes.containsKey("ConstantValue")) {
                    constants.add(member);
                }
                if (attributes.containsKey("Code")) {
                    bodies.add(attributes.get("Code"));
                }
            }
            return at;
        }

        /** Stores the offset of each attribute's content by its name, and returns the offset after them. */
        private int readAttributes(int from, Map<String, Integer> offsets) {
            int at = from + 2;
            for (int count = u2(from); count > 0; count--, at += 6 + data.getInt(at + 2)) {
                offsets.put(readText(u2(at)), at + 6);
            }
            return at;
        }

        private String readClass(int index) {
            return readText(u2(pool[index]));
        }

        private String readText(int index) {
            try {
                int at = pool[index];
                return new DataInputStream(new ByteArrayInputStream(data.array(), at, u2(at) + 2)).readUTF();
            } catch (IOException error) {
                throw new IllegalStateException(error);
            }
        }

        /** Reads an unsigned byte; {@code u2} reads two. These are the specification's names. */
        private int u1(int at) {
            return data.get(at) & 0xff;
        }

        private int u2(int at) {
            return data.getChar(at);
        }
    }
}
