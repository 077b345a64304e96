package javacluster.internal;

import java.util.ArrayList;
import java.util.List;

/**
 * Finds the name of the file that people save a source in: that of its public class.
 *
 * <p>Where no class is public, the class with {@code main} gives the name, or else the first one. The name is in the
 * compiler's messages, so it is needed for sources that do not parse: only words, braces and indentation count.
 * Braces show which class contains another; where they do not match, indentation does.
 */
final class FileName {
    private static final String MAIN = "Main";

    private final String text;
    private final List<Found> found = new ArrayList<>();
    private int at;
    private int depth;
    private boolean unmatched;

    /** Of the current line. */
    private int lineStart;
    private int indentation = -1;

    /** Whether such modifiers came since the last brace or semicolon. */
    private boolean isPublic;
    private boolean isMember;

    private String packageName = "";

    /** Whether the file itself is a class, as a method is outside of all others (JEP 512). */
    private boolean isClass;

    private FileName(String text) {
        this.text = Code.of(text);
    }

    /** Returns a name such as {@code Report.java}. */
    static String of(String text) {
        FileName search = new FileName(text);
        search.read();
        return search.choose() + ".java";
    }

    /** Returns the names of the classes that are in no other class, each with its package. */
    static List<String> classes(String text) {
        FileName search = new FileName(text);
        search.read();
        List<String> names = new ArrayList<>();
        for (Found each : search.outermost()) {
            names.add(search.packageName.isEmpty() ? each.name : search.packageName + "." + each.name);
        }
        return names;
    }

    /** A class, or a method {@code main}, which has no name here. */
    private static final class Found {
        private final String name;
        private final int depth;
        private final int indentation;
        private final boolean isPublic;
        private final boolean isMember;
        private boolean hasMain;

        Found(String name, FileName search) {
            this.name = name;
            this.depth = search.depth;
            this.indentation = search.indentation;
            this.isPublic = search.isPublic;
            this.isMember = search.isMember;
        }

        int rank() {
            return (isPublic ? 4 : 0) + (hasMain ? 2 : 0) + (hasMain && name.equals(MAIN) ? 1 : 0);
        }
    }

    private String choose() {
        Found best = null;
        for (Found each : outermost()) {
            best = best == null || each.rank() > best.rank() ? each : best;
        }
        return isClass || best == null ? MAIN : best.name;
    }

    private List<Found> outermost() {
        boolean matched = depth == 0 && !unmatched;
        Found first = null;
        Found last = null;
        List<Found> outermost = new ArrayList<>();
        for (Found each : found) {
            if (!each.name.isEmpty()) {
                first = first == null ? each : first;
                if (matched ? each.depth == 0 : each.indentation <= first.indentation && !each.isMember) {
                    outermost.add(each);
                    last = each;
                }
            } else if (matched && each.depth == 0) {
                isClass = true;
            } else if (last != null) {
                last.hasMain = true;
            }
        }
        return outermost;
    }

    private void read() {
        String previous = "";
        while (at < text.length()) {
            int character = text.codePointAt(at);
            if (character == '\n' || character == '\r') {
                lineStart = ++at;
                indentation = -1;
                continue;
            }
            if (Character.isWhitespace(character)) {
                at++;
                continue;
            }
            if (indentation < 0) {
                indentation = at - lineStart;
            }
            if (Character.isJavaIdentifierStart(character)) {
                String word = word();
                meet(word, previous);
                previous = word;
            } else {
                at += Character.charCount(character);
                mark(character);
                previous = "";
            }
        }
    }

    private int end(String mark, int from) {
        int found = text.indexOf(mark, from);
        return found < 0 ? text.length() : found;
    }

    private String word() {
        int from = at;
        int character = text.codePointAt(at);
        while (Character.isJavaIdentifierPart(character) && !Character.isIdentifierIgnorable(character)) {
            at += Character.charCount(character);
            character = at < text.length() ? text.codePointAt(at) : ' ';
        }
        return text.substring(from, at);
    }

    private void meet(String word, String previous) {
        switch (previous) {
            case "class", "interface", "enum" -> found.add(new Found(word, this));
            case "record" -> {
                if (followedBy('(') || followedBy('<')) {
                    found.add(new Found(word, this));
                }
            }
            case "void" -> {
                if (word.equals("main") && followedBy('(')) {
                    found.add(new Found("", this));
                }
            }
            case "package" -> {
                if (found.isEmpty() && packageName.isEmpty()) {  // once: it reads up to the next semicolon
                    packageName = text.substring(at - word.length(), end(";", at)).replaceAll("\\s", "");
                }
            }
            default -> {
                isPublic |= word.equals("public");
                isMember |= word.equals("static") || word.equals("private") || word.equals("protected");
            }
        }
    }

    private boolean followedBy(char wanted) {
        int next = at;
        while (next < text.length() && Character.isWhitespace(text.charAt(next))) {
            next++;
        }
        return next < text.length() && text.charAt(next) == wanted;
    }

    private void mark(int character) {
        if (character == '{') {
            depth++;
        } else if (character == '}') {
            unmatched |= depth == 0;
            depth = Math.max(depth - 1, 0);
        } else if (character != ';') {
            return;
        }
        isPublic = isMember = false;
    }
}
