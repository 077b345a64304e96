"""Running programs and tests in the playground."""

from __future__ import annotations

import re

import pytest
from selenium.webdriver.common.keys import Keys

from tests.browser.pages import Playground, resize

HTML = "<img src=x onerror=document.title='taken'>"


def test_arguments_and_prepared_input_reach_the_program(page: Playground):
    page.example("Arguments and input")
    assert page.run() == "Finished"
    assert page.console() == "Hello, Ada and Grace Hopper!\nThe sum is 42\n"


def test_a_failing_test_leads_to_its_line_and_passes_after_the_fix(page: Playground):
    page.example("Classes and a failing test")
    assert page.tabs() == ["Bank.java", "Account.java", "AccountTest.java"]
    assert (page.run(), page.console()) == ("Finished", "Balance: 180\n")
    assert page.run("Test") == "2 of 3 tests passed"
    assert page.texts("#tests .failed b, #tests .failed dd") == ["withdrawTakesMoney()", "70", "130"]
    page.get("#tests .passed .link").click()
    assert page.cursor_line()[1] in {"void depositAddsMoney() {", "void overdraftIsRefused() {"}
    page.get("#tests .failed .link").click()
    assert page.cursor_line() == ("AccountTest.java", "assertEquals(70, account.balance());")
    page.click("Account.java")
    page.paste(page.code().replace("}\n        balance +=", "}\n        balance -="))
    page.chord(Keys.CONTROL, Keys.SHIFT, Keys.ENTER)
    assert page.verdict() == "3 of 3 tests passed"


def test_a_long_list_of_junit_4_failures_has_the_values_and_scrolls_by_itself(page: Playground):
    tests = (f'@Test public void t{n:02}() {{ Assert.assertEquals("sum", {n}, -1); }}' for n in range(20))
    page.load({"SumTest.java": f"import org.junit.*; public class SumTest {{ {' '.join(tests)} }}"})
    assert page.run("Test") == "0 of 20 tests passed"
    assert page.texts("#tests p") == ["sum"] * 20
    assert sorted(map(int, page.texts("#tests dd"))) == [-1] * 20 + list(range(20))
    assert page.script("return document.documentElement.scrollHeight <= innerHeight")


def test_ignored_tests_are_named_and_reasons_are_not(page: Playground):
    tests = "@Test void runs() { Sum.of(); } @Test private void hidden() { }"
    page.load(
        {
            "Sum.java": "class Sum { static void of() { Sum.class.getMethods(); } }",
            "SumTest.java": f"import org.junit.jupiter.api.*; class SumTest {{ {tests} }}",
        }
    )
    assert page.run("Test") == "1 of 1 test passed"
    (line,) = page.text("#message").splitlines()
    assert line.startswith("The test SumTest.hidden does not run")


def test_windows_and_missing_dependencies_are_explained(page: Playground):
    page.load_main("new java.awt.Frame();")
    assert page.run("Step") == "Runtime error"
    assert "but no other windows. Press Run to use them." in page.text("#message")
    page.load({"A.java": "import org.apache.commons.csv.*; class A { }", "pom.xml": "<project/>"})
    assert page.run() == "Does not compile"
    assert "dependencies in pom.xml are not downloaded" in page.text("#message")


def test_a_stack_trace_links_to_the_project_and_not_to_classes_of_the_same_name(page: Playground):
    main = "public class Main { public static void main(String[] a) {\n  new my.ArrayList().first(); } }"
    own = "package my;\npublic class ArrayList { public void first() {\n"
    own += "  new java.util.ArrayList<>().get(0); } }"
    page.load({"Main.java": main, "my/ArrayList.java": own})
    assert page.run() == "Runtime error"
    assert "exit code 1" in page.text("#facts")
    assert page.texts("#console .link") == ["ArrayList.java:3", "Main.java:2"]
    page.click("ArrayList.java:3")
    assert page.cursor_line() == ("my/ArrayList.java", "new java.util.ArrayList<>().get(0); } }")


def test_an_early_exit_and_the_standard_error_of_a_test_are_shown(page: Playground):
    page.load_main("System.exit(0);")
    assert page.run() == "Finished"
    assert page.text("#facts").startswith("Main.main · exited early")
    test = '@Test void t() { System.err.print("why"); Assertions.fail(); }'
    page.load({"ATest.java": f"import org.junit.jupiter.api.*; class ATest {{ {test} }}"})
    assert page.run("Test") == "0 of 1 test passed"
    assert page.texts("#tests summary") == ["Error output", "Stack trace"]


def test_compile_errors_are_marked_and_stay_while_the_user_types(page: Playground):
    page.load_main('int twice = "two";\n\tSystem.out.println(thrice);')
    assert page.run() == "Does not compile"
    assert page.texts(".cm-lintRange-error")[1] == "thrice"
    page.get("#console .link").click()
    assert page.cursor_line() == ("Main.java", 'int twice = "two";')
    page.press("final ")
    assert page.texts(".cm-lintRange-error")[1] == "thrice"


