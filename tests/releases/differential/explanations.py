"""The intended differences between the last release and the working tree. Empty the list after a release.

A row is right if the old result was wrong, or if only a message for people has changed. Otherwise fix the
product. Make `features` and `line` as narrow as the difference allows: a wide row hides the next regression.
"""

from tests.releases.differential.comparison import Explanation

EXPLANATIONS: tuple[Explanation, ...] = (
    # run and test
    Explanation(
        "run+named-pom+same-name",
        r"^run stdout: (- .*same name: the resource|\+ .*same name: the named file)$",
        "A resource replaced the data file that the command named.",
    ),
    Explanation(
        "run+overwritten",
        r"^run stdout: (- .*(FileAlreadyExistsException|log: old new)|\+ .*(folder: reports|log: new))$"
        r"|^run file saved/(log|written).txt: |^run stderr: \+ saved saved/written.txt$",
        "The resources of Maven and Gradle collided with the files that the program created.",
    ),
    Explanation(
        "run+resource-path",
        r"^run stdout: (- .*by its name: words|\+ .*by its name: java.nio.file.NoSuchFileException)$",
        "The resources of Maven and Gradle were files of the working directory, unlike with these tools.",
    ),
    Explanation(
        "run+service",
        r"^run stdout: (- .*service: java.util.ServiceConfigurationError|\+ .*service: false)$",
        "A service file was sent without its provider.",
    ),
    Explanation(
        "test+by-run+listener",
        r"^run stderr: (- (crashed: |.*ServiceConfigurationError|tests_failed: )|\+ .*(tagged|1 of 2 tests))",
        "A service file was sent without its provider, so each test crashed.",
    ),
    Explanation(
        "run+declares-21",
        r"^run stdout: (- .*class file: 69|\+ .*class file: 65)$",
        "A project for Java 21 was compiled for Java 25.",
        needs_several_jdks=True,
    ),
    Explanation(
        "test+io-pairs",
        r"^test stderr: \+ hint: The 'assert' statement in line 3 of \S+ was not checked",
        "Nothing said that input/output tests run without assertions.",
    ),
    Explanation(
        "test+junit-xml",
        r"^test file report.xml: [-+] <\?xml version='1.0' encoding='(UTF|utf)-8'\?>$",
        "`test` and `grade` share one writer of JUnit XML.",
    ),
    # HTTP
    Explanation("v1+runtimes", r"^response body: \+ \.(uses|forbidden_stubs) = true$", "New fields."),
    Explanation(
        "mcp+run_java",
        r'^response body: \+ \.result\.structuredContent\.started = "Main.main"$',
        "A result names the method that started.",
    ),
    Explanation(
        "mcp+tools",
        r"^response body: \+ .*\.properties\."
        r"(jars|compile_only|only|started|exited_early|stack|causes|stderr)\.",
        "New arguments and fields.",
    ),
    # grade
    Explanation(
        "assignment",
        r"^(grade|check|publish) stderr: ",
        "Warnings looked like the progress and the results.",
        prefix="warning: ",
    ),
    Explanation(
        "assignment",
        r"^grade file results/.*/junit.xml: (- </testsuites> \(no line end\)|\+ </testsuites>)$",
        "`test` and `grade` share one writer of JUnit XML, which ends the last line.",
    ),
    Explanation(
        "assignment",
        r"^(grade stdout|links stderr): \+ class.csv: the ID is the column `Login`; --id COLUMN chooses",
        "The column that identifies students was chosen silently.",
    ),
    Explanation(
        "assignment+points+excluded",
        r"^(?!.* status:)",
        "A test that the build excludes did not count, although `assignment.yml` gave it points.",
    ),
    Explanation(
        "assignment+rules",
        r": \+ .*assignment.yml: rules: `java.lang.Math.abs` has equivalents"
        r'|report.html: \+ (<section id="warnings">|<h2>Warnings</h2>|<ul>|</section>)$',
        "A new warning names the methods that get around a rule.",
    ),
    Explanation(
        "assignment",
        r'junit.xml: [-+] +<test(suite|case) .*name="(Own tests|Style|Code rules)"',
        "The suites of the further parts lacked the counters and times that all others have.",
    ),
    Explanation(
        "assignment+protected",
        r"uses java.lang.Class.getMethods|dee.*: [-+] .*(not run|error) \(0 of \d\)"
        r'|^attempt dee body: [-+] .*verdict = "(not_run|error)"$|dee/junit.xml: \+ (\tat |</error>)'
        r"|report.html: [-+] <h4.*(Unverified|: not run|: error)</h4>$",
        "A forbidden use stopped all tests, even those that did not reach it. Now those that reach it fail.",
    ),
    Explanation(
        "assignment+faulty",
        r": \+ (<li>|warning: )?wrong tests cost nothing"
        r"|report.html: - <li>your visible tests catch plus-two, square",
        "A new warning advises a limit for wrong tests. In the report, it shares its line with another.",
    ),
    Explanation(
        "assignment",
        r": \+ (<li>|warning: )?A submission can call the tests(&#x27;|&#39;|') helpers in ",
        "A new warning names the helpers that only strict tests keep from a submission.",
    ),
    # exercises
    Explanation(
        "exercise",
        r"^(view|attempt \w+) body: \+ (\.(grade|comment|history|rules\.late_)|\S*\.(kept|returned|late) = )",
        "New fields show the grade with its history, and late work.",
    ),
    Explanation("exercise", r"^links stderr: \+ Students: 5 new, 0 known$", "`links` says what it changes."),
    Explanation(
        "exercise",
        r"^publish stdout: [-+] .* deadline 2120-01-15 10:00(:00)? \+0100, 3 attempt",
        "A time without seconds did not say in which second submissions end.",
    ),
)
