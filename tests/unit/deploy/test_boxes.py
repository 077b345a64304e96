"""The box builder and the Vagrantfile: each failure is one line with a remedy, and leaves no partial box.

The images are tiny and come from a loopback server. `make test-libvirt` boots a real one.
"""

import hashlib
import http.server
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import threading
from pathlib import Path

import pytest
import yaml

from scripts.boxes.download import DEBIAN_IMAGES, locate_debian_image

pytestmark = [pytest.mark.exhaustive, pytest.mark.lengthy]

ROOT = Path(__file__).resolve().parents[3]
KEY = "ssh-ed25519 AAAA a key: of #the test"
DISK = bytes(510) + b"\x55\xaa" + bytes(3 << 20) + b"the last sector".ljust(512)
NAME = "debian-12-generic-amd64.tar.xz"
IMAGE, SUMS = f"/bookworm/latest/{NAME}", "/bookworm/latest/SHA512SUMS"


def need(*tools):
    if missing := [tool for tool in tools if not shutil.which(tool)]:
        pytest.skip(f"needs {', '.join(missing)}")


def pack(content=DISK, name="disk.raw"):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:xz", preset=0) as archive:
        member = tarfile.TarInfo(name)
        member.size = len(content)
        archive.addfile(member, io.BytesIO(content))
    return packed.getvalue()


def sha512(content):
    return hashlib.sha512(content).hexdigest()


class Mirror(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), MirrorHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests, self.truncated = [], set()
        self.publish(pack())

    def publish(self, image):
        sums = f"{'0' * 128}  {NAME}.json\n{sha512(image)}  {NAME}\n"
        self.files = {IMAGE: image, SUMS: sums.encode()}


class MirrorHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        body = self.server.files.get(self.path)
        if body is None:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if self.path in self.server.truncated else body)

    def do_HEAD(self):
        self.send_response(200 if self.path in self.server.files else 404)
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture
def mirror(monkeypatch):
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with Mirror() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def tools(tmp_path):
    """A PATH with curl, and converters that fail: downloads are tested also where those are not installed."""
    need("curl")
    directory = tmp_path / "bin"
    directory.mkdir()
    (directory / "curl").symlink_to(shutil.which("curl"))
    for name in ("qemu-img", "xorriso", "VBoxManage"):
        write_script(directory / name, "echo 'error: No space left on device' >&2; exit 1")
    return directory


def write_script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def build(tmp_path, mirror, *options, path=None, provider="libvirt"):
    (tmp_path / "key.pub").write_text(f"{KEY}\n")
    (tmp_path / "out").mkdir(exist_ok=True)
    command = [
        sys.executable,
        "-m",
        "scripts.boxes",
        tmp_path / "out" / "debian.box",
        f"--provider={provider}",
    ]
    command += ["--architecture=amd64", f"--public-key={tmp_path / 'key.pub'}", f"--mirror={mirror.url}"]
    environment = {**os.environ, "PATH": str(path or os.environ["PATH"])}
    return subprocess.run([*command, *options], cwd=ROOT, env=environment, capture_output=True, text=True)


def assert_one_line(done, pattern):
    assert done.returncode != 0
    (line,) = done.stderr.splitlines()
    assert re.search(pattern, line), line


def assert_refused(tmp_path, done, pattern):
    assert_one_line(done, pattern)
    assert list((tmp_path / "out").iterdir()) == []


@pytest.mark.parametrize(
    ("debian", "architecture", "path"),
    [
        ("12", "amd64", "bookworm/latest/debian-12-generic-amd64.tar.xz"),
        ("13", "arm64", "trixie/latest/debian-13-generic-arm64.tar.xz"),
    ],
)
def test_the_default_image_is_the_one_that_debian_publishes(debian, architecture, path):
    url = locate_debian_image(DEBIAN_IMAGES, debian, architecture)
    assert url == f"https://cloud.debian.org/images/cloud/{path}"


@pytest.mark.parametrize("missing", [IMAGE, SUMS])
def test_a_missing_file_is_a_failed_download(tmp_path, mirror, tools, missing):
    del mirror.files[missing]
    done = build(tmp_path, mirror, path=tools)
    assert_refused(tmp_path, done, f"can't download {mirror.url}{missing} .*404.*set JAVACLUSTER_MIRROR")