def test_run_starts_the_open_file_and_ignores_unfinished_tests(page: Playground):
    main = 'public class {0} {{ public static void main(String[] a) {{ System.out.print("{0}"); }} }}'
    files = {f"{name}.java": main.format(name) for name in ("Main", "Other")}
    page.load(files | {"MainTest.java": "class MainTest { @Test void unfinished( }"}, active="Other.java")
    assert (page.run(), page.console()) == ("Finished", "Other")


def test_colours_are_shown_and_markup_stays_text(page: Playground):
    page.load_main(
        r'System.out.print("gone\033[H\033[2J10 %\r\033[1;31mred\033"); Thread.sleep(200);'
        rf'System.out.print("[0m \033[38;5;21mblue\033[m\033[?25l\r\n{HTML}");'
    )
    assert (page.run(), page.console()) == ("Finished", f"red blue\n{HTML}")
    assert page.texts("#console .bold") == ["red"]
    assert page.colours("#console [style]")[1] == "rgb(0, 0, 255)"
    assert page.all("img") == []


def test_a_drawn_image_is_shown_and_other_files_are_downloads(page: Playground, downloads):
    page.example("Draw a picture")
    write = 'java.nio.file.Files.writeString(java.nio.file.Path.of("{}"), "<svg onload=alert(1)/>");'
    page.paste(page.code().replace("ImageIO.write", write.format(f"{HTML}.svg") + "ImageIO.write"))
    assert page.run() == "Finished"
    page.until(lambda: [one.get_property("naturalWidth") for one in page.all("img")] == [360], "it is drawn")
    assert page.texts("#files .name") == [f"{HTML}.svg", "sunflower.png"]
    page.click("<img")
    assert downloads().read_text() == "<svg onload=alert(1)/>"


def test_output_at_the_limit_adds_few_elements_and_can_be_scrolled(page: Playground, downloads):
    page.load_main(
        "var out = new java.io.PrintStream(new java.io.BufferedOutputStream(System.out));"
        r'for (int i = 0; ; i++) out.println("\033[3" + i % 7 + "m" + i);'
    )
    assert page.run() == "Output limit"
    assert page.console().endswith("The output was cut at the limit.\n")
    page.click("Download the output")
    lines = downloads().read_text().splitlines()[:-2]
    assert len(lines) > 50_000
    assert lines == [str(number) for number in range(len(lines))]
    count = "return root.querySelectorAll('#console *').length"
    page.until(lambda: page.script(count) < 5000, "only the lines near the view are drawn")
    page.script("root.querySelector('#console').scrollTop = -1e9")
    page.until(lambda: page.console().startswith("0\n1\n"), "the beginning is drawn")


def test_output_appears_while_the_program_runs_and_stop_frees_its_slot(page: Playground, cluster):
    page.load_main('System.out.println("started"); Thread.sleep(9000); System.out.println("late");')
    page.click("Run")
    page.wait_for("#console", "started")
    assert page.run("Stop") == "Stopped"
    page.until(lambda: not any(row["running"] for row in cluster.rows().values()), "the slot is free")
    assert page.console() == "started\n"


def test_a_link_may_ask_for_a_jdk_that_the_cluster_lacks(page: Playground):
    page.load_main("", java="99")
    assert page.run() == "Unsupported"
    assert "worker has Java 99" in page.text("#message")
    page.get("#java option").click()
    assert (page.run(), page.console()) == ("Finished", "The program printed nothing.\n")


RECURSION = """public class Main {
    static int even(int n) { return odd(n + 1); }
    static int odd(int n) { return even(n + 1); }
    public static void main(String[] args) {
        System.out.println("start");
        even(0);
    }
}"""


def test_a_recursion_is_folded_in_the_console_and_in_a_failed_test(page: Playground, downloads):
    test = "class MainTest { @org.junit.jupiter.api.Test void ends() { Main.even(0); } }"
    page.load({"Main.java": RECURSION, "MainTest.java": test})
    assert page.run() == "Runtime error"
    assert page.texts(".fold summary") == ["1,022 repeats of 2 frames above"]
    assert sorted(page.texts("#console .link")) == ["Main.java:2", "Main.java:3"]
    assert page.shows_exception()
    page.click("1,022 repeats")
    assert page.get("#console").get_property("innerText").count("at Main.") == 1024
    page.click("Download the output")
    assert downloads().read_text().count("\tat Main.") == 1024
    assert page.run("Test") == "0 of 1 test passed"
    assert page.text("#tests p") == "java.lang.StackOverflowError"
    assert page.text("#tests pre").count("at Main.") == 2
    assert "repeats of 2 frames above" in page.text("#tests pre")


