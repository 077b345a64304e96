public class Counter {
    private int value;

    public void increment() {
        value++;
    }

    public void decrement() {
        if (value == 0) {
            throw new IllegalStateException("the value is 0");
        }
        value--;
    }

    public int value() {
        return value;
    }
}
