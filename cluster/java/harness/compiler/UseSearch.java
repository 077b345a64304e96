package javacluster.internal;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * A request for a program's uses of some APIs. The other end is {@code cluster/java/vm/protocol.py}.
 *
 * @param apis qualified names of packages, classes, methods and fields; empty if nothing is searched
 * @param provided names of the program's sources that its author did not write
 * @param checksNames whether {@link ApiNames} examines the names
 */
record UseSearch(Set<String> apis, Set<String> provided, boolean checksNames) {
    static final UseSearch NONE = new UseSearch(Set.of(), Set.of(), false);

    static UseSearch read(DataInputStream in) throws IOException {
        return new UseSearch(Roles.readNames(in), Roles.readNames(in), in.readBoolean());
    }

    /**
     * Writes the part of a response that answers a search.
     *
     * @param scanner that of the compilation whose classes run; null if there is none
     */
    static void encode(DataOutputStream out, UseScanner scanner, List<ApiNames.Remark> remarks) throws IOException {
        out.writeBoolean(scanner == null || scanner.isComplete());
        Collection<UseScanner.Use> uses = scanner == null ? List.of() : scanner.list();
        out.writeInt(uses.size());
        for (UseScanner.Use use : uses) {
            Compiler.write(out, use.api(), use.owner(), use.member(), use.file());
            out.writeInt(use.line());
        }
        out.writeInt(remarks.size());
        for (ApiNames.Remark remark : remarks) {
            Compiler.write(out, remark.api(), remark.kind(), remark.general());
        }
    }
}