def test_a_truncated_response_is_a_failed_download(tmp_path, mirror, tools):
    mirror.truncated.add(IMAGE)
    assert_refused(tmp_path, build(tmp_path, mirror, path=tools), "can't download .*retry")


def test_an_invalid_url_is_refused(tmp_path, mirror, tools):
    done = build(tmp_path, mirror, "--image=http://[mirror/a", path=tools)
    assert_refused(tmp_path, done, "URL is invalid.*JAVACLUSTER_IMAGE")


def test_an_image_is_listed_under_its_decoded_name(tmp_path, mirror, tools):
    mirror.files = {"/my%20image": b"other", "/SHA512SUMS": f"{sha512(DISK)}  my image\n".encode()}
    done = build(tmp_path, mirror, f"--image={mirror.url}/my%20image", path=tools)
    assert_refused(tmp_path, done, "does not match its SHA-512 checksum")


def test_credentials_in_a_url_are_not_printed(tmp_path, mirror, tools):
    url = mirror.url.replace("//", "//ann:secret@") + "/image?token=secret"
    done = build(tmp_path, mirror, f"--image={url}", f"--sha512={sha512(b'')}", path=tools)
    assert_refused(tmp_path, done, f"can't download {mirror.url}/image ")
    assert "secret" not in done.stdout + done.stderr


def test_an_image_with_a_wrong_checksum_is_refused(tmp_path, mirror, tools):
    mirror.files[IMAGE] = pack(DISK + bytes(512))
    assert_refused(
        tmp_path, build(tmp_path, mirror, path=tools), "does not match its SHA-512 checksum: retry"
    )


@pytest.mark.parametrize("beside", [True, False])
def test_a_local_image_is_verified_too(tmp_path, mirror, tools, beside):
    (tmp_path / "own.raw").write_bytes(DISK)
    if beside:
        (tmp_path / "SHA512SUMS").write_text(f"\ufeff{sha512(b'')} *own.raw\r\n")
    options = [f"--image={tmp_path / 'own.raw'}", f"--sha512={'' if beside else sha512(b'')}"]
    assert_refused(tmp_path, build(tmp_path, mirror, *options, path=tools), "own.raw does not match")


def test_an_image_without_a_checksum_is_not_downloaded(tmp_path, mirror, tools):
    mirror.files[SUMS] = b"<html>Sign in to use this network</html>"
    assert_refused(tmp_path, build(tmp_path, mirror, path=tools), f"has no checksum for {NAME}: use another")
    assert mirror.requests == [SUMS]


@pytest.mark.parametrize(
    ("option", "pattern"),
    [
        ("--sha512=abc", "128 hexadecimal digits"),
        ("--debian=11", "set debian to 12 or 13"),
        ("--image=absent.qcow2", "there is no file absent.qcow2: correct JAVACLUSTER_IMAGE"),
    ],
)
def test_a_wrong_option_is_refused(tmp_path, mirror, tools, option, pattern):
    assert_refused(tmp_path, build(tmp_path, mirror, option, path=tools), pattern)


@pytest.mark.parametrize(
    ("image", "pattern"),
    [
        (b"<html></html>", "unknown format"),
        (pack()[:-200], "damaged"),
        (pack(name="rootfs/bin/sh"), "has no disk.raw"),
        (pack(bytes(4096)), "no partition table"),
    ],
    ids=["text", "truncated", "root file system", "empty disk"],
)
def test_a_file_that_is_no_disk_image_is_refused(tmp_path, mirror, tools, image, pattern):
    mirror.publish(image)
    assert_refused(tmp_path, build(tmp_path, mirror, path=tools), f"{pattern}.*set JAVACLUSTER_IMAGE")


@pytest.mark.parametrize(
    ("tool", "provider"),
    [("qemu-img", "libvirt"), ("curl", "libvirt"), ("xorriso", "virtualbox"), ("VBoxManage", "virtualbox")],
)
def test_a_missing_tool_is_reported_before_any_download(tmp_path, mirror, tools, tool, provider):
    (tools / tool).unlink()
    done = build(tmp_path, mirror, path=tools, provider=provider)
    assert_refused(tmp_path, done, f"^{tool} is missing: install ")
    assert mirror.requests == []


