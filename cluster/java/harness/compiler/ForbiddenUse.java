package javacluster.internal;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A place at which the node has found a forbidden API in a program's class files ({@code forbidden_uses.py}).
 *
 * @param source number of the source
 * @param method as in the class file, without a lambda's prefix and suffix; empty outside of code
 * @param name the simple name with which a source writes the use; for {@link Extent#CLASS}, that of the class
 * @param message for the tests that reach it
 */
record ForbiddenUse(Extent extent, int source, int line, String method, String name, String message) {
    /** The part of the source to replace. */
    enum Extent {
        /** The statement at the line that has the name. */
        STATEMENT,
        /** The method, field or initialiser at the line. */
        MEMBER,
        /** Each use of the name as a supertype. */
        SUPERTYPE,
        /** Each use of the name, except as the type of a field, a parameter or a result. */
        USE,
        /** Each use of the name. */
        TYPE,
        /** The top-level class. */
        CLASS
    }

    /** Reads the uses of each analysis so far. Each list refers to the program as the lists before it have left it. */
    static List<List<ForbiddenUse>> readPasses(DataInputStream in) throws IOException {
        List<List<ForbiddenUse>> passes = new ArrayList<>();
        for (int count = in.readInt(); count > 0; count--) {
            List<ForbiddenUse> uses = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                Extent extent = Extent.valueOf(Fields.text(in));
                uses.add(new ForbiddenUse(
                        extent, in.readInt(), in.readInt(), Fields.text(in), Fields.text(in), Fields.text(in)));
            }
            passes.add(uses);
        }
        return passes;
    }
}
