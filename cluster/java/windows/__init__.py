"""Dialogs and windows of Swing programs.

- `usage.py` decides from class files whether a program stays headless, uses the console, or gets a screen.
- `console_dialogs.py` and `harness/dialogs/` redirect `JOptionPane` to the console. These dialogs are
  deterministic, so such programs are cached and replayed.
- `harness/windows/` is the toolkit. `toolkit.py` and `self_test.py` compile and test it.
- `activity.py` checks the output and CPU time of a program whose picture is still.
- `sound.py` and `harness/sound/` provide a silent mixer and synthesizer. These service providers are on the
  class path only of programs that use a sound device. In tests, a program's sleeps are redirected to `Clock`.
- `link.py`, `messages.py` and `png.py` validate the toolkit's messages, which the program can forge.

`java/dialogues/` paces the frames of live programs and limits their CPU time, and
`core/jobs/gateway/screen.py` has the gateway's side. See docs/internals/architecture.md#windows.
"""
