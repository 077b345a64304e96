"""Typing into a running program."""

from __future__ import annotations

import re

from selenium.webdriver.common.keys import Keys

from tests.browser.pages import Playground
from tests.browser.proxy import course_site
from tests.support.network import nginx

SUM = """var in = new java.util.Scanner(System.in);
    int sum = 0;
    for (System.out.print("> "); in.hasNextInt(); System.out.print("> ")) sum += in.nextInt();
    System.out.println("sum " + sum);"""


def test_lines_are_typed_and_pasted_until_the_input_ends(page: Playground):
    page.load_main(SUM)
    page.click("Run")
    page.answer("1")
    page.wait_for("#verdict", "Waiting for input")
    page.paste_here("20\r\n300")
    page.answer("0")
    page.wait_for("#verdict", "Waiting for input")
    page.chord(Keys.CONTROL, "d")
    assert (page.verdict(), page.console()) == ("Finished", "> 1\n> 20\n> 3000\n> sum 3021\n")
    assert page.focused() == "Console"
    page.chord(Keys.CONTROL, Keys.ENTER)
    page.wait_for("#verdict", "Waiting for input")
    page.chord(Keys.CONTROL, "c")
    assert (page.verdict(), page.console()) == ("Stopped", "> ")


def test_output_and_errors_keep_their_order_also_from_the_cache(page: Playground):
    page.load_main("for (int i = 0; i < 6; i++) (i % 2 == 0 ? System.out : System.err).println(i);")
    for _ in range(2):
        assert (page.run(), page.console()) == ("Finished", "0\n1\n2\n3\n4\n5\n")
        assert page.text("#console .stderr") == "1\n3\n5\n"


def test_a_program_that_loses_its_last_worker_is_not_run_again_without_input(page: Playground):
    page.script("""window.WebSocket = class {
        constructor() {
            const problem = {status: 503, title: "", detail: "no worker is alive", verdict: "no_worker"};
            for (const event of [{type: "compiled"}, {type: "error", problem}])
                setTimeout(() => this.onmessage({data: JSON.stringify(event)}));
        }
    }""")
    assert (page.run(), page.console()) == ("No worker", "")


def test_a_guessing_game_is_won_although_the_leader_is_killed(page: Playground, cluster):
    """If the leader also ran the program, the game starts again with a new number, and says so."""
    page.example("Guessing game")
    page.paste(page.code().replace("nextInt(100) + 1", "nextInt(99) + 2"))
    page.click("Run")
    page.answer("1")
    page.wait_for("#console", "Too low.\nYour guess: ")
    assert page.violations() == []
    leader, _ = cluster.led()
    assert cluster.command("kill", str(leader)).code == 0
    try:
        while page.until(lambda: {"Waiting for input", "Finished"} & {page.text("#verdict")}, "a prompt") != {
            "Finished"
        }:
            game = page.console().rpartition("I am thinking")[2]
            low = max(map(int, re.findall(r"(\d+)\nToo low", game)), default=0)
            high = min(map(int, re.findall(r"(\d+)\nToo high", game)), default=101)
            assert high - low > 1, page.console()
            page.press(str((low + high) // 2), Keys.ENTER)
    finally:
        assert cluster.command("start", str(leader)).code == 0
    game = page.console().rpartition("I am thinking")[2]
    assert game.endswith(f"Correct! Tries: {game.count('Your guess')}\n")
    assert page.console().count("I am thinking") == 1 + len(page.all("#console .note"))


@nginx.needed
def test_a_proxy_must_forward_websockets_or_the_page_says_what_to_do(browser, url, tmp_path):
    with course_site(tmp_path, url) as site:
        page = Playground.visit(browser, f"{site}java/")
        page.example("Guessing game")
        page.click("Run")
        page.answer("0")
        page.wait_for("#console", "Too low.")
        page = Playground.visit(browser, f"{site}plain/")
        page.example("Guessing game")
        assert page.run() == "Runtime error"
        assert "Arguments and input" in page.text("#message")
