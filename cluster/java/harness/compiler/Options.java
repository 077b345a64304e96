package javacluster.internal;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import javax.tools.JavaCompiler;

/**
 * What a request asks of the compiler: numbers, booleans and names, of which each flag is made here.
 *
 * @param release as of {@code --release}; 0 for the JDK's own
 * @param preview whether preview features are allowed
 * @param parameters whether the names of parameters are kept
 * @param werror whether a warning fails the compilation
 * @param variables whether the names of local variables are kept, for a trace
 * @param libraries names of libraries, in the order of the class path
 * @param lint names of warnings
 * @param exports internal packages of the JDK, each after its module, for the worker's own sources
 */
record Options(
        int release, boolean preview, boolean parameters, boolean werror, boolean variables,
        List<String> libraries, List<String> lint, List<String> exports) {
    /** Those of most programs. */
    static final Options USUAL = new Options(0, false, false, false, false, List.of(), List.of(), List.of());

    private static final List<String> ALWAYS =
            List.of("-proc:none", "-Xmaxerrs", "100", "-Xmaxwarns", "100", "-encoding", "UTF-8");

    /**
     * Makes {@code a + b} calls of a {@code StringBuilder}. The JVM would link each joining by {@code invokedynamic},
     * at some ten milliseconds for a short program. Both evaluate the parts in the same order since JDK 19.
     */
    private static final String JOINS = "-XDstringConcat=inline";

    private static final int JOINS_IN_ORDER = 19;

    /** About elements of the class path, which is not the author's business. */
    private static final String NO_PATH = "-path";

    static Options read(DataInputStream in) throws IOException {
        return new Options(
                in.readInt(), in.readBoolean(), in.readBoolean(), in.readBoolean(), in.readBoolean(),
                Fields.texts(in), Fields.texts(in), Fields.texts(in));
    }

    /** The compiler's flags; a warning that this one does not know is left out. */
    List<String> flags(JavaCompiler javac) {
        List<String> flags = new ArrayList<>(ALWAYS);
        if (Runtime.version().feature() >= JOINS_IN_ORDER) {
            flags.add(JOINS);
        }
        if (release != 0) {
            flags.addAll(List.of("--release", Integer.toString(release)));
        } else if (preview) {
            flags.addAll(List.of("-source", Integer.toString(Runtime.version().feature())));
        }
        if (preview) {
            flags.add("--enable-preview");
        }
        if (parameters) {
            flags.add("-parameters");
        }
        if (werror) {
            flags.add("-Werror");
        }
        if (variables) {
            flags.add("-g");
        }
        for (String name : exports) {
            flags.add("--add-exports=".concat(name).concat("=ALL-UNNAMED"));
        }
        List<String> known = new ArrayList<>(lint);
        known.removeIf(name -> javac.isSupportedOption("-Xlint:".concat(name)) < 0);
        if (!known.isEmpty()) {
            known.add(NO_PATH);
            flags.add("-Xlint:".concat(String.join(",", known)));
        }
        return flags;
    }
}
