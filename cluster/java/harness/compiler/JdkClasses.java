package javacluster.internal;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the class of Java SE that a program has probably forgotten to import. */
final class JdkClasses {
    /** Packages whose classes come first, in this order: {@code java.util.List} precedes {@code java.awt.List}. */
    static final List<String> PREFERRED = List.of(
            "java.lang", "java.util", "java.io", "java.math", "java.time", "java.nio.file", "java.util.function",
            "java.util.stream", "java.util.regex", "java.text", "java.time.format", "java.util.concurrent",
            "org.junit.jupiter.api", "javax.swing", "java.awt", "java.awt.event", "java.net", "java.sql");

    private static final Pattern UNKNOWN_NAME = Pattern.compile("symbol: +(?:class|variable) ([A-Z]\\w{0,99})\\b");

    private record Exported(Module module, String name) {
        int rank() {
            return PREFERRED.contains(name) ? PREFERRED.indexOf(name) : PREFERRED.size();
        }
    }

    private static final List<Exported> PACKAGES = listPackages();

    private JdkClasses() {}

    /** Returns the package that has the class which an error of javac calls unknown; empty if there is none. */
    static String findPackage(String error) {
        Matcher unknown = UNKNOWN_NAME.matcher(error);
        if (unknown.find()) {
            for (Exported each : PACKAGES) {
                // This loads the class without initialising it.
                Class<?> type = Class.forName(each.module(), each.name() + "." + unknown.group(1));
                if (type != null && Modifier.isPublic(type.getModifiers())) {
                    return each.name();
                }
            }
        }
        return "";
    }

    private static List<Exported> listPackages() {
        List<Exported> packages = new ArrayList<>();
        for (Module module : ModuleLayer.boot().modules()) {
            for (String name : module.getPackages()) {
                if (module.getName().startsWith("java.") && module.isExported(name)) {
                    packages.add(new Exported(module, name));
                }
            }
        }
        packages.sort(Comparator.comparingInt(Exported::rank).thenComparing(Exported::name));
        return packages;
    }
}
