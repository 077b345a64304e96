public class Counter {
    public void increment() {
        // Add 1.
    }

    public void decrement() {
        // Subtract 1.
    }

    public int value() {
        return 0;
    }

    public static void main(String[] args) {
        Counter counter = new Counter();
        counter.increment();
        System.out.println(counter.value());
    }
}
