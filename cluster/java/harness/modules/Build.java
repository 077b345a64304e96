import java.util.spi.ToolProvider;

/** Compiles sources in parts, all in one JVM, as most of the time of a short compilation is the start of the compiler. */
final class Build {
    /** The compiler's exit status if the memory is full, for example; higher ones are crashes. */
    private static final int SYSTEM_ERROR = 3;

    private Build() {}

    /**
     * Each argument is a file with the compiler's arguments for a part; prints the names of those that compile.
     *
     * <p>The exit status indicates whether another attempt may compile more: not if there are errors in the sources.
     */
    public static void main(String[] argv) {
        ToolProvider compiler = ToolProvider.findFirst("javac").orElseThrow();
        int worst = 0;
        for (String part : argv) {
            int status = compiler.run(System.out, System.err, "@".concat(part));
            worst = Math.max(worst, status);
            if (status == 0) {
                System.out.println(part);
            }
        }
        System.exit(worst < SYSTEM_ERROR ? 0 : worst);
    }
}
