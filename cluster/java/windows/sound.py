"""Finds programs that play sound, and registers the silent devices of `harness/sound` for them."""

from __future__ import annotations

import re
import struct
from collections.abc import Generator, Mapping
from contextlib import suppress

from cluster.java.compile.bytecode import CannotInsert, Hook, Member, insert_hooks, redirect_members
from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.references import read_references
from cluster.wire.hints import SILENT_SOUND, Hint

_MIDI = "META-INF/services/javax.sound.midi.spi.MidiDeviceProvider"
_MIXER = "META-INF/services/javax.sound.sampled.spi.MixerProvider"

SERVICE_FILES = {
    _MIDI: b"javacluster.sound.SilentMidiProvider\n",
    _MIXER: b"javacluster.sound.SilentMixerProvider\n",
}
_SKIPPING_SERVICE_FILES = {
    _MIDI: SERVICE_FILES[_MIDI] + b"javacluster.sound.SequencerProvider\n",
    _MIXER: b"javacluster.sound.SilentMixerProvider$Skipping\n",
}
"""The devices of tests, whose clock skips the program's waits."""
SOUND_HINT = Hint(SILENT_SOUND, "Sound is not played here: the program runs as on a muted computer.")

_DEVICE = re.compile(
    rb"""java(/applet/AudioClip
    |x/sound/SoundClip
    |x/sound/sampled/(Clip|Mixer|Line|DataLine|SourceDataLine)
    |x/sound/midi/(MidiDevice|Receiver|Sequencer|Synthesizer))""",
    re.VERBOSE,
)

_PATIENCE_FILE = "META-INF/javacluster-patience"
_PATIENCE_SHARE = 0.5
"""The part of the time limit in which no wait is skipped if the program could notice that."""
_UNAFFECTED = re.compile(
    rb"""java/time/(Instant|\w*Time)\.now:
    |java/time/(Clock|InstantSource)\.
    |java/util/(Date|GregorianCalendar)\.<init>:\(\)
    |java/util/\w*Calendar\.getInstance:
    |java/(lang/Thread|util/concurrent/Executors)\.\w*Virtual""",
    re.VERBOSE,
)
"""The clocks that do not jump, and the virtual threads, whose work the devices' clock can't see."""

_TIME = b"javacluster/sound/ProgramTime"
_THREAD = b"java/lang/Thread"
_TIME_UNIT = b"java/util/concurrent/TimeUnit"
_SLEEPS = frozenset({b"sleep:(J)V", b"sleep:(JI)V", b"sleep:(Ljava/time/Duration;)V"})
_CLOCKS = frozenset(Member(b"java/lang/System", name) for name in (b"nanoTime:()J", b"currentTimeMillis:()J"))
_UNIT_SLEEP = Member(_TIME_UNIT, b"sleep:(J)V")
_UNIT_SLEEP_HOOKS = (
    Hook(Member(_TIME, b"sleepAhead:(L%b;J)L%b;" % (_TIME_UNIT, _TIME_UNIT))),
    Hook(Member(_TIME, b"getRemainder:()J")),
)
"""An instance method can't be redirected. Together, these hooks replace its argument with 0."""


def mentions_sound_device(class_file: bytes) -> bool:
    """Return whether a class may use a sound device, without parsing it."""
    return _DEVICE.search(class_file) is not None


def uses_sound_device(member: Member) -> bool:
    """Return whether a member belongs to a device or returns one. Reading a sound file needs none."""
    return mentions_sound_device(member.owner) or mentions_sound_device(member.signature)


def create_test_services(
    classes: Mapping[str, bytes], wall_s: float
) -> Generator[None, None, dict[str, bytes]]:
    """Return the files that register and configure the devices of a test. Yields between steps."""
    notices_jumps = False
    for data in classes.values():
        with suppress(MalformedClass):
            references = yield from read_references(data)
            notices_jumps |= any(_UNAFFECTED.match(b"%b.%b" % member) for member in references.members)
        yield
    patience_ms = round(wall_s * _PATIENCE_SHARE * 1000)
    return {**_SKIPPING_SERVICE_FILES, _PATIENCE_FILE: struct.pack(">q?", patience_ms, notices_jumps)}


def redirect_time(classes: Mapping[str, bytes]) -> Generator[None, None, dict[str, bytes]]:
    """Put a program's sleeps and stopwatches on the devices' clock, since many wait for sound by sleeping.

    Yields between steps. A class that can't be edited stays as it is.
    """
    edited = dict(classes)
    for name, data in classes.items():
        with suppress(CannotInsert, MalformedClass):
            edited[name] = yield from _redirect_class(name.encode(errors="replace"), data)
        yield
    return edited


def _redirect_class(name: bytes, data: bytes) -> Generator[None, None, bytes]:
    references = yield from read_references(data)
    moved = _CLOCKS.union(Member(_THREAD, sleep) for sleep in _SLEEPS)
    if references.superclass == _THREAD:
        moved |= {Member(name, sleep) for sleep in _SLEEPS.difference(references.declared)}
    data = yield from redirect_members(data, moved.__contains__, _TIME)
    if _TIME_UNIT in data:
        for hook in _UNIT_SLEEP_HOOKS:
            data = yield from insert_hooks(data, {_UNIT_SLEEP: hook}.get)
    return data
