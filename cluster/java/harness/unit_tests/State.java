package javacluster.tests;

import java.util.Locale;
import java.util.Objects;
import java.util.Properties;
import java.util.TimeZone;
import java.util.function.Supplier;

/**
 * What all tests of a virtual machine share, and one may change.
 *
 * <p>The standard streams are not restored: as under Maven, tests may redirect them once for all later tests.
 */
record State(
        Properties properties,
        Properties copy,
        Locale locale,
        Locale shown,
        Locale format,
        TimeZone zone,
        ClassLoader context) {
    /** Returns the default time zone, or null while none is loaded: loading one takes 10 ms. */
    static Supplier<TimeZone> currentZone;

    static State now() {
        Properties properties = System.getProperties();
        return new State(
                properties,
                (Properties) properties.clone(),
                Locale.getDefault(),
                Locale.getDefault(Locale.Category.DISPLAY),
                Locale.getDefault(Locale.Category.FORMAT),
                currentZone.get(),
                Thread.currentThread().getContextClassLoader());
    }

    /** Puts everything back; returns false if the program has a security manager that might forbid it. */
    @SuppressWarnings("removal")
    boolean restore() {
        if (System.getSecurityManager() != null) {
            return false;
        }
        Thread.interrupted();
        if (System.getProperties() != properties) {
            System.setProperties(properties);
        }
        if (!properties.equals(copy)) {
            properties.clear();
            properties.putAll(copy);
        }
        if (!locale.equals(Locale.getDefault())) {
            Locale.setDefault(locale);
        }
        if (!shown.equals(Locale.getDefault(Locale.Category.DISPLAY))) {
            Locale.setDefault(Locale.Category.DISPLAY, shown);
        }
        if (!format.equals(Locale.getDefault(Locale.Category.FORMAT))) {
            Locale.setDefault(Locale.Category.FORMAT, format);
        }
        if (!Objects.equals(zone, currentZone.get())) {
            TimeZone.setDefault(zone);
        }
        Thread.currentThread().setContextClassLoader(context);
        return true;
    }
}
