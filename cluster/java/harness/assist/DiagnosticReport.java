package javacluster.internal;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import com.sun.tools.javac.api.BasicJavacTask;
import com.sun.tools.javac.api.ClientCodeWrapper;
import com.sun.tools.javac.util.Log;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticListener;
import javax.tools.JavaFileObject;

/** Compiles as for a run, and reports errors and warnings with their ranges and with import candidates. */
final class DiagnosticReport implements DiagnosticListener<JavaFileObject>, TaskListener {
    /** Errors, and warnings, after which javac reports no more ({@link Options}). */
    private static final int REPORTED_MAX = 100;

    private static final int MESSAGE_MAX = 4096;
    private static final int IMPORTS_MAX = 8;
    private static final String WERROR = "compiler.err.warnings.and.werror";
    private static final List<String> UNRESOLVED =
            List.of("compiler.err.cant.resolve", "compiler.err.cant.resolve.location");
    private static final String NO_PACKAGE = "compiler.err.doesnt.exist";

    private final ClassIndex index;
    private final List<CompilationUnitTree> units = new ArrayList<>();
    private final List<Map<String, Object>> diagnostics = new ArrayList<>();
    private JavacTask task;
    private int errors;

    DiagnosticReport(ClassIndex index) {
        this.index = index;
    }

    /** Returns the result for options that javac does not take. */
    static Map<String, Object> refuse(String message) {
        return Map.of("diagnostics", List.of(Map.of("severity", "error", "message", message)));
    }

    Map<String, Object> compile(JavacTask task) {
        this.task = task;
        task.addTaskListener(this);
        boolean crashed = !task.call() && errors == 0;
        for (Map<String, Object> diagnostic : diagnostics) {
            diagnostic.computeIfPresent("imports", (key, name) -> findImports((String) name));
        }
        boolean truncated = Math.max(errors, diagnostics.size() - errors) >= REPORTED_MAX;
        return Map.of("diagnostics", diagnostics, "truncated", truncated, "crashed", crashed);
    }

    @Override
    public void finished(TaskEvent event) {
        if (event.getKind() == TaskEvent.Kind.PARSE) {
            units.add(event.getCompilationUnit());
        }
    }

    @Override
    public void report(Diagnostic<? extends JavaFileObject> diagnostic) {
        if (diagnostic.getKind() == Diagnostic.Kind.NOTE) {
            return;
        }
        boolean isError = diagnostic.getKind() == Diagnostic.Kind.ERROR;
        errors += isError ? 1 : 0;
        String message = format(diagnostic);
        Map<String, Object> fields = new HashMap<>();
        fields.put("severity", isError ? "error" : "warning");
        fields.put("code", diagnostic.getCode());
        fields.put("message", message.substring(0, Math.min(message.length(), MESSAGE_MAX)));
        if (diagnostic.getSource() instanceof Source source && !WERROR.equals(diagnostic.getCode())) {
            fields.put("file", source.getName());
            if (diagnostic.getPosition() != Diagnostic.NOPOS) {
                locate(diagnostic, source.text, fields);
            }
        }
        diagnostics.add(fields);
    }

    /** Formats a message as the command does: with simple names where these are unambiguous. */
    private String format(Diagnostic<? extends JavaFileObject> diagnostic) {
        return diagnostic instanceof ClientCodeWrapper.DiagnosticSourceUnwrapper wrapped && task != null
                ? Log.instance(((BasicJavacTask) task).getContext())
                        .getDiagnosticFormatter()
                        .formatMessage(wrapped.d, Locale.ROOT)
                : diagnostic.getMessage(Locale.ROOT);
    }

    /** Adds the range: the diagnostic's tree if that is on one line, else the token at javac's caret. */
    private static void locate(Diagnostic<? extends JavaFileObject> diagnostic, String text, Map<String, Object> fields) {
        int caret = (int) Math.min(diagnostic.getPosition(), text.length());
        int lineStart = caret;
        while (lineStart > 0 && !Code.isLineEnd(text.charAt(lineStart - 1))) {
            lineStart--;
        }
        int lineEnd = Code.findLineEnd(text, caret);
        int start = (int) diagnostic.getStartPosition();
        int end = (int) diagnostic.getEndPosition();
        if (start < lineStart || start > caret || end <= caret || end > lineEnd) {
            start = caret;
            end = Math.max(Cursor.findIdentifierEnd(text, caret), caret < lineEnd ? text.offsetByCodePoints(caret, 1) : 0);
            if (text.startsWith(".", caret)) {
                end = Cursor.findIdentifierEnd(text, end);
            }
        }
        long line = Math.max(diagnostic.getLineNumber(), 1);
        fields.putAll(Map.of(
                "line", line, "column", start - lineStart + 1, "end_line", line, "end_column", end - lineStart + 1));
        int nameEnd = Cursor.findIdentifierEnd(text, start);
        if (UNRESOLVED.contains(diagnostic.getCode()) && nameEnd == end || NO_PACKAGE.equals(diagnostic.getCode())) {
            fields.put("imports", text.substring(start, nameEnd)); // resolved after the compilation
        }
    }

    private List<String> findImports(String name) {
        List<String> found = new ArrayList<>();
        for (ClassIndex.Entry entry : ClassIndex.listDeclared(units)) {
            if (entry.name().equals(name) && entry.isPublic() && !entry.owner().isEmpty()) {
                found.add(entry.qualifiedName());
            }
        }
        for (ClassIndex.Entry entry : index.entries()) {
            if (entry.name().equals(name)) {
                found.add(entry.qualifiedName());
            }
        }
        return found.stream().distinct().limit(IMPORTS_MAX).toList();
    }
}
