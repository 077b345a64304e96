import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class CounterTest {
    private final Counter counter = new Counter();

    @Test
    void incrementAddsOne() {
        counter.increment();
        assertEquals(1, counter.value());
    }

    @Test
    void decrementSubtractsOne() {
        counter.increment();
        counter.increment();
        counter.decrement();
        assertEquals(1, counter.value());
    }

    @Test
    void decrementAtZeroIsRefused() {
        assertThrows(IllegalStateException.class, counter::decrement);
    }
}
