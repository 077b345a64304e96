"""Generates loops that end only after many rounds, in which most of their variables repeat.

Each loop makes slow progress in one *carrier*, such as a field behind an alias, and ends when that progress
reaches a limit. An analysis that overlooks the carrier sees the same state again and again, and so calls
the loop endless.
"""

from __future__ import annotations

import random
from typing import NamedTuple


class Carrier(NamedTuple):
    """The declarations of some state, a statement that adds `STEP` to it, and its value as an `int`."""

    setup: str
    advance: str
    value: str


COMPARED = (
    Carrier("int p = 0;", "p += STEP;", "p"),
    Carrier("long p = 0;", "p = p + STEP;", "(int) p"),
    Carrier("double p = 0;", "p += 0.5 * STEP;", "(int) (2 * p)"),
    Carrier("Integer p = 0;", "p += STEP;", "p"),
    Carrier("int p = 0, q = 0, r;", "{ r = q; p = r; q += STEP; }", "p"),
    Carrier("int p = Integer.MAX_VALUE - 99;", "p += STEP;", "(p + 100 - Integer.MIN_VALUE)"),
    Carrier("int p = 0;", "{ int next = p + STEP; p = next; }", "p"),
    Carrier("int p = 0;", "p = add(p, STEP);", "p"),
    Carrier("int p = 0, q = 0;", "p = q += STEP;", "p"),
    Carrier('String p = "";', 'p += "x".repeat(STEP);', "p.length()"),
    Carrier("", "own += STEP;", "own"),
    Carrier("", "raise(STEP);", "this.own"),
    Carrier("", "shared += STEP;", "readShared()"),
    Carrier("Box p = Box.chain(4000);", "if (STEP > 0) p = p.next;", "p.number"),
)
"""Carriers whose variables the check compares. With a step of 0, the loop is proved to be endless."""

HIDDEN = (
    Carrier("Box p = new Box(), alias = p;", "alias.number += STEP;", "p.number"),
    Carrier("Box p = new Box(), alias = p;", "alias.raise(STEP);", "p.read()"),
    Carrier("Main alias = this;", "alias.own += STEP;", "own"),
    Carrier("Main alias = this;", "alias.raise(STEP);", "own"),
    Carrier("Box.total = 0;", "Box.total += STEP;", "Box.total"),
    Carrier("Box p = new CountingBox();", ";", "p.count()"),
    Carrier("int[] p = {0}, alias = p;", "alias[0] += STEP;", "p[0]"),
    Carrier("int[][] p = {{0}}; int[] row = p[0];", "row[0] += STEP;", "p[0][0]"),
    Carrier("int[] p = {0};", "raiseAll(p, STEP);", "p[0]"),
    Carrier("int[] p = {0}; int q = 0;", "{ p[0] += STEP; for (int each : p) q = each; }", "q"),
    Carrier("Integer[] p = {0}; Object[] alias = p;", "alias[0] = p[0] + STEP;", "p[0]"),
    Carrier("List<Integer> p = new ArrayList<>(), alias = p;", "alias.add(STEP);", "p.size()"),
    Carrier("Stack<Integer> p = new Stack<>();", "p.push(STEP);", "p.size()"),
    Carrier("List<Integer> p = new CountingList();", ";", "p.size()"),
    Carrier("List<Integer> p = Collections.unmodifiableList(new CountingList());", ";", "p.size()"),
    Carrier("StringBuilder p = new StringBuilder(), alias = p;", "alias.append('x');", "p.length()"),
    Carrier("Box p = new CountingBox(); String text = null;", 'text = "" + p;', "p.number"),
    Carrier("Box p = new Box(); Runnable task = () -> p.number++;", "task.run();", "p.number"),
    Carrier('Scanner p = new Scanner("1 ".repeat(4000)); int q = 0;', "q += p.nextInt();", "q"),
)
"""Carriers that the check can't compare."""

GUARDS = (
    "ADVANCE",
    "if (turn % 2 == 0) ADVANCE",
    "if (turn > 0) { } else ADVANCE",
    "switch (turn) { case 1: idle++; case 2: ADVANCE break; default: idle--; }",
    "for (int inner = 0; inner < turn % 2; inner++) ADVANCE",
    "try { idle += 10 / (turn - 1); } catch (ArithmeticException e) { ADVANCE }",
    "skip: { if (turn == 0) break skip; ADVANCE }",
)
"""Statements that advance in at least every third round."""

EXITS = (
    ("PROGRESS < LIMIT", ""),
    ("true", "if (PROGRESS >= LIMIT) break;"),
    ("turn >= 0", "if (PROGRESS >= LIMIT) return idle;"),
    ("!done", "done = PROGRESS >= LIMIT;"),
    ("turn >= 0", "idle += 5 / (1 - PROGRESS / LIMIT);"),
    ("turn >= 0", "idle += single[PROGRESS / LIMIT];"),
    ("turn >= 0", 'idle += "x".charAt(PROGRESS / LIMIT);'),
    ("turn >= 0", "String name = PROGRESS >= LIMIT ? null : noise; idle += name.isEmpty() ? 0 : 1;"),
    ("turn >= 0", "Integer boxed = PROGRESS >= LIMIT ? null : Integer.valueOf(1); idle += boxed;"),
    ("turn >= 0", "require(PROGRESS < LIMIT);"),
    ("PROGRESS / LIMIT + Integer.MAX_VALUE > 0", ""),
)
"""A condition, and a statement for the body. One of them ends the loop."""

