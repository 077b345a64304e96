package javacluster.tests;

import java.io.File;
import java.util.Collection;
import org.junit.platform.engine.TestEngine;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherFactory;

/** Creates JUnit's launcher, without its five searches for services if their results are known. */
final class Launchers {
    /** The engines of the JVM's libraries, if these offer JUnit nothing else ({@code junit_archive.py}); or null. */
    private static String engines;

    private static String firstClassPath;

    private Launchers() {}

    /** Notes the JVM's state before it has a program. */
    static void prepare() {
        engines = System.clearProperty("javacluster.engines");
        firstClassPath = System.getProperty("java.class.path");
    }

    /** Whether nothing can extend or configure JUnit but the annotations of the tests, given the names of all settings. */
    static boolean isPlain(Collection<String> settings) {
        boolean isPlain = engines != null;
        for (String name : settings) {
            isPlain &= !name.startsWith("junit.");
        }
        for (String element : System.getProperty("java.class.path").split(File.pathSeparator)) {
            boolean isLibrary = element.endsWith(".jar") && firstClassPath.contains(element.concat(File.pathSeparator));
            isPlain &= isLibrary || new File(element).isDirectory() && !new File(element, "META-INF").exists();
        }
        return isPlain;
    }

    static Launcher create(boolean isPlain) {
        if (!isPlain) {
            return LauncherFactory.create();
        }
        LauncherConfig.Builder config = LauncherConfig.builder()
                .enableTestEngineAutoRegistration(false)
                .enableLauncherSessionListenerAutoRegistration(false)
                .enableLauncherDiscoveryListenerAutoRegistration(false)
                .enablePostDiscoveryFilterAutoRegistration(false)
                .enableTestExecutionListenerAutoRegistration(false);
        try {
            for (String name : engines.split(",")) {
                config.addTestEngines((TestEngine) Class.forName(name).getConstructor().newInstance());
            }
        } catch (ReflectiveOperationException | LinkageError damaged) {
            return LauncherFactory.create();  // reports the damage
        }
        return LauncherFactory.create(config.build());
    }
}
