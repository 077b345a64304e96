package javacluster.internal;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Which sources of a request are whose.
 *
 * @param own how many sources, from the first one on, are the unit tests' own, or {@link #NO_TESTS}
 * @param submitted names of the classes that the program is meant to provide; null if they are not known
 * @param isProtected whether the program is repaired without the classes that have tests
 * @param checksLoops whether loops get {@link LoopChecks}
 * @param helpers qualified names of the tests' further classes that count as such
 * @param trustedKey equal for requests of one tenant that differ only in the program
 * @param forbidden what is to become a stub although it compiles, in passes
 * @param search the APIs whose uses in the program are reported
 */
record Roles(
        int own,
        Set<String> submitted,
        boolean isProtected,
        boolean checksLoops,
        Set<String> helpers,
        String trustedKey,
        List<List<ForbiddenUse>> forbidden,
        UseSearch search) {
    static final int NO_TESTS = -1;
    static final Roles NONE = new Roles(NO_TESTS, null, false, false, Set.of(), "", List.of(), UseSearch.NONE);

    static Roles read(DataInputStream in) throws IOException {
        return new Roles(
                in.readInt(),
                readNames(in),
                in.readBoolean(),
                in.readBoolean(),
                readNames(in),
                Fields.text(in),
                ForbiddenUse.readPasses(in),
                UseSearch.read(in));
    }

    /** Returns null for a negative count. */
    static Set<String> readNames(DataInputStream in) throws IOException {
        int count = in.readInt();
        Set<String> names = count < 0 ? null : new LinkedHashSet<>();
        for (; count > 0; count--) {
            names.add(Fields.text(in));
        }
        return names;
    }

    /** The classes that the program is known to be asked for. */
    Set<String> askedFor() {
        return submitted == null ? Set.of() : submitted;
    }
}