def test_a_tool_that_fails_is_quoted(tmp_path, mirror, tools):
    assert_refused(tmp_path, build(tmp_path, mirror, path=tools), "No space left on device.*check the free")


def test_a_terminated_build_leaves_nothing(tmp_path, mirror, tools):
    write_script(tools / "xorriso", f"kill $PPID; exec {shutil.which('sleep')} 60")
    assert_refused(tmp_path, build(tmp_path, mirror, path=tools), "interrupted")


def test_a_failed_export_leaves_no_vm_registered(tmp_path, mirror, tools):
    write_script(tools / "xorriso", 'while [ "$1" != -o ]; do shift; done; echo seed >"$2"')
    write_script(tools / "VBoxManage", f'echo "$*" >>{tmp_path}/calls; [ "$1" != export ]')
    done = build(tmp_path, mirror, path=tools, provider="virtualbox")
    assert_refused(tmp_path, done, "VBoxManage export failed")
    calls = (tmp_path / "calls").read_text()
    assert calls.endswith(f"unregistervm {re.search(r'createvm --name ([^ ]+)', calls)[1]} --delete\n")


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


@pytest.mark.parametrize("source", ["mirror", "raw", "qcow2"])
def test_a_libvirt_box_has_the_grown_image_and_a_seed_with_the_key(tmp_path, mirror, source):
    need("curl", "qemu-img", "xorriso")
    (tmp_path / "raw").write_bytes(DISK)
    run("qemu-img", "convert", "-O", "qcow2", tmp_path / "raw", tmp_path / "qcow2")
    done = build(tmp_path, mirror, *([] if source == "mirror" else [f"--image={tmp_path / source}"]))
    assert done.returncode == 0, done.stderr
    assert [file.name for file in (tmp_path / "out").iterdir()] == ["debian.box"]
    assert (tmp_path / "raw").read_bytes() == DISK

    run("tar", "-C", tmp_path, "-xf", tmp_path / "out" / "debian.box")
    metadata = json.loads((tmp_path / "metadata.json").read_text())
    disk, seed = (tmp_path / each["path"] for each in metadata["disks"])
    assert json.loads(run("qemu-img", "info", "--output=json", disk))["virtual-size"] == 20 << 30
    run("qemu-img", "compare", "-F", "qcow2", tmp_path / "raw", disk)
    iso = tmp_path / "seed.iso"
    run("qemu-img", "convert", "-f", "qcow2", "-O", "raw", seed, iso)
    assert "Volume Id    : cidata" in run("xorriso", "-indev", iso, "-pvd_info")
    run("xorriso", "-osirrox", "on", "-indev", iso, "-extract", "/user-data", tmp_path / "user-data")
    (user,) = yaml.safe_load((tmp_path / "user-data").read_text())["users"]
    assert (user["name"], user["ssh_authorized_keys"]) == ("vagrant", [KEY])


@pytest.mark.skipif(os.geteuid() != 0, reason="only root builds this box")
@pytest.mark.parametrize("installed", [False, True])
def test_the_lxc_box_needs_a_working_mmdebstrap(tmp_path, tools, installed):
    need("apt-get")
    for name in ("dirname", "grep", "id", "mktemp", "rm", "sed", "sort"):
        (tools / name).symlink_to(shutil.which(name))
    write_script(tools / "apt-get", "echo deb file:///packages bookworm main")
    write_script(tools / "apt-config", "")
    if installed:
        write_script(tools / "mmdebstrap", "printf 'W: slow\\nE: no such package\\nE: failed\\n' >&2; exit 1")
    (tmp_path / "out").mkdir()
    command = [ROOT / "scripts/boxes/build-lxc", tmp_path / "out" / "debian.box", "12", "key.pub"]
    environment = {"PATH": str(tools), "TMPDIR": str(tmp_path / "out")}
    done = subprocess.run(command, env=environment, capture_output=True, text=True)
    pattern = "no such package.*then retry" if installed else "^mmdebstrap is missing: install"
    assert_refused(tmp_path, done, pattern)


