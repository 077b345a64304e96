package javacluster.internal;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticListener;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;

/**
 * The position of a completion in a source that is being typed.
 *
 * <p>The identifier there is replaced by {@link #MARKER}. An unfinished line may merge with the next one, as {@code
 * list.} and {@code x = 1;} do into a declaration. So several endings are parsed, and the best one is used.
 */
final class Cursor {
    static final String MARKER = "$cursor$";

    private static final Pattern LITERALS = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+'");

    /** The part of the identifier before the cursor. */
    final String prefix;

    private final String name;
    private final String before;
    private final String after;

    Cursor(Source source, int offset) {
        int start = findIdentifierStart(source.text, offset);
        name = source.getName();
        prefix = source.text.substring(start, offset);
        before = source.text.substring(0, start);
        after = source.text.substring(findIdentifierEnd(source.text, offset));
    }

    boolean isInNumber() {
        String word = prefix;
        if (before.endsWith(".")) {
            word = before.substring(findIdentifierStart(before, before.length() - 1));
        }
        return !word.isEmpty() && Character.isDigit(word.charAt(0));
    }

    /** Returns the source with the marker, and with the first of the endings that give the fewest syntax errors. */
    Source mark(JavaCompiler javac, JavaFileManager files, Options options) throws IOException {
        List<Source> variants = new ArrayList<>();
        for (String ending : listEndings()) {
            // javac reports only one error for each position of files that it considers the same
            variants.add(new Source(variants.size() + "/" + name, before + MARKER + ending + after));
        }
        Map<JavaFileObject, Integer> errors = new HashMap<>();
        DiagnosticListener<JavaFileObject> counter = diagnostic ->
                errors.merge(diagnostic.getSource(), diagnostic.getKind() == Diagnostic.Kind.ERROR ? 1 : 0, Integer::sum);
        List<String> flags = new ArrayList<>(List.of("-proc:none", "-Xmaxerrs", "10000"));
        if (options.preview()) {
            flags.addAll(List.of("--enable-preview", "-source", Integer.toString(Runtime.version().feature())));
        }
        JavacTask task = (JavacTask) javac.getTask(Writer.nullWriter(), files, counter, flags, null, variants);
        List<CompilationUnitTree> units = new ArrayList<>();
        task.parse().forEach(units::add);
        Source best = Collections.min(variants, Comparator.comparingInt(variant -> errors.getOrDefault(variant, 0)));
        return new Source(name, dropOtherBodies(best.text, units.get(variants.indexOf(best)), task));
    }

    /** Empties the methods that do not contain the cursor: attributing them would take most of the time. */
    private String dropOtherBodies(String text, CompilationUnitTree unit, JavacTask task) {
        SourcePositions positions = Trees.instance(task).getSourcePositions();
        StringBuilder kept = new StringBuilder();
        int[] copied = {0};
        new TreeScanner<Void, Void>() {
            @Override
            public Void visitMethod(MethodTree method, Void unused) {
                if (method.getBody() != null) {
                    int start = (int) positions.getStartPosition(unit, method.getBody());
                    int end = (int) positions.getEndPosition(unit, method.getBody());
                    boolean isBlock = start >= copied[0] && end > start && text.startsWith("{", start);
                    if (isBlock && text.startsWith("}", end - 1) && (end <= before.length() || start > before.length())) {
                        kept.append(text, copied[0], start).append("{}");
                        copied[0] = end;
                    }
                }
                return null;
            }
        }.scan(unit, null);
        return kept.append(text, copied[0], text.length()).toString();
    }

    private List<String> listEndings() {
        String rest = after.substring(0, Code.findLineEnd(after, 0)).strip();
        if (!rest.isEmpty() && !rest.startsWith("//") && !rest.startsWith("}")) {
            return List.of("", "()", " $", "();", " $;");
        }
        String close = closeBrackets();
        return List.of(
                close + ";", "()" + close + ";", " $" + close + ";", "", "()", close + "{}", " $" + close + "{}",
                ":", ";;);", " $;;);", " $() {");
    }

    /** Returns the brackets that close those which the cursor's line has opened. */
    private String closeBrackets() {
        String line = before.substring(Math.max(before.lastIndexOf('\n'), before.lastIndexOf('\r')) + 1);
        StringBuilder closing = new StringBuilder();
        for (char each : LITERALS.matcher(line).replaceAll("").toCharArray()) {
            if (each == '(' || each == '[') {
                closing.append(each == '(' ? ')' : ']');
            } else if ((each == ')' || each == ']') && !closing.isEmpty()) {
                closing.setLength(closing.length() - 1);
            }
        }
        return closing.reverse().toString();
    }

    static int findIdentifierEnd(String text, int at) {
        while (at < text.length() && Character.isJavaIdentifierPart(text.codePointAt(at))) {
            at += Character.charCount(text.codePointAt(at));
        }
        return at;
    }

    private static int findIdentifierStart(String text, int at) {
        while (at > 0 && Character.isJavaIdentifierPart(text.codePointBefore(at))) {
            at -= Character.charCount(text.codePointBefore(at));
        }
        return at;
    }
}
