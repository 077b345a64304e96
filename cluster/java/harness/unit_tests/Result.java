package javacluster.tests;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestIdentifier;

/** One unit test: a method with all its invocations. */
final class Result {
    private static final int TAGS_MAX = 64;
    private static final String NESTED = "nested-class";
    private static final String TEMPLATE = "-template";
    private static final Set<String> JUNIT3_SUITES = Set.of("junit.framework.TestSuite", "junit.extensions.TestDecorator");

    final String testClass;
    final List<String> tags = new ArrayList<>();

    /** JUnit's identifiers of the test that have not ended: JUnit 4 has one for each set of parameters. */
    final Set<String> pending = new HashSet<>();

    /** Of a container that did not succeed: its tests that had ended. */
    final List<Result> revoked = new ArrayList<>();

    int number = -1;
    String name = "";
    String displayName = "";
    boolean passed;
    boolean isSplit;
    int invocations;
    int invocationsPassed;

    /** JUnit may report a pass although the test has failed ({@code events.py}). */
    boolean isDoubtful;

    /** The error of a stub that the test reached: it fails, whoever caught that. */
    Throwable stubError;

    private Failure failure;
    private String skipped;
    private String aborted;
    private State before;
    private long began;
    private long tookNs;

    Result(String testClass) {
        this.testClass = testClass;
    }

    /** Class and name of the method that a test is made of; empty for a class. */
    static Optional<String> keyOf(Optional<TestSource> source, String id) {
        return source.orElse(null) instanceof MethodSource method ? Optional.of(keyOf(method, id)) : Optional.empty();
    }

    private static String keyOf(MethodSource method, String id) {
        StringJoiner types = new StringJoiner(", ", "(", ")");
        String all = method.getMethodParameterTypes();
        for (String type : all == null || all.isBlank() ? new String[0] : all.split(",\\s*")) {
            types.add(type.substring(type.lastIndexOf('.') + 1));
        }
        return qualify(method.getClassName(), id).concat("/").concat(method.getMethodName()).concat(types.toString());
    }

    static String nameOf(String key) {
        return key.substring(key.indexOf('/') + 1);
    }

    static Optional<String> classOf(Optional<TestSource> source, String id) {
        if (source.orElse(null) instanceof MethodSource method) {
            return Optional.of(qualify(method.getClassName(), id));
        }
        return source.orElse(null) instanceof ClassSource type
                ? Optional.of(qualify(type.getClassName(), id))
                : Optional.empty();
    }

    /** Whether this is the test on which JUnit 3 reports the failure of a suite or of its decorator. */
    static boolean isOfJunit3Suite(TestIdentifier at) {
        if (!at.isTest() || !(at.getSource().orElse(null) instanceof ClassSource source)) {
            return false;
        }
        Class<?> type = source.getJavaClass();
        while (type != null && !JUNIT3_SUITES.contains(type.getName())) {
            type = type.getSuperclass();
        }
        return type != null;
    }

    /** Whether this is a class that JUnit invokes several times (since 5.13), or a part of one. */
    static boolean isInTemplate(UniqueId id) {
        for (UniqueId.Segment segment : id.getSegments()) {
            if (segment.getType().endsWith("class-template")) {
                return true;
            }
        }
        return false;
    }

    /** Names a {@code @Nested} class after the class that runs it, which may have inherited it. */
    private static String qualify(String declared, String id) {
        if (!id.contains(NESTED)) {
            return declared;
        }
        String name = declared;
        for (UniqueId.Segment segment : UniqueId.parse(id).getSegments()) {
            if (segment.getType().equals("class") || segment.getType().equals("class" + TEMPLATE)) {
                name = segment.getValue();
            } else if (segment.getType().equals(NESTED) || segment.getType().equals(NESTED + TEMPLATE)) {
                name = name + "$" + segment.getValue();
            }
        }
        return name;
    }

    /** Its own tags come before those of its class: the first that gives points counts. */
    void describe(int number, String name, TestIdentifier at, Optional<TestIdentifier> parent) {
        this.number = number;
        this.name = name;
        displayName = at.getDisplayName();
        List<TestTag> inherited = new ArrayList<>(parent.isPresent() ? parent.get().getTags() : Set.of());
        inherited.retainAll(at.getTags());
        List<TestTag> all = new ArrayList<>(at.getTags());
        all.removeAll(inherited);
        all.addAll(inherited);
        for (TestTag tag : all) {
            tags.add(tag.getName());
        }
        tags.subList(Math.min(tags.size(), TAGS_MAX), tags.size()).clear();
    }

    void add(String id) {
        pending.add(id);
        isSplit = pending.size() > 1;
        displayName = isSplit ? name : displayName;
    }

    /** Its author does not want it to run. */
    void skipped(String reason) {
        skipped = skipped == null ? reason : skipped;
    }

    /** Takes a result other than success. An abort counts: the program could spare itself any test so. */
    Result judge(TestExecutionResult result, String invocation) {
        Throwable thrown = result.getThrowable().orElse(null);
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            return failed(thrown, invocation);
        }
        aborted = aborted == null ? Failure.message(thrown) : aborted;
        return this;
    }

    /** The first failure is the one that is reported. */
    Result failed(Throwable thrown, String invocation) {
        failure = failure == null ? new Failure(thrown, invocation) : failure;
        return this;
    }

    void reached(Throwable error) {
        stubError = stubError == null ? error : stubError;
    }

    byte[] began(boolean accompanied) {
        before = State.now();
        began = System.nanoTime();
        return new Driver.Json("began").value("number", number).value("accompanied", accompanied).bytes();
    }

    /** Returns whether the state is as it was: a security manager would not let anybody restore it. */
    boolean restore() {
        if (before == null) {
            return true;
        }
        tookNs += System.nanoTime() - began;
        return before.restore();
    }

    /** Other tests run before its next invocation. They may end the JVM, so a failure is reported now. */
    byte[] rests() {
        Driver.Json json = new Driver.Json("rests").value("number", number);
        if (stubError != null) {
            new Failure(stubError, "").write(json);
        } else if (failure != null) {
            failure.write(json);
        } else if (aborted != null) {
            json.text("verdict", "aborted").text("message", aborted);
        }
        return json.bytes();
    }

    byte[] ended(boolean accompanied, boolean spoilt) {
        Driver.Json json = new Driver.Json("ended").value("number", number).text("test_class", testClass);
        boolean disabled = skipped != null && !passed && failure == null && aborted == null;
        if (stubError != null && !disabled) {
            new Failure(stubError, failure == null ? "" : failure.invocation()).write(json);
        } else if (failure != null) {
            failure.write(json);
        } else if (aborted != null) {
            json.text("verdict", "aborted").text("message", aborted);
        } else if (!disabled) {
            json.text("verdict", "passed");
        } else {
            json.text("verdict", "skipped").text("message", skipped);
        }
        if (!revoked.isEmpty()) {
            json.key("revoked").open('[');
            for (Result test : revoked) {
                json.number(test.number);
            }
            json.close(']');
        }
        json.value("invocations", invocations).value("invocations_passed", invocationsPassed);
        json.value("wall_s", tookNs / 1_000 / 1e6).value("accompanied", accompanied);
        return json.value("spoilt", spoilt).value("doubtful", isDoubtful).bytes();
    }
}
