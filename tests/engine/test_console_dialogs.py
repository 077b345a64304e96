"""The dialogs of `JOptionPane` use the standard streams of real programs."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.wire.jobs import DataFile, Input, Options, Program, Sharing, Source, Support, Verdict
from cluster.wire.windows import Display
from tests.support.engine.plain_javac import compile_each
from tests.support.projects.jars import make_jar
from tests.support.tracing.traced_runs import (
    LIMITS,
    create_traced,
    read_states,
    read_trace,
    read_variables,
    wrap,
)

CONSOLE = Options(display=Display.CONSOLE)
IMPORTS = "import javax.swing.*; import static javax.swing.JOptionPane.*; "
GREETING = 'showMessageDialog(null, "Hi " + showInputDialog("Name?"));'
SIZES = 'new String[] {"Small", "Large"}'
ANSWERS = (
    ('showInputDialog("q")', " Zoë \r", " Zoë "),
    ('showInputDialog(null, "q")', "", ""),
    ('showInputDialog("q") == ""', "", "false"),
    ('showInputDialog("q", 7)', "", "7"),
    ('showInputDialog(null, "q", 7)', "8", "8"),
    ('showInputDialog(null, "q", "t", PLAIN_MESSAGE) == null', "/cancel", "true"),
    ('Optional.of("q").map(JOptionPane::showInputDialog).get()', "by handle", "by handle"),
    (f'showInputDialog(null, "q", "t", 3, null, {SIZES}, "Large")', "", "Large"),
    (f'showInputDialog(null, "q", "t", 3, null, {SIZES}, null)', "\nSm\n0\n3\nlarge", "Large"),
    (f'showInputDialog(null, "q", "t", 3, null, {SIZES}, "Large")', "/cancel", "null"),
    ('(Integer) showInputDialog(null, "q", "t", 3, null, new Integer[] {2, 4}, null)', "1\n2", "2"),
    ('showInputDialog(null, "q", "t", 3, null, new Integer[] {2, 4}, null)', "#2", "4"),
    ('showConfirmDialog(null, "q")', "Y", "0"),
    ('showConfirmDialog(null, "q")', "\n1\nmaybe\nno", "1"),
    ('showConfirmDialog(null, "q")', "/cancel", "2"),
    ('showConfirmDialog(null, "q", "t", YES_NO_OPTION)', "cancel\n/cancel", "-1"),
    ('showConfirmDialog(null, "q", "t", OK_CANCEL_OPTION, 0)', "cancel", "2"),
    ('showConfirmDialog(null, "q", "t", DEFAULT_OPTION, 0, null)', "ok", "0"),
    (f'showOptionDialog(null, "q", "t", 0, 3, null, {SIZES}, null)', "2", "1"),
    (f'showOptionDialog(null, "q", "t", 1, 3, null, {SIZES}, null)', "/cancel", "-1"),
    ('showOptionDialog(null, "q", "t", 0, 3, null, new String[] {"ab", "AB"}, null)', "Ab\nAB", "1"),
)
"""A call, the typed lines, of which only the last is valid, and the returned value."""


def create(body, stdin="", options=CONSOLE):
    source = Source("Main.java", IMPORTS + wrap(body))
    return Program((source,), inputs=(Input(stdin=stdin.encode()),), limits=LIMITS, options=options)


def read_lines(java, body, stdin=""):
    outcome = java.outcome(create(body, stdin))
    assert outcome.verdict is Verdict.OK, outcome
    return outcome.runs[0].stdout.decode().splitlines()


def test_each_dialog_returns_the_value_of_its_first_valid_answer(java):
    body = "".join(f'System.out.println("=" + ({call}));' for call, _typed, _value in ANSWERS)
    lines = read_lines(java, body, "\n".join(typed for _call, typed, _value in ANSWERS))
    assert [line[1:] for line in lines if line.startswith("=")] == [value for _call, _typed, value in ANSWERS]


def test_a_dialog_whose_parent_is_never_shown_reads_the_input(java):
    body = 'System.out.print(showInputDialog(new JFrame(), "Name?"));'
    (run,) = java.outcome(create(body, "Ada", Options(display=Display.AUTO))).runs
    assert run.stdout == b"Name?\nAda"
    assert run.windows == ()


def test_dialogs_print_the_format_that_assignments_have_stored(java):
    body = f"""showMessageDialog(null, new Object[] {{1, null, new String[] {{"a"}}}}, "Title", 0);
        showMessageDialog(null, "<html><h1>A &amp; B</h1>c<br><b>d</b><table><tr><td>1<td>2</table>");
        showInputDialog("Age: ", 18);
        showConfirmDialog(null, "Again?");
        showOptionDialog(null, "Size?", "", 0, 3, null, {SIZES}, "Large");"""
    assert "\n".join(read_lines(java, body, "\ny\n\n")) == (
        "[Title]\n1\na\nA & B\nc\nd\n1\t2\nAge: [18]\nAgain? (yes/no/cancel)\n"
        "Size?\n  1) Small\n  2) Large [default]"
    )


def test_dialogs_and_the_programs_readers_take_lines_in_turn(java):
    body = """Scanner keys = new Scanner(new java.io.BufferedInputStream(System.in));
        var reader = new java.io.BufferedReader(new java.io.InputStreamReader(System.in));
        String all = keys.nextInt() + showInputDialog("") + reader.ready() + reader.readLine() + keys.next();
        keys.close();
        System.out.println(all + showInputDialog(""));"""
    assert read_lines(java, body, "1\nb\nc\nd\ne\n")[-1] == "1btruecde"


def test_dialogs_stay_on_the_console_when_the_program_replaces_its_streams(java):
    body = """System.setOut(new java.io.PrintStream("log.txt"));
        System.setIn(java.io.InputStream.nullInputStream());"""
    assert read_lines(java, body + GREETING, "Ada\n") == ["Name?", "Hi Ada"]


def test_end_of_input_cancels_one_dialog_and_fails_the_next_at_its_call(java):
    (run,) = java.outcome(create('while (showInputDialog("Name?") == null) { }')).runs
    assert run.stdout == b"Name?\nName?\n"
    assert run.stderr.endswith(b"the input has ended\n\tat Main.main(Main.java:2)\n")


def test_loop_that_catches_exceptions_ends_after_the_input_and_asks_for_more(java):
    body = 'while (true) try { Integer.parseInt(showInputDialog("Age?")); break; } catch (Exception e) { }'
    (run,) = java.outcome(create(body)).runs
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert "Give it one line for each dialog" in run.message
    assert run.stdout == b"Age?\n" * 1002  # one is cancelled, 1,000 throw an exception, and one an error


def test_cached_classes_stay_headless_without_the_option(java):
    assert read_lines(java, GREETING, "Ada\n") == ["Name?", "Hi Ada"]
    assert b"HeadlessException" in java.outcome(create(GREETING, "Ada\n", Options())).runs[0].stderr


def test_dialogs_are_deterministic_unless_the_program_is_not(java):
    assert not java.outcome(create(f"new Scanner(System.in); {GREETING}")).compilation.varies
    assert java.outcome(create("showMessageDialog(null, Math.random());")).compilation.varies


def test_each_test_answers_its_own_dialogs(java):
    inputs = tuple(Input(stdin=b"%d" % number) for number in range(4))
    outcome = java.outcome(replace(create(GREETING), inputs=inputs, sharing=Sharing.ON))
    assert [run.stdout for run in outcome.runs] == [b"Name?\nHi %d\n" % number for number in range(4)]


@pytest.mark.parametrize("typed_input", [False, True])
def test_trace_has_only_the_programs_steps_and_counts_the_consumed_input(java, typed_input):
    body = """Scanner keys = new Scanner(System.in);
        int age = keys.nextInt();
        String name = showInputDialog("Name?");
        showMessageDialog(null, name + age);"""
    program = create_traced(
        IMPORTS + wrap(body), stdin=b"36\nAda\nrest\n", options=CONSOLE, typed_input=typed_input
    )
    outcome = java.outcome(program)
    states = read_states(outcome)
    assert outcome.runs[0].stdout == b"Name?\nAda36\n"
    assert not read_trace(outcome).cut
    assert [[frame.line for frame in state.frames] for state in states][-6:-1] == [[2], [3], [4], [5], [6]]
    assert read_variables(states[-1])["name"] == "Ada"
    assert [step.stdin for step in read_trace(outcome).steps][-6:-1] == [0, 0, 2, 6, 6]


@pytest.mark.lengthy
def test_scanner_of_a_jar_leaves_the_next_line_to_a_dialog(java, tmp_path):
    source = "public class Keys { static String read() { return new java.util.Scanner(System.in).next(); } }"
    ((_messages, (keys,)),) = compile_each(tmp_path, [("Keys.java", source)])
    support = Support(binaries=(DataFile("keys.jar", make_jar({"Keys.class": keys})),))
    program = replace(create(f"Keys.read(); {GREETING}", "first\nAda\n"), support=support)
    assert java.outcome(program).runs[0].stdout == b"Name?\nHi Ada\n"
