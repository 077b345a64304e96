import java.util.function.IntSupplier;

/** Constructors, initializers, exceptions, switches, records, enums and inner classes. */
public class Language {
    enum Suit { HEARTS, SPADES }

    record Card(Suit suit, short rank) {
        Card {
            if (rank < 0) {
                throw new IllegalArgumentException("rank " + rank);
            }
        }
    }

    static class Base implements AutoCloseable {
        static float scale = 1.5f;
        long size = 1L << 40;

        Base(Object label) {
            describe();
        }

        void describe() { }

        @Override
        public void close() {
            size = -1;
        }
    }

    static class Derived extends Base {
        byte size = -3;

        Derived(boolean flag) {
            super(new StringBuilder(flag
                    ? "yes"
                    : "no"));
        }

        @Override
        void describe() {
            size++;
        }
    }

    char mark = 'a';

    int countInner(int start) {
        IntSupplier inner = new IntSupplier() {
            @Override
            public int getAsInt() {
                return start + mark++;
            }
        };
        synchronized (this) {
            return inner.getAsInt();
        }
    }

    public static void main(String[] args) {
        int total = new Language().countInner(2);
        for (short rank = 1; rank > -2; rank--) {
            try (Base resource = new Derived(rank > 0)) {
                Object card = new Card(Suit.values()[rank & 1], rank);
                if (card instanceof Card known) {
                    total += switch (known.suit()) {
                        case HEARTS -> 10 / rank;
                        case SPADES -> 1;
                    };
                }
            } // on a line of its own, a trace closes the resource here, as a debugger does
            catch (ArithmeticException | IllegalArgumentException failure) {
                total = -total;
            } finally {
                total++;
            }
        }
        switch ("n" + total) {
            case "n1": total = 0; break;
            default: do { total /= 9; } while (total != 0);
        }
        int[] none = {};
        none[total] = 1;
    }
}
