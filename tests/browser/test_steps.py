"""Stepping through a trace in the playground."""

from __future__ import annotations

import re
from xml.etree import ElementTree

from selenium.webdriver.common.keys import Keys

from tests.browser import lecture_programs
from tests.browser.pages import Playground, clear_storage, resize
from tests.browser.stepping import Steps

HOSTILE = "<img src=x onerror=alert(1)>"
SQUARE = "public class Main {\n    static int square(int n) {\n        return n + n;\n    }\n}\n"
SQUARE_TEST = """import org.junit.jupiter.api.*;
class MainTest {
    @Test void squares() {
        Assertions.assertEquals(9, Main.square(3));
    }
    @Test void squaresZero() { Assertions.assertEquals(0, Main.square(0)); }
}
"""


def list_requests(page: Playground) -> str:
    return page.script("return performance.getEntriesByType('resource').map(one => one.name).join(' ')")


def test_keys_and_slider_move_the_line_the_values_and_the_output(page: Playground):
    page.load({"Main.java": lecture_programs.ALIASES})
    assert "dagre.js" not in list_requests(page)
    steps = Steps.open(page)
    assert "dagre.js" in list_requests(page)
    assert page.focused() == "Step"
    assert page.text("#event") == "Main.java:3 Main.main starts"
    page.chord(Keys.SHIFT, Keys.RIGHT)
    assert page.texts(".stack b") == ["Main.main"], "the constructor was skipped"

    steps.go_to("Main.java:7 runs next")
    steps.wait_for_line("System.out.println")
    assert page.texts(".box .changed") == ["balance70"]
    assert "balance is 70" in page.text("#step-status [role=status]")
    first, alias, other = page.texts(".stack dd:has(.dot)")
    assert first == alias != other
    assert len(page.all(".arrows path")) == 3
    assert page.console() == ""
    page.press(Keys.RIGHT)
    assert page.console() == "70 100\n"
    page.press(Keys.LEFT, Keys.LEFT)
    steps.wait_for_line("alias.balance -= 30;")
    assert page.console() == ""
    assert "balance70" not in page.text("#diagram")
    assert page.violations() == []

    resize(page.chrome, 375, 667)
    page.click("Last step")
    assert page.text("#event") == "Main.java:8 Main.main returns"
    assert not page.overflows()
    assert page.get("#diagram").size["height"] > 150
    page.paste("class Other { }")
    page.wait_for("#trace-notes", "The code has changed")
    page.until(lambda: not page.all(".cm-line.step"), "no line is marked")


def test_a_callers_line_continues_with_the_returned_value(page: Playground):
    main = "    public static void main(String[] a) {\n        int four = square(2);\n    }\n}"
    page.load({"Main.java": SQUARE.removesuffix("}\n") + main})
    Steps.open(page).go_to("Main.java:3 Main.square returns 4")
    page.press(Keys.RIGHT)
    assert page.text("#event") == "Main.java:6 continues after Main.square"
    assert "result of call4" in page.text(".is-running")
    page.press(Keys.RIGHT)
    assert "result of call" not in page.text(".is-running")


def test_a_tree_is_drawn_downward_in_the_order_of_its_keys(page: Playground):
    page.load({"Main.java": lecture_programs.TREE})
    Steps.open(page)
    page.press(Keys.END)
    script = """return [...root.querySelectorAll('.heap .box')]
        .map(box => [Number(box.querySelector('dd').textContent), box.getBoundingClientRect()])"""
    boxes = dict(page.script(script))
    assert sorted(boxes, key=lambda key: boxes[key]["x"])[:3] == [20, 30, 40]
    assert boxes[30]["right"] < boxes[70]["left"]
    assert boxes[60]["x"] < boxes[65]["x"], "an only child stays on its side"
    assert boxes[50]["bottom"] < boxes[30]["top"] == boxes[70]["top"]


def test_typed_input_is_repeated_and_values_stay_text(page: Playground):
    page.load_main("""String line = new java.util.Scanner(System.in).nextLine();
        var map = java.util.Map.of(line, Long.MAX_VALUE);
        throw new IllegalStateException(line);""")
    page.click("Run")
    page.answer(HOSTILE)
    page.verdict()
    Steps.open(page)
    page.press(Keys.END)
    assert page.text("#event") == "Main.java:5 Main.main throws IllegalStateException"
    assert page.texts(".is-map .rows > div") == [f'"{HOSTILE}"9223372036854775807']
    assert f"IllegalStateException: {HOSTILE}" in page.console()
    page.click("View")
    page.click("Strings as objects")
    assert page.texts(".is-string .box-text") == [f'"{HOSTILE}"']
    assert not page.all("#output img")


