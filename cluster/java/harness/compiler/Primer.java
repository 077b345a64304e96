package javacluster.internal;

import java.util.ArrayList;
import java.util.List;

/**
 * Sources that make javac read the classes that most programs use.
 *
 * <p>They must compile from release 8 on, without a warning. Each class that they use makes every rollback longer.
 */
final class Primer {
    static final String PROGRAM = """
            import java.io.*;
            import java.util.*;
            class $Primer {
                public static void main(String[] args) throws IOException {
                    List<Integer> list = new ArrayList<>(new HashSet<>(Arrays.asList(1, 2)));
                    Map<String, Double> map = new HashMap<>();
                    for (int each : list) {
                        map.put(new Scanner(System.in).next().trim(), Math.abs(each + 0.5));
                    }
                    try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in))) {
                        System.out.printf("%d %d", Integer.parseInt(in.readLine()), 1L);
                    } catch (IllegalArgumentException error) {
                        throw new IllegalStateException(error.getMessage());
                    }
                    list.stream().filter(each -> each > 0).map(String::valueOf).forEach(System.out::println);
                    System.out.println(new StringBuilder().append(map.entrySet()) + "" + args.length);
                }
                @Override public String toString() {
                    return "";
                }
            }
            """;

    private static final String TEST = """
            import %1$s.*;
            import static %1$s.%2$s.*;
            class $Primer%2$s {
                @Test public void test() {
                    assertEquals(1, 1);
                    assertEquals("", "");
                    assertTrue(true);
                }
            }
            """;

    private Primer() {}

    /** Lists the program, and a test for each JUnit among the libraries. */
    static List<Source> listSources(VisibleFiles files) {
        List<Source> sources = new ArrayList<>(List.of(new Source("", PROGRAM)));
        if (files.hasClasses("org.junit.jupiter.api")) {
            sources.add(new Source("", TEST.formatted("org.junit.jupiter.api", "Assertions")));
        }
        if (files.hasClasses("org.junit")) {
            sources.add(new Source("", TEST.formatted("org.junit", "Assert")));
        }
        return sources;
    }
}
