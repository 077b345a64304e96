"""Each link that a command prints begins with the gateway's public address."""

import re
from pathlib import Path

import pytest

from cluster.config import GatewaySettings
from tests.support.teaching.teacher_commands import GATEWAY, Teacher

pytestmark = pytest.mark.exhaustive

PERSONAL = [("exercises", "links", "twice", "class.csv"), ("courses", "links", "cs1", "class.csv")]
OTHERS = [
    ("publish", ".", "--name", "twice", "--practice"),
    ("exercises", "list"),
    ("exercises", "change", "twice", "--attempts", "2"),
    ("exercises", "open", "twice"),
    ("courses", "add", "cs1", "twice"),
    ("courses", "open", "cs1"),
]


@pytest.fixture
def make_teacher(tmp_path, monkeypatch):
    def make(public_url):
        monkeypatch.chdir(tmp_path)
        Path("class.csv").write_text("Login,Name\nida,Ida Berg\n")
        teacher = Teacher(monkeypatch, settings=GatewaySettings(public_url=public_url))
        teacher.command("courses", "add", "cs1", "twice")
        return teacher

    return make


@pytest.mark.parametrize(
    ("public_url", "beginning"), [("https://example.org/java/", "https://example.org/java"), ("", GATEWAY)]
)
def test_links_begin_with_the_public_address_or_else_with_the_teachers(make_teacher, public_url, beginning):
    teacher = make_teacher(public_url)
    for command in PERSONAL + OTHERS:
        ran = teacher.command(*command)
        assert set(re.findall(r"(http\S*)/(?:exercises|courses|teach)\b", ran.stdout)) == {beginning}, command
        assert "one-server.md" not in ran.stderr


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "[::1]"])
def test_only_personal_links_with_a_loopback_address_get_a_warning(make_teacher, host):
    teacher = make_teacher(f"http://{host}:8000")
    for command in PERSONAL + OTHERS:
        warning = f"{host.strip('[]')}, so they work only on this computer"
        assert (warning in teacher.command(*command).stderr) == (command in PERSONAL), command
