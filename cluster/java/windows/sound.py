"""Finds programs that play sound, and registers the silent devices of `harness/sound` for them."""

from __future__ import annotations

import re

from cluster.java.compile.bytecode import Member
from cluster.wire.hints import SILENT_SOUND, Hint

SERVICE_FILES = {
    "META-INF/services/javax.sound.midi.spi.MidiDeviceProvider": b"javacluster.sound.SilentMidiProvider\n",
    "META-INF/services/javax.sound.sampled.spi.MixerProvider": b"javacluster.sound.SilentMixerProvider\n",
}
SOUND_HINT = Hint(SILENT_SOUND, "Sound is not played here: the program runs as on a muted computer.")

_DEVICE = re.compile(
    rb"""java(/applet/AudioClip
    |x/sound/SoundClip
    |x/sound/sampled/(Clip|Mixer|Line|DataLine|SourceDataLine)
    |x/sound/midi/(MidiDevice|Receiver|Sequencer|Synthesizer))""",
    re.VERBOSE,
)


def mentions_sound_device(class_file: bytes) -> bool:
    """Return whether a class may use a sound device, without parsing it."""
    return _DEVICE.search(class_file) is not None


def uses_sound_device(member: Member) -> bool:
    """Return whether a member belongs to a device or returns one. Reading a sound file needs none."""
    return mentions_sound_device(member.owner) or mentions_sound_device(member.signature)
