package javacluster.internal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javacluster.internal.Compiler.Compilation;

/**
 * Compiles a program with unit tests again and again, until the tests' own sources go first ({@link Precedence}) and all
 * that does not compile is left out ({@link Omissions}), or nothing more can be.
 *
 * <p>The repairs of a protected program must not depend on its tests: a stub would tell it of their constants. So if
 * javac can reach a class with tests from the program, that is repaired without those classes, and not edited afterwards.
 */
final class Rounds {
    private static final int ROUNDS_MAX = 12;

    private final Compiler.Kind kind;
    private final List<String[]> texts;
    private final Roles roles;
    private final Omissions omissions;
    private final Set<Entanglements.Tie> ties = new LinkedHashSet<>();

    /** The latest round before anything was left out; the response has its messages. */
    private Compilation reported;

    private Compilation last;
    private boolean isComplete = true;

    /** The class with tests because of which the program was repaired alone; empty if it was not. */
    private String isolatedFrom = "";

    /** @param first the compilation of the sources as they were sent */
    Rounds(Compiler.Kind kind, List<String[]> sent, Roles roles, Compilation first) {
        this.kind = kind;
        this.texts = new ArrayList<>(sent);
        this.roles = roles;
        omissions = new Omissions(texts, roles.own(), numbers -> kind.parser(texts, numbers));
        reported = last = first;
    }

    /** Returns the compilation for the response. */
    Compilation finish() throws IOException {
        DeclaredTests declared = last.precedence == null ? new DeclaredTests() : last.precedence.tests();
        Meanings meanings = last.meanings;
        repair(meanings);
        for (List<ForbiddenUse> uses : roles.forbidden()) {
            if (last.status == Compiler.SUCCEEDED) {
                forbid(uses, meanings);
            }
        }
        if (!isComplete && last.outputs.stream().anyMatch(output -> StubError.isObscuredBy(output.name))) {
            last.status = Compiler.FAILED;
        }
        if (last.entanglements != null) {
            ties.addAll(last.entanglements.ties());
        }
        reported.status = last.status == Compiler.SUCCEEDED || reported == last ? last.status : Compiler.FAILED;
        reported.outputs = last.outputs;
        reported.scanner = last.scanner;
        reported.omissions = omissions;
        reported.declared = declared.list();
        reported.ties = ties;
        return reported;
    }

    private void forbid(List<ForbiddenUse> uses, Meanings meanings) throws IOException {
        isComplete = false;
        try {
            omissions.forbid(uses);
        } catch (RuntimeException | AssertionError | StackOverflowError strange) {
            last.status = Compiler.FAILED;
            return;
        }
        compile(meanings);
        repair(meanings);
    }

    /** @param meanings null while the classes with tests are withheld, or if the tests have no sources of their own */
    private void repair(Meanings meanings) throws IOException {
        for (int round = 0; ; round++) {
            if (last.precedence != null) {
                ties.addAll(last.precedence.displaced());
            }
            try {
                if (last.precedence == null || !omissions.give(last.precedence)) {
                    List<Omissions.Problem> problems = last.problems();
                    boolean isDone = last.status != Compiler.FAILED && problems.isEmpty() && !needsIsolation();
                    if (isDone || last.status == Compiler.CRASHED) {
                        return;
                    }
                    if (!leaveOut(problems, meanings)) {
                        break;
                    }
                }
            } catch (RuntimeException | AssertionError | StackOverflowError strange) {
                break;  // javac's trees may be anything where a source is
            }
            if (round == ROUNDS_MAX) {
                break;
            }
            compile(meanings);
        }
        last.status = Compiler.FAILED;
    }

    /** Even without an error, a program's warnings and the branches that javac omits show the tests' constants. */
    private boolean needsIsolation() {
        return mayIsolate() && last.entanglements.ties().stream().anyMatch(tie -> tie.kind().equals(Entanglements.TEST_CLASS));
    }

    private boolean mayIsolate() {
        return roles.isProtected()
                && isolatedFrom.isEmpty()
                && last.entanglements != null
                && !last.entanglements.namedSecret().isEmpty();
    }

    /** Edits the sources for the next round; false: nothing more can be left out. */
    private boolean leaveOut(List<Omissions.Problem> problems, Meanings meanings) throws IOException {
        isComplete = false;
        if (meanings == null) {
            return omissions.leaveOut(problems);
        }
        for (Entanglements.Tie tie : last.entanglements.ties()) {
            if (tie.kind().equals(Entanglements.USES) || tie.kind().equals(Entanglements.TEST_CLASS)) {
                ties.add(tie);  // the repair may remove the use
            }
        }
        if (mayIsolate()) {
            isolatedFrom = last.entanglements.namedSecret();
            return repairAlone(meanings);
        }
        for (Omissions.Problem problem : isolatedFrom.isEmpty() ? List.<Omissions.Problem>of() : problems) {
            if (problem.source() >= roles.own()) {  // only the tests' presence can have caused this error
                ties.add(new Entanglements.Tie(Entanglements.TEST_CLASS, texts.get(problem.source())[0], 0, isolatedFrom));
            }
        }
        return omissions.leaveOut(problems);
    }

    /** Repairs the program without the classes that have tests; false if that fails. */
    private boolean repairAlone(Meanings meanings) throws IOException {
        List<String[]> tests = List.copyOf(texts.subList(0, roles.own()));
        omissions.withhold(meanings.secret());
        compile(null);
        for (Entanglements.Tie tie : List.copyOf(ties)) {
            if (tie.kind().equals(Entanglements.TEST_CLASS)) {
                reported = last;  // the earlier messages depend on the tests' content
                ties.remove(tie);
                ties.add(new Entanglements.Tie(Entanglements.ISOLATED, tie.file(), tie.line(), tie.name()));
            }
        }
        repair(null);
        omissions.restore(tests, name -> meanings.getType(name) != null);
        return last.status == Compiler.SUCCEEDED;
    }

    private void compile(Meanings meanings) {
        last = new Compilation(texts, roles, last.support, meanings);
        omissions.misnamed().forEach(last::letNameDiffer);
        if (!isComplete) {
            last.addStubError();
        }
        last.perform(kind);
        if (isComplete) {
            reported = last;
        }
    }
}
