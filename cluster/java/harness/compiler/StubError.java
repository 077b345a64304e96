package javacluster.internal;

/**
 * The source of the error that stubs throw in place of code that does not compile ({@link Omissions}).
 *
 * <p>Anybody can catch an error, so its constructor also counts it for the test driver ({@code StubCalls}). The counter
 * is a latch in a static final field: reflection can neither raise nor replace that.
 */
final class StubError extends Source implements Support.Named {
    private static final String ROOT = "javacluster";
    static final String PACKAGE = ROOT + ".stubs";
    static final String NAME = PACKAGE + ".CompileError";

    private static final String TEXT = """
            package javacluster.stubs;

            import java.util.Queue;
            import java.util.concurrent.ArrayBlockingQueue;
            import java.util.concurrent.CountDownLatch;

            public final class CompileError extends Error {
                private static final long serialVersionUID = 1;
                public static final CountDownLatch COUNTER = new CountDownLatch(Integer.MAX_VALUE);
                public static final Queue<Error> CREATED = new ArrayBlockingQueue<Error>(256);

                public CompileError(String message) {
                    super(message);
                    CREATED.offer(this);
                    COUNTER.countDown();
                }
            }
            """;

    StubError() {
        super("CompileError.java", TEXT);
    }

    @Override
    public String binaryName() {
        return NAME;
    }

    /** Whether a class of this name could obscure the package (JLS 6.4.2), so that stubs throw another error. */
    static boolean isObscuredBy(String className) {
        return className.endsWith(ROOT);
    }
}
