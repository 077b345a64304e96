"""Files that a JDK needs outside of its home, for the layouts of several distributions."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from cluster.java.jdk import find as jdk
from cluster.java.jdk.view import fonts, linked, list_missing_fonts, list_missing_for_text, view_of


def test_the_view_holds_the_libraries_of_what_starts_the_jvm() -> None:
    """Inside the sandbox, prlimit starts the JVM.

    Its libraries differ between distributions, so its own loader is asked for them.
    """
    program = shutil.which("prlimit")
    assert program is not None
    said = subprocess.run(
        [program], env={"LD_TRACE_LOADED_OBJECTS": "1"}, capture_output=True, text=True, check=True
    ).stdout
    libraries = {Path(word) for word in said.split() if word.startswith("/")}
    assert libraries
    assert libraries <= set(jdk.find("").view)


def test_fonts_of_a_few_families_are_shown(tmp_path: Path) -> None:
    """The layouts are those of Debian, Fedora and Arch; a desktop has gigabytes of others."""
    names = ["truetype/dejavu", "dejavu-sans-fonts", "liberation", "truetype/noto", "opentype/noto"]
    for name in names:
        (tmp_path / name).mkdir(parents=True)
    shown = {path for path in fonts(tmp_path) if path.is_relative_to(tmp_path)}
    assert shown == {tmp_path / name for name in names[:3]}


def test_only_dejavu_is_shown_of_a_directory_with_all_families(tmp_path):
    (tmp_path / "TTF").mkdir()
    for name in ("DejaVuSans.ttf", "NotoSans.ttf"):
        (tmp_path / "TTF" / name).touch()
    assert {path.name for path in fonts(tmp_path) if path.is_relative_to(tmp_path)} == {"DejaVuSans.ttf"}


def test_monochrome_emoji_and_cjk_are_shown_without_their_neighbours(tmp_path, monkeypatch):
    folder = tmp_path / "truetype/other"
    folder.mkdir(parents=True)
    wanted = {"Symbola_hint.ttf", "wqy-microhei.ttc"}
    for name in (*wanted, "NotoColorEmoji.ttf"):
        (folder / name).touch()
    assert {path.name for path in fonts(tmp_path) if path.is_relative_to(tmp_path)} == wanted
    monkeypatch.setattr("cluster.java.jdk.view._FONTS", tmp_path)
    assert list_missing_fonts() == ["Liberation"]


def test_missing_libraries_for_text_are_named(tmp_path, monkeypatch):
    (tmp_path / "lib").mkdir()
    (tmp_path / "dejavu").mkdir()
    (tmp_path / "lib/libfontmanager.so").touch()
    listing = "\tlibm.so.6 => /lib/libm.so.6 (0x1)\n\tlibharfbuzz.so.0 => not found\n"
    monkeypatch.setattr("cluster.java.jdk.view._FONTS", tmp_path)
    monkeypatch.setattr("cluster.java.jdk.view._libraries", lambda _home: {tmp_path / "ld-linux.so.2"})
    monkeypatch.setattr("cluster.java.jdk.view.ask", lambda *_arguments: listing)
    assert list_missing_for_text(tmp_path) == ["libfontconfig.so.1", "libharfbuzz.so.0"]


def laid_out(root: Path, links: dict[str, str], files: tuple[str, ...] = ()) -> Path:
    """Make a JDK below `root`, which stands for the host's `/`, with links; return its home."""
    home = root / "usr/lib/jvm/kit"
    for name in ("conf/net.properties", "lib/modules", *files):
        path = root / name.removeprefix("/") if name.startswith("/") else home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
    for name, target in links.items():
        link = root / name.removeprefix("/") if name.startswith("/") else home / name
        shutil.rmtree(link, ignore_errors=True)
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(str(root) + target if target.startswith("/") else target)
    return home


ETC = "/etc/java/java-21-openjdk/java-21-openjdk-21.0.5.0.11-1.fc41.x86_64"
LAYOUTS = {
    "Fedora and Red Hat Enterprise Linux, java-21-openjdk": (
        {
            "conf": f"{ETC}/conf",
            "lib/security": f"{ETC}/lib/security",
            "lib/tzdb.dat": "/usr/share/javazi-1.8/tzdb.dat",
            f"{ETC}/lib/security/cacerts": "/etc/pki/java/cacerts",
            "/etc/pki/java/cacerts": "/etc/pki/ca-trust/extracted/java/cacerts",
        },
        (
            f"{ETC}/conf/security/java.security",
            f"{ETC}/lib/security/default.policy",
            "/usr/share/javazi-1.8/tzdb.dat",
            "/etc/pki/ca-trust/extracted/java/cacerts",
            "/etc/java/java.conf",
        ),
        {f"{ETC}/conf", f"{ETC}/lib/security", "/usr/share/javazi-1.8/tzdb.dat", "/etc/pki/java/cacerts"},
    ),
    "openSUSE, java-21-openjdk": (
        {"lib/security/cacerts": "/var/lib/ca-certificates/java-cacerts"},
        ("/var/lib/ca-certificates/java-cacerts",),
        {"/var/lib/ca-certificates/java-cacerts"},
    ),
    "a relative link, as in Temurin's packages": (
        {"lib/security/cacerts": "../../../../../../etc/ssl/certs/java/cacerts"},
        ("/etc/ssl/certs/java/cacerts", "/etc/ssl/certs/other.pem"),
        {"/etc/ssl/certs/java/cacerts"},
    ),
    "links that lead to nothing needed": (
        {
            "lib/src.zip": "/usr/src.zip",
            "lib/fonts": "/usr/share/fonts",
            "lib/gone": "/x",
            "lib/m": "modules",
        },
        ("/usr/src.zip", "/usr/share/fonts/a.ttf"),
        set(),
    ),
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_what_links_lead_to_is_shown_and_nothing_beside_it(tmp_path: Path, layout: str) -> None:
    links, files, shown = LAYOUTS[layout]
    home = laid_out(tmp_path, links, files)
    assert {str(path).removeprefix(str(tmp_path)) for path in linked(home)} == shown


def test_a_file_that_the_security_configuration_includes_is_shown(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As in Fedora's java-25-openjdk: without its rules for cryptography, that JDK does not start."""
    home = laid_out(
        tmp_path, {}, ("conf/security/redhat/true/crypto-policies.properties", "/etc/java.config")
    )
    (home / "conf/security/redhat/true/crypto-policies.properties").write_text(
        f"# include /etc/passwd\ninclude {tmp_path}/etc/java.config\ninclude ../false/fips.properties\n"
    )
    for part in ("_libraries", "fonts"):
        monkeypatch.setattr(f"cluster.java.jdk.view.{part}", lambda _place: set())
    assert view_of(home) == (tmp_path / "etc/java.config",)