def test_an_old_vagrant_is_refused():
    need("ruby")
    script = 'module Vagrant; VERSION = "2.2.19"; end; load "./Vagrantfile"'
    done = subprocess.run(["ruby", "-e", script], cwd=ROOT, capture_output=True, text=True)
    assert_one_line(done, r"^Vagrant 2\.2\.19 is too old: install 2\.3\.4 or newer$")


def test_the_machines_have_the_memory_that_sizing_asks_for():
    needed_gib = float(
        re.search(r"^\| 1 \| ([\d.]+) GiB", (ROOT / "docs/operate/sizing.md").read_text(), re.M)[1]
    )
    vagrantfile = (ROOT / "Vagrantfile").read_text()
    given_mib = dict(re.findall(r'"(peer|worker)" => (?:HA \? \d+ : )?(\d+)', vagrantfile))
    assert min(int(given_mib["peer"]), int(given_mib["worker"])) * 0.9 >= needed_gib * 1024


@pytest.fixture
def vagrant(tmp_path, mirror):
    """Runs Vagrant on a copy of the project, with libvirt's in-process test driver, which creates nothing."""
    need("vagrant", "qemu-img", "xorriso", "curl")
    project = tmp_path / "project"
    for name in ("scripts/boxes", "inventory/vagrant"):
        shutil.copytree(ROOT / name, project / name, ignore=shutil.ignore_patterns("current.yml"))
    shutil.copy(ROOT / "Vagrantfile", project)
    inherited = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("VAGRANT_", "JAVACLUSTER_", "HOSTS_", "PEERS", "WORKERS"))
    }

    def run_vagrant(*arguments, **variables):
        environment = {
            **inherited,
            "VAGRANT_HOME": str(tmp_path / "home"),
            "VAGRANT_CHECKPOINT_DISABLE": "1",
            "VAGRANT_SERVER_URL": mirror.url,
            "VAGRANT_DEFAULT_PROVIDER": "libvirt",
            "LIBVIRT_DEFAULT_URI": "test:///default",
            "JAVACLUSTER_MIRROR": mirror.url,
            **variables,
        }
        command = ["vagrant", *arguments]
        done = subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True)
        if "The provider 'libvirt' could not be found" in done.stderr:
            need("vagrant-libvirt")
        return done

    return run_vagrant


def test_vagrant_up_reports_a_failure_once_for_all_machines(tmp_path, mirror, vagrant):
    mirror.files[IMAGE] = b"another image"
    assert_one_line(vagrant("up", "--no-provision"), "does not match its SHA-512 checksum")
    assert mirror.requests == [SUMS, IMAGE]
    assert [*(tmp_path / "home" / "boxes").iterdir(), *(tmp_path / "home" / "tmp").iterdir()] == []


def test_missing_ansible_is_reported_before_any_download(mirror, vagrant):
    path = [each for each in os.get_exec_path() if not shutil.which("ansible-playbook", path=each)]
    if not shutil.which("vagrant", path=os.pathsep.join(path)):
        pytest.skip("Ansible is installed beside Vagrant")
    mirror.files.clear()
    assert_one_line(vagrant("up", PATH=os.pathsep.join(path)), "^ansible-playbook is missing: .*make ansible")
    assert mirror.requests == []


WRONG_FORMAT = "Wrong image format specified for box"
"""The message of vagrant-libvirt for the boxes below: it has one, and stops before it creates a machine."""
UNBOOTABLE = {"provider": "libvirt", "format": "none"}


@pytest.mark.parametrize("intact", [True, False])
def test_an_own_box_is_verified_and_used(mirror, vagrant, intact):
    box = mirror.files["/own.box"] = pack(json.dumps(UNBOOTABLE).encode(), "metadata.json")
    own = {"JAVACLUSTER_BOX": f"{mirror.url}/own.box", "JAVACLUSTER_SHA512": sha512(box if intact else b"")}
    done = vagrant("up", "gateway", "--no-provision", **own)
    assert (WRONG_FORMAT if intact else "checksum of the downloaded box did not match") in done.stderr
    assert set(mirror.requests) == {"/own.box"}
