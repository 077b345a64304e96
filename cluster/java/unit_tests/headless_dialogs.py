"""Makes the dialogs of `JOptionPane`, which many beginners have in their `main`, harmless for unit tests.

Unit tests have no screen, so each dialog ends with a `HeadlessException`. But Swing first renders the
message, whose HTML can open URLs and, in older JDKs, instantiate classes. So the exception must come earlier.
"""

from __future__ import annotations

from collections.abc import Generator, Mapping
from contextlib import suppress

from cluster.java.compile.bytecode import POP, CannotInsert, Hook, Member, insert_hooks
from cluster.java.windows.screen_api import is_dialog

_OWNER = b"javax/swing/JOptionPane"
_REQUIRE_SCREEN = Hook(Member(_OWNER, b"getRootFrame:()Ljava/awt/Frame;"), POP)


def guard_dialogs(classes: Mapping[str, bytes]) -> Generator[None, None, dict[str, bytes]]:
    """Return those classes with dialogs that can be edited so that each dialog throws at once.

    The dialogs of other classes, such as one with a method reference to a dialog, remain forbidden.
    """
    guarded = {}
    for name, data in classes.items():
        if _OWNER in data:
            with suppress(CannotInsert):
                guarded[name] = yield from insert_hooks(data, _choose_hook)
        yield
    return guarded


def _choose_hook(member: Member) -> Hook | None:
    return _REQUIRE_SCREEN if is_dialog(member) else None
