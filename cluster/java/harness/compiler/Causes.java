package javacluster.internal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Traces a compile error that stubs have caused back to a forbidden use, for the message of the tests that it fails.
 *
 * <p>A stub breaks code in its own source, and code that names a declaration which it has changed.
 */
final class Causes {
    private static final String UNKNOWN = "this code depends on a class with a forbidden use";
    private static final Pattern NAME_OR_LINE_END = Pattern.compile("\\p{javaJavaIdentifierPart}+|\\n");

    private final List<ForbiddenUse> uses = new ArrayList<>();

    /** The messages of changed classes, methods and fields, by simple name. */
    private final Map<String, String> changed = new HashMap<>();

    private final Map<Omissions.Problem, String> found = new IdentityHashMap<>();

    private record Candidate(int line, String message) {}

    boolean isEmpty() {
        return uses.isEmpty();
    }

    void addUses(List<ForbiddenUse> more) {
        uses.addAll(more);
    }

    /** Records that a declaration has lost its type, its signature or a supertype, or has been removed. */
    void addChange(CharSequence name, String message) {
        changed.putIfAbsent(name.toString(), message);
    }

    /** Returns the message for an error in this code, which has no comments and literals. */
    String find(Omissions.Problem problem, String code) {
        return found.computeIfAbsent(problem, none -> findNearest(problem, code));
    }

    private String findNearest(Omissions.Problem problem, String code) {
        int line = 1 + (int) code.chars().limit(problem.at()).filter(each -> each == '\n').count();
        List<Candidate> candidates = listMentions(code);
        for (Candidate mention : listMentions(problem.said())) {  // javac names the types that the code only implies
            candidates.add(new Candidate(line, mention.message));
        }
        for (ForbiddenUse use : uses) {
            if (use.source() == problem.source() && use.line() > 0) {
                candidates.add(new Candidate(use.line(), use.message()));
            }
        }
        return candidates.stream()
                .min(Comparator.comparingInt(each -> Math.abs(each.line - line)))
                .map(Candidate::message)
                .orElse(problem.place() + UNKNOWN);
    }

    private List<Candidate> listMentions(String text) {
        List<Candidate> mentions = new ArrayList<>();
        int line = 1;
        for (Matcher token = NAME_OR_LINE_END.matcher(text); token.find(); ) {
            if (token.group().equals("\n")) {
                line++;
            } else if (changed.containsKey(token.group())) {
                mentions.add(new Candidate(line, changed.get(token.group())));
            }
        }
        return mentions;
    }
}
