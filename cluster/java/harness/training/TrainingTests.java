import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.*;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.*;

/** Uses the common features of JUnit once: the CDS archive for unit tests is made of the classes that it loads. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
class TrainingTests {
    enum Size { SMALL, LARGE }

    @AfterAll
    static void afterAll() {}

    @Test
    @Order(1)
    void library(TestInfo info) throws Exception {
        Class<?> training = Class.forName("Training");
        training.getMethod("run").invoke(training.getConstructor().newInstance());
        System.out.println(info.getDisplayName());
    }

    @Test
    @Timeout(60)
    void assertions() {
        assertAll(() -> assertFalse(false, "text"), () -> assertNull(null), () -> assertNotNull(this, () -> "text"));
        assertEquals(0.5, 0.5, 0.1);
        assertNotEquals(1L, 2L);
        assertSame(this, this);
        assertNotSame(this, "");
        assertIterableEquals(List.of(1), List.of(1));
        assertLinesMatch(List.of("a"), List.of("a"));
        assertDoesNotThrow(() -> {});
        assertTimeout(Duration.ofMinutes(1), () -> {});
        assertTimeoutPreemptively(Duration.ofMinutes(1), () -> {});
    }

    /** The driver and JUnit need these only for some jobs. */
    @Test
    void services() throws Exception {
        java.util.logging.Logger.getLogger("training").fine("text");
        ClassLoader.getSystemResource("junit-platform.properties");
        org.junit.platform.launcher.core.LauncherFactory.create();
    }

    @Test
    void failures() {
        assertAll(() -> fail("text"), () -> assertTrue(false), () -> assertThrows(Error.class, () -> {}));
    }

    @Test
    void exception() {
        throw new IllegalStateException("text", new ArithmeticException());
    }

    @Test
    void assumption() {
        assumeTrue(false);
    }

    @RepeatedTest(2)
    void repeated() {}

    @ParameterizedTest(name = "{index}: {0}")
    @ValueSource(ints = {1, 2})
    void values(int number) {}

    @ParameterizedTest
    @NullAndEmptySource
    @ValueSource(strings = "a")
    void texts(String text) {}

    @ParameterizedTest
    @EnumSource(Size.class)
    void constants(Size size) {}

    @ParameterizedTest
    @MethodSource("pairs")
    void arguments(int number, String text) {}

    static Stream<Arguments> pairs() {
        return Stream.of(Arguments.of(1, "a"));
    }

    @TestFactory
    Stream<DynamicTest> dynamic() {
        return Stream.of(DynamicTest.dynamicTest("text", () -> {}));
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class Inner {
        @Test
        void nested() {}
    }
}
