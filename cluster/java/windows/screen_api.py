"""The members of the JDK that need a screen, or ask for one."""

from __future__ import annotations

import re

from cluster.java.compile.bytecode import Member

HEADLESS_PROPERTY = b"java.awt.headless"

_MENTION = re.compile(rb"java(?:/awt|x/swing)/")
_DIALOG = re.compile(rb"javax/swing/JOptionPane\.show(Input|Message|Confirm|Option)Dialog:")
_NATIVE_WIDGET = re.compile(
    rb"""java/awt/(Button|Checkbox|CheckboxMenuItem|Choice|Label|List|Menu|MenuBar|MenuItem
    |PopupMenu|Scrollbar|ScrollPane|TextArea|TextField)\.<init>:""",
    re.VERBOSE,
)
_SCREEN = re.compile(
    rb"""(java/awt/(Dialog|FileDialog|Frame|Window)\.<init>
    |java/awt/Toolkit\.getScreen\w+
    |java/awt/GraphicsEnvironment\.get(\w*ScreenDevices?|CenterPoint|MaximumWindowBounds)
    |javax/swing/(JDialog|JFileChooser|JFrame|JWindow|ProgressMonitor\w*)\.<init>
    |javax/swing/JColorChooser\.(create|show)Dialog
    |javax/swing/JOptionPane\.(createDialog|getRootFrame|getFrameForComponent|showInternal\w+)):""",
    re.VERBOSE,
)
_COMPONENT = re.compile(
    rb"(javax/swing/(?!JOptionPane)(J[A-Z]\w+|Box)|java/awt/(Canvas|Panel))\.(<init>|create)"
)
_PARENT = re.compile(rb"(java/awt/Frame|javax/swing/J(Dialog|Frame))\.<init>:")
_SHOWING = (b"setVisible:(Z)V", b"show:()V", b"show:(Z)V")
_CHECK = re.compile(rb"java/awt/GraphicsEnvironment\.isHeadless")


def mentions_toolkit(class_file: bytes) -> bool:
    """Return whether a class may use any of these members, without parsing it."""
    return _MENTION.search(class_file) is not None


def is_dialog(member: Member) -> bool:
    """Return whether a method shows a dialog that the console can replace."""
    return _matches(_DIALOG, member)


def is_native_widget(member: Member) -> bool:
    """Return whether a method creates a widget that the operating system would draw."""
    return _matches(_NATIVE_WIDGET, member)


def needs_screen(member: Member) -> bool:
    """Return whether a method needs a screen, so that the console can't replace it."""
    return _matches(_SCREEN, member) or is_native_widget(member)


def creates_component(member: Member) -> bool:
    """Return whether a method creates something that a dialog can show, but the console can't."""
    return _matches(_COMPONENT, member)


def may_show_window(member: Member) -> bool:
    """Return whether a method does more with a screen than create an invisible parent for dialogs."""
    if _matches(_PARENT, member):
        return False
    return member.signature in _SHOWING or needs_screen(member) or creates_component(member)


def checks_screen(member: Member) -> bool:
    """Return whether a method tells if there is a screen."""
    return _matches(_CHECK, member)


def _matches(pattern: re.Pattern[bytes], member: Member) -> bool:
    return pattern.match(b"%b.%b" % (member.owner, member.signature)) is not None
