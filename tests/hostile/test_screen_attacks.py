"""A screen gives a program no way out of the sandbox, and its forged messages end only its own run."""

from __future__ import annotations

import zlib

from msgspec.structs import replace

from cluster.java.vm.verdict import FORGED_RECORD
from cluster.wire.jobs import Verdict
from tests.hostile.catalogue import UNSAFE
from tests.support.windows.screen_messages import (
    PATCH,
    encode_chunk,
    encode_frame,
    encode_records,
    wrap_chunks,
)
from tests.support.windows.screen_programs import SHOW_FRAME, create_swing_program

OPEN_CHANNEL = f"""{UNSAFE} var fd = new FileDescriptor();
    unsafe.putInt(fd, unsafe.objectFieldOffset(FileDescriptor.class.getDeclaredField("fd")), 4);
    var channel = new FileOutputStream(fd); if (args.length > 0) new JFrame().setVisible(true);"""
ATTEMPT = """static void attempt(java.util.concurrent.Callable<?> action) {
    try { System.out.println(action.call()); }
    catch (Exception refusal) { System.out.println(refusal.toString().replace('\\n', ' ')); }
}"""


def write_message(message):
    return f'channel.write(HexFormat.of().parseHex("{encode_records(message).hex()}"));'


def test_a_program_with_a_screen_gets_no_socket_no_process_and_no_internal_package(java, listener):
    body = """attempt(() -> new Socket("127.0.0.1", LISTENER_PORT));
        attempt(() -> java.nio.channels.SocketChannel.open(UnixDomainSocketAddress.of("LISTENER_PATH")));
        System.setProperty("jdk.lang.Process.launchMechanism", "FORK");
        attempt(() -> new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-version").start());
        attempt(() -> Object.class.getModule().isExported("jdk.internal.access", M.class.getModule()));"""
    (run,) = java.outcome(create_swing_program(SHOW_FRAME + listener.address(body), ATTEMPT)).runs
    tcp, unix, process, is_exported = run.stdout.decode().splitlines()
    assert len(run.windows) == 1
    assert "Address family not supported" in tcp
    assert "Address family not supported" in unix
    assert "Operation not permitted" in process
    assert is_exported == "false"
    assert not listener.reached()


def test_a_flood_of_valid_frames_ends_the_program(java):
    body = f"{OPEN_CHANNEL} while (true) {write_message(encode_frame())}"
    (run,) = java.outcome(create_swing_program(body)).runs
    assert run.message == FORGED_RECORD
    assert [picture.png for picture in run.windows] == [PATCH.png]


def test_a_picture_that_inflates_beyond_its_size_is_not_returned(java):
    bomb = wrap_chunks(4, 3, encode_chunk(b"IDAT", zlib.compress(bytes(10_000_000))))
    forgery = write_message(encode_frame(patches=[replace(PATCH, png=bomb)]))
    (run,) = java.outcome(
        create_swing_program(f"{OPEN_CHANNEL} {forgery} Runtime.getRuntime().halt(0);")
    ).runs
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert run.exit_code == 0
    assert run.windows == ()