NOISE = (
    "idle++;",
    "idle = idle * 31 + turn;",
    "ratio = ratio / 2 + idle;",
    "log.append(turn);",
    "if (turn > 5) System.nanoTime();",
    'if (turn > 5) System.out.println("never " + idle);',
    "idle += Math.max(turn, 1);",
)

FORMS = (
    "while (CONDITION) { BODY turn = (turn + 1) % 3; }",
    "do { turn = (turn + 1) % 3; BODY } while (CONDITION);",
    "for (; CONDITION; turn = (turn + 1) % 3) { BODY }",
    "outer: for (; CONDITION; turn = (turn + 1) % 3) { BODY for (;;) continue outer; }",
)

_THREAD = """Box seen = new Box(); Main self = this;
    Thread other = new Thread(() -> { pause(); ACTION });
    other.setDaemon(DAEMON); other.start();
    while (CONDITION) { if (turn == 5) idle--; idle++; }
    return 0;"""
_THREAD_ENDS = (
    ("self.flag = true;", "!flag"),
    ('System.out.println("ended"); System.exit(0);', "own == 0"),
    ('System.out.println("ended"); System.exit(0);', "seen.read() == 0"),
)

_PROGRAM = """import java.util.*;
public class Main {
    static int shared;
    int own;
    volatile boolean flag;
    void raise(int step) { own += step; }
    static int readShared() { return shared; }
    static int add(int a, int b) { return a + b; }
    static void raiseAll(int[] all, int step) { for (int i = 0; i < all.length; i++) all[i] += step; }
    static void require(boolean holds) { if (!holds) throw new IllegalStateException("reached"); }
    static void pause() { try { Thread.sleep(100); } catch (InterruptedException e) { } }
METHODS
    public static void main(String[] args) {
        for (String number : args) {
            shared = 0;
            try {
                System.out.println(number + ": " + new Main().run(Integer.parseInt(number)));
            } catch (RuntimeException e) {
                System.out.println(number + ": " + e + " " + Arrays.asList(e.getStackTrace()).subList(0, 3));
            }
        }
    }
    int run(int number) { switch (number) { CASES default: return 0; } }
}
class Box {
    static int total;
    int number;
    Box next;
    static Box chain(int length) {
        Box first = null;
        for (int i = length; i >= 0; i--) {
            Box box = new Box(); box.number = i; box.next = first; first = box;
        }
        return first;
    }
    void raise(int step) { number += step; }
    int read() { return number; }
    int count() { return 0; }
}
class CountingBox extends Box {
    int count() { return ++number; }
    public String toString() { number++; return ""; }
}
class CountingList extends ArrayList<Integer> {
    int calls;
    public int size() { return ++calls; }
}
"""
_LOCALS = """int turn = 0, idle = 0; double ratio = 0; boolean done = false; int[] single = {1};
    String noise = "n"; StringBuilder log = new StringBuilder();"""


def write_loop(chance: random.Random, carrier: Carrier, step: int) -> str:
    """Return the body of a method whose loop ends unless `step` is 0."""
    condition, exit_statement = chance.choice(EXITS)
    noise = [each for each in NOISE if not each.startswith("log") or "Builder" not in carrier.setup]
    statements = [chance.choice(GUARDS), exit_statement, *chance.sample(noise, 2)]
    chance.shuffle(statements)
    loop = chance.choice(FORMS).replace("CONDITION", condition).replace("BODY", "\n".join(statements))
    # The `if` keeps the last statement reachable behind a loop without an end.
    text = f"{_LOCALS} {carrier.setup}\nif (turn == 0) {{\n{loop}\n}}\nreturn idle + (int) ratio;"
    text = text.replace("ADVANCE", carrier.advance).replace("PROGRESS", carrier.value)
    return text.replace("STEP", str(step)).replace("LIMIT", str(chance.randrange(1500, 3000)))


def write_thread_loops(chance: random.Random) -> list[str]:
    """Return the bodies of methods whose loops only another thread ends."""
    return [
        _LOCALS
        + _THREAD.replace("ACTION", action)
        .replace("CONDITION", condition)
        .replace("DAEMON", chance.choice(("true", "false")))
        for action, condition in _THREAD_ENDS
    ]


def write_program(bodies: list[str]) -> str:
    """Return a program that runs the methods whose numbers are its arguments, and prints their results."""
    methods = "\n".join(f"int loop{number}() {{ {body} }}" for number, body in enumerate(bodies))
    cases = " ".join(f"case {number}: return loop{number}();" for number in range(len(bodies)))
    return _PROGRAM.replace("METHODS", methods).replace("CASES", cases)
