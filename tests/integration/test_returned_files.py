"""Returned files and large inputs, from a client through a real cluster."""

import zlib
from random import Random

import pytest

from cluster.client import Client, Rejected
from cluster.limits import MIB

DRAW = """
import java.awt.image.BufferedImage;

public class Draw {
    public static void main(String[] args) throws Exception {
        int size = new java.util.Scanner(System.in).nextInt();
        var image = new BufferedImage(size, size, BufferedImage.TYPE_INT_RGB);
        javax.imageio.ImageIO.write(image, "png", new java.io.File("image.png"));
    }
}
"""
CHECKSUM = """
public class Checksum {
    public static void main(String[] args) throws Exception {
        var checksum = new java.util.zip.CRC32();
        checksum.update(System.in.readAllBytes());
        System.out.print(checksum.getValue());
    }
}
"""


@pytest.fixture
def client(shared):
    return Client(f"http://127.0.0.1:{shared.http_port}")


def widths(result):
    files = result.runs[0].files
    return [(file.name, file.media_type, int.from_bytes(file.data[16:20])) for file in files]


def test_a_stored_job_and_an_interactive_run_return_their_files(client):
    job = client.submit(DRAW, stdin="30", return_files=["*.png"])
    assert widths(client.result(job.job)) == [("image.png", "image/png", 30)]
    with client.connect(DRAW, return_files=True) as program:
        program.read()
        program.send("20\n")
        program.read()
        assert widths(program.result) == [("image.png", "image/png", 20)]


def test_an_input_in_parts_reaches_the_program_whole_and_can_be_deleted(client):
    data = Random(1).randbytes(17 * MIB)
    upload = client.upload(data)
    assert client.run(CHECKSUM, stdin=upload).runs[0].stdout == str(zlib.crc32(data))
    client.delete_upload(upload)
    with pytest.raises(Rejected, match="was not uploaded"):
        client.run(CHECKSUM, stdin=upload)


def test_the_command_saves_files(shared, tmp_path):
    (tmp_path / "Draw.java").write_text(DRAW)
    (tmp_path / "size").write_text("5")
    options = ("--stdin", str(tmp_path / "size"), "--save-files", str(tmp_path / "out"))
    assert shared.command("run", *options, str(tmp_path / "Draw.java")).code == 0
    assert (tmp_path / "out/image.png").read_bytes().startswith(b"\x89PNG")