@pytest.mark.parametrize(
    ("frames", "folded"),
    [
        ("aaaaam", "a[4 repeats of 1 frame]m"),
        ("aaaam", "aaaam"),
        ("xabcabcabm", "xabc[5 repeats of 3 frames]m"),
        ("abbabaabm", "ab[6 repeats of 2 frames]m"),
        ("abcd!abcd", "abcd!abcd"),
        ("!!!!!!", "!!!!!!"),
    ],
)
def test_only_frames_that_repeat_within_one_trace_are_folded(browser, url, frames, folded):
    """A letter is a frame, and `!` is another line."""
    text = "".join("!\n" if one == "!" else f"\tat A.{one}(A.java:1)\n" for one in frames)
    browser.get(f"{url}livez")
    script = "import('/pages/frames.js').then(({foldText}) => arguments[1](foldText(arguments[0])))"
    found = browser.execute_async_script(script, text)
    assert re.sub(r"\tat A\.|\(A.java:1\)|\n", "", re.sub(r"\t\.\.\. (.*) above", r"[\1]", found)) == folded


def test_an_exception_stays_in_view_above_a_long_trace_on_a_phone(page: Playground):
    resize(page.chrome, 375, 667)
    page.load_main(
        'System.out.print("x\\n".repeat(50)); java.util.stream.Stream.of(0).map(n -> 1 / n).toList();'
    )
    assert page.run() == "Runtime error"
    assert page.shows_exception()
    assert not page.all(".fold")
    assert page.get("#thrown-at").text == "line 3"
    page.wait_for(".step-exception", "Stream.of(0)")
    assert not page.overflows()
    page.paste("class Other { }")
    page.until(lambda: not page.all("#thrown-at, .step-exception"), "the marks are gone")


def test_each_failure_of_assert_all_has_its_own_values_and_no_stray_ending(page: Playground):
    test = """import static org.junit.jupiter.api.Assertions.*;
        class ATest { @org.junit.jupiter.api.Test void adds() { assertAll("sums",
            () -> assertEquals(1, 2, "first"), () -> assertArrayEquals(new int[] {3}, new int[] {4}),
            () -> fail("third,")); } }"""
    page.load({"ATest.java": test})
    page.run("Test")
    assert page.texts("#tests p") == [
        "sums (3 failures)",
        "first",
        "array contents differ at index [0]",
        "third,",
    ]
    assert page.texts("#tests dd") == ["1", "2", "3", "4"]


@pytest.mark.usefixtures("phone")
def test_on_a_phone_code_wraps_and_test_results_leave_room_for_it(page: Playground):
    page.example("Classes and a failing test")
    page.run("Test")
    page.click("AccountTest.java")
    editor = "const {clientHeight, clientWidth, scrollWidth} = root.querySelector('.cm-scroller');"
    assert page.script(f"{editor} return scrollWidth <= clientWidth")
    assert page.script(f"{editor} return clientHeight") >= 12 * 20
    page.get("#collapse").click()
    assert page.script(f"{editor} return clientHeight") >= 22 * 20
    page.run("Test")
    assert page.get("#tests").is_displayed()


SHOWN = {
    "Hello World\rJava": "Javao World",
    "abc\b\bX": "aXc",
    "\b\bab\b \b": "a ",
    "old\n\x1b[H\x1b[Jnew": "new",
    "old\fnew": "new",
    "a\nb\n\x1b[1A\x1b[2Kc": "a\nc",
    "100 %\r\x1b[K5 %": "5 %",
    "abc\ndef\x1b[Hx": "xbc\ndef",
    "\x1b[2;3Hx\x1b[Ay": "   y\n  x",
    "abc\x1b[2D\x1b[1K": "  c",
    "a\x1b7bc\x1b8X\x1b[5GY": "aXc Y",
    "a\nb\nc\x1b[2;1H\x1b[J": "a\n",
    "a\tb": "a\tb",
    "a\tb\rxy\tz": "xy      z",
    "😀😀\rx\x07": "x😀",
    "a\x1b[?25l\x1b[?2J\x1b[6nb": "ab",
    "x" * 9000 + "\n": "x" * 9000 + "\n",
    "line\n" * 300 + "\x1b[2Ab": "line\n" * 298 + "bine\nline",
    "line\n" * 300 + "\x1b[H\x1b[Jnew": "new",
}


def test_the_console_shows_what_a_terminal_shows_however_the_output_is_split(browser, url):
    browser.get(f"{url}livez")
    script = """const [texts, done] = arguments;
        import('/pages/console.js').then(({Console}) => {
            const show = parts => {
                const console = new Console(() => null);
                for (const part of parts) console.write(part, 'stdout');
                console.draw();
                return console.element.textContent;
            };
            done(texts.map(text => [show([text]), show([...text])]));
        })"""
    found = browser.execute_async_script(script, list(SHOWN))
    assert found == [[text, text] for text in SHOWN.values()]


def test_a_program_at_its_limit_is_offered_the_maximum(page: Playground):
    page.load_main("System.out.print(new byte[300 << 20].length >> 20);")
    assert page.run() == "Memory limit"
    page.click("Run again with up to")
    assert (page.verdict(), page.console()) == ("Finished", "300")
    assert page.run() == "Finished"
