package javacluster.internal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.type.ExecutableType;
import javax.lang.model.type.TypeMirror;

/** The completions of one query: those that match its prefix, without the ones that an earlier one hides. */
final class Candidates {
    private static final int COMPLETIONS_MAX = 200;
    private static final int TEXT_MAX = 300;
    private static final Pattern PACKAGE = Pattern.compile("(?<![\\w$.])(?:[a-z][\\w$]*+\\.(?!\\.))++");
    private static final Pattern SYNTHETIC_NAME = Pattern.compile("arg\\d+");

    private record Candidate(String name, String kind, String detail, String imported) {}

    private final String prefix;
    private final List<Candidate> found = new ArrayList<>();
    private final Set<String> keys = new HashSet<>();

    /** Whether a longer prefix may give completions that are not among these. */
    boolean incomplete;

    Candidates(String prefix) {
        this.prefix = prefix;
    }

    /** Names that begin with {@code $} are javac's or ours; those with {@code <} are constructors and errors. */
    boolean matches(CharSequence simpleName) {
        String name = simpleName.toString();
        return name.regionMatches(true, 0, prefix, 0, prefix.length())
                && !name.isEmpty()
                && name.length() <= TEXT_MAX
                && name.charAt(0) != '$'
                && name.charAt(0) != '<';
    }

    void addKeywords(String keywords) {
        for (String keyword : keywords.split(" ")) {
            add("keyword " + keyword, keyword, "keyword", "", "");
        }
    }

    void addPackage(String name) {
        add("package " + name, name, "package", "", "");
    }

    void addField(String name, String type) {
        add("variable " + name, name, "field", type, "");
    }

    /** Adds a class that is in scope. */
    void addClass(String name, ElementKind kind, String owner) {
        add("class " + name, name, describe(kind), owner, "");
    }

    /** Adds a class that needs an import, unless one in scope has its name. */
    void addImportable(ClassIndex.Entry entry) {
        if (!keys.contains("class " + entry.name())) {
            String qualified = entry.qualifiedName();
            add("import " + qualified, entry.name(), describe(entry.kind()), entry.owner(), qualified);
        }
    }

    /** Adds a variable or a method; {@code type} is its type as seen from the cursor. */
    void addMember(Element element, TypeMirror type) {
        String name = element.getSimpleName().toString();
        if (element instanceof ExecutableElement method && type instanceof ExecutableType signature) {
            StringJoiner parameters = new StringJoiner(", ", "(", "): " + simplify(signature.getReturnType()));
            int count = method.getParameters().size();
            for (int number = 0; number < count; number++) {
                String parameter = simplify(signature.getParameterTypes().get(number));
                if (method.isVarArgs() && number == count - 1) {
                    parameter = parameter.replaceFirst("\\[]$", "...");
                }
                CharSequence label = method.getParameters().get(number).getSimpleName();
                parameters.add(SYNTHETIC_NAME.matcher(label).matches() ? parameter : parameter + " " + label);
            }
            add("method " + name + signature.getParameterTypes(), name, "method", parameters.toString(), "");
        } else {
            boolean constant = element.getModifiers().containsAll(List.of(Modifier.STATIC, Modifier.FINAL));
            String kind = constant ? "constant" : element.getKind().isField() ? "field" : "variable";
            add("variable " + name, name, kind, simplify(type), "");
        }
    }

    private void add(String key, String name, String kind, String detail, String imported) {
        if (matches(name) && keys.add(key)) {
            found.add(new Candidate(name, kind, detail.substring(0, Math.min(detail.length(), TEXT_MAX)), imported));
        }
    }

    /** Returns the response: names in the prefix's own case come first, else they keep the order of adding. */
    Map<String, Object> toResult() {
        found.sort(Comparator.comparing(each -> !each.name.startsWith(prefix)));
        List<Map<String, String>> completions = new ArrayList<>();
        for (Candidate each : found.subList(0, Math.min(found.size(), COMPLETIONS_MAX))) {
            completions.add(Map.of("name", each.name, "kind", each.kind, "detail", each.detail, "imported", each.imported));
        }
        boolean truncated = incomplete || found.size() > COMPLETIONS_MAX;
        return Map.of("prefix", prefix, "completions", completions, "truncated", truncated);
    }

    private static String describe(ElementKind kind) {
        return kind == ElementKind.ENUM ? "enum" : kind.isInterface() ? "interface" : "class";
    }

    private static String simplify(TypeMirror type) {
        return PACKAGE.matcher(String.valueOf(type)).replaceAll("");
    }
}