def test_step_repeats_the_guessing_game_that_was_just_won(page: Playground):
    page.example("Guessing game")
    page.click("Run")
    candidates = range(1, 101)
    guesses = []
    while "Correct!" not in page.console():
        guesses.append(candidates[len(candidates) // 2])
        page.answer(str(guesses[-1]))
        page.until(lambda: len(re.findall("Too |Correct", page.console())) == len(guesses), "a reply")
        is_low = re.findall("Too low|Too high|Correct", page.console())[-1] == "Too low"
        candidates = [each for each in candidates if each != guesses[-1] and (each > guesses[-1]) == is_low]
    assert page.verdict() == "Finished"
    Steps.open(page)
    page.press(Keys.END)
    assert page.console().endswith(f"Correct! Tries: {len(guesses)}\n")
    assert f"secret{guesses[-1]}" in page.text(".stack").replace("\n", "")
    assert page.text("#message") == ""


def test_a_link_repeats_the_random_numbers_and_the_input_so_far(page: Playground, url: str):
    page.load_main("""var in = new java.util.Scanner(System.in);
        System.out.println(Math.random());
        String name = in.next();
        String rest = in.nextLine();
        String town = new java.util.Scanner(System.in).nextLine();""")
    page.click("Run")
    page.answer("Zoë 42")
    page.answer("Rome")
    assert page.verdict() == "Finished"
    number = page.console().split()[0]
    Steps.open(page).go_to("Main.java:6 runs next")
    loaded = page.chrome.current_url
    page.click("Share")
    page.until(lambda: page.chrome.current_url != loaded, "the link has the step")
    link = page.chrome.current_url
    page.wait_for("#notice:not(.warning)", "opens this step")

    page.chrome.get("about:blank")
    clear_storage(page.chrome, url)
    page.chrome.get(link)
    page.wait_for("#event", "Main.java:6 runs next")
    assert page.texts("#step-input code") == ["Zoë", " 42↵Rome↵"]
    assert page.console() == f"{number}\nZoë 42\n"
    page.click("Last step")
    assert page.texts("#step-input code") == ["Zoë 42↵Rome↵", ""]
    assert 'town"Rome"' in page.text(".stack"), "the first Scanner has left the second line"


def test_step_says_that_its_run_differs(page: Playground):
    page.load_main("System.out.println(System.nanoTime());")
    assert page.run() == "Finished"
    Steps.open(page)
    assert "These steps differ from your last run. Step can't repeat the time." in page.text("#message")


def test_step_and_share_name_random_numbers_that_no_seed_fixes(page: Playground):
    page.load_main("long secret = new java.security.SecureRandom().nextLong(); // not nanoTime")
    Steps.open(page)
    assert "Step can't repeat the numbers of SecureRandom, so these steps" in page.text("#message")
    page.click("Share")
    page.wait_for("#notice.warning", "the link may show other steps")


def test_a_long_run_says_what_is_missing_and_offers_its_last_steps(page: Playground):
    page.load_main("int sum = 0;\nfor (int i = 0; i < 2000; i++) {\nsum += i;\n}")
    Steps.open(page)
    assert "The recording ends after 1,000 steps" in page.text("#trace-notes")
    page.click("Trace the last steps")
    page.wait_for("#trace-notes", "steps are left out")
    assert "sum1999000" in page.text(".is-running")


def test_one_unit_test_is_traced_across_files(page: Playground):
    page.load({"Main.java": SQUARE, "MainTest.java": SQUARE_TEST})
    assert page.run("Test") == "1 of 2 tests passed"
    steps = Steps.open(page, "Step through squares()")
    steps.go_to("MainTest.java:4 MainTest.squares starts")
    steps.wait_for_line("assertEquals(9")
    steps.go_to("Main.java:3 Main.square returns 6")
    steps.wait_for_line("return n + n;")


GRID = """int[][] grid = new int[7][8];
int[] row = grid[2];
int[][] twice = {row, row};
Integer one = 1000, other = 1000;
for (int i = 0; i < 3; i++) {
    grid[2][i] = i + 41;
}
System.out.println(one == other);"""
IS_IN_VIEW = """const [box, view] = [arguments[0], '#diagram']
        .map(one => root.querySelector(one).getBoundingClientRect());
    return box.top >= view.top && box.bottom <= view.bottom && box.left >= view.left"""


def test_a_clicked_step_with_a_table_can_be_linked_and_exported(page: Playground, downloads):
    resize(page.chrome, 1366, 768)
    page.load_main(GRID)
    Steps.open(page)
    page.get(".cm-line:nth-child(10)").click()
    assert page.text("#event") == "Main.java:10 runs next"
    assert page.texts(".box tbody tr:nth-child(3) td") == ["41", "42", "43"] + ["0"] * 5
    assert len(page.all(".box table")) == 1, "an array with the same row twice keeps its arrows"
    assert len(page.all(".arrows path")) == 5
    assert page.script(IS_IN_VIEW, ".box table")
    page.click("View")
    page.click("Boxed numbers as objects")
    assert page.texts(".is-value .box-text") == ["1000", "1000"]
    page.click("View")
    page.click("Download as SVG")
    picture = ElementTree.parse(downloads())
    assert {"grid", "41", "Integer"} <= {one.text for one in picture.findall("{*}text")}
    counter = page.text("#counter")
    loaded = page.chrome.current_url
    page.click("Share")
    page.until(lambda: page.chrome.current_url != loaded, "the link has the step")
    page.reload()
    page.wait_for("#counter", counter)
    assert page.texts(".is-value .box-text") == ["1000", "1000"]


def test_the_running_frame_stays_in_view_beside_a_distant_change(page: Playground):
    resize(page.chrome, 1366, 768)
    page.load_main("".join(f"int[] a{n} = {{{n}}};" for n in range(12)) + "\na11[0] = 7;\nint end = 0;")
    Steps.open(page).go_to("Main.java:5 runs next")
    assert page.script(IS_IN_VIEW, ".is-running")
    assert page.script(IS_IN_VIEW, ".heap .changed")
    assert not page.script(IS_IN_VIEW, ".heap .box")
    page.click("Fit")
    assert page.script(IS_IN_VIEW, ".heap .box")
    assert page.script(IS_IN_VIEW, ".heap .changed")
