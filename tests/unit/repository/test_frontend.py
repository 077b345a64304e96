"""The build of the web page's libraries without npm, against a registry on loopback."""

from __future__ import annotations

import base64
import hashlib
import io
import json
import os
import ssl
import subprocess
import tarfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import attrs
import pytest

from frontend import bundle, npmrc, packages
from frontend.packages import BuildError, Package

pytestmark = pytest.mark.exhaustive


def tarball(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    return buffer.getvalue()


DATA = tarball({"package/dist/index.js": b"export {}", "package/../../outside": b""})
INTEGRITY = f"sha512-{base64.b64encode(hashlib.sha512(DATA).digest()).decode()}"
PACKAGE = Package("node_modules/@scope/name", "1.2.3", INTEGRITY)
PATH = "/npm/@scope/name/-/name-1.2.3.tgz"


@attrs.define
class Registry:
    server: HTTPServer
    files: dict = attrs.field(factory=lambda: {PATH: DATA})
    requests: list = attrs.field(factory=list)

    @property
    def place(self):
        return f"//127.0.0.1:{self.server.server_port}/npm/"


@pytest.fixture
def registry(tmp_path, monkeypatch):
    """A registry, and a user without npm whose settings are in `tmp_path / "npmrc"`."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            registry.requests.append((self.path, self.headers["Authorization"]))
            self.send_response(200 if self.path in registry.files else 404)
            self.end_headers()
            self.wfile.write(registry.files.get(self.path, b""))

        def log_message(self, *_arguments):
            pass

    registry = Registry(HTTPServer(("127.0.0.1", 0), Handler))
    for name in list(os.environ):
        if name.lower().startswith("npm_config_") or name.lower().endswith("_proxy"):
            monkeypatch.delenv(name)
    monkeypatch.delenv("NODE_EXTRA_CA_CERTS", raising=False)
    monkeypatch.setattr(packages.shutil, "which", lambda _name: None)
    monkeypatch.setattr(npmrc, "GLOBAL_FILES", ())
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("NPM_CONFIG_USERCONFIG", str(tmp_path / "npmrc"))
    (tmp_path / "npmrc").write_text(f"registry=http:{registry.place}\n")
    thread = threading.Thread(target=registry.server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield registry
    registry.server.shutdown()
    registry.server.server_close()


def test_a_package_is_downloaded_once_and_unpacked_inside_its_folder(registry, tmp_path):
    for name in ("first", "second"):
        packages.install([PACKAGE], tmp_path / name)
        files = [file for file in (tmp_path / name).rglob("*") if file.is_file()]
        assert files == [tmp_path / name / PACKAGE.path / "dist" / "index.js"]
    assert registry.requests == [(PATH, None)]


def test_other_bytes_than_the_locked_ones_are_refused_and_a_damaged_cache_is_repaired(registry):
    registry.files[PATH] = DATA + b"\0"
    with pytest.raises(BuildError, match="does not have the hash of the lock file"):
        packages.fetch([PACKAGE])
    assert not PACKAGE.tarball.exists()
    registry.files[PATH] = DATA
    packages.write_atomically(PACKAGE.tarball, b"damaged")
    packages.fetch([PACKAGE])
    assert PACKAGE.tarball.read_bytes() == DATA


@pytest.mark.parametrize(
    ("lines", "authorization"),
    [
        ("{place}:_authToken=${{SECRET}} ; a comment", "Bearer s3cret"),
        ('{place}:_auth="YTpi"', "Basic YTpi"),
        ("{place}:username=a\r\n{place}:_password=Yg==", "Basic YTpi"),
        ("{place}other/:_authToken=x\n# {place}:_authToken=y", None),
    ],
)
def test_a_scope_has_its_registry_and_a_registry_its_credentials(
    registry, tmp_path, monkeypatch, lines, authorization
):
    monkeypatch.setenv("SECRET", "s3cret")
    text = f"registry=http:{registry.place}wrong\n@scope:registry = http:{registry.place}\n"
    (tmp_path / "npmrc").write_text(text + lines.format(place=registry.place))
    packages.fetch([PACKAGE])
    assert registry.requests == [(PATH, authorization)]


def test_the_environment_names_a_folder_as_the_registry(registry, tmp_path, monkeypatch):
    packages.write_atomically(tmp_path / PATH.lstrip("/"), DATA)
    monkeypatch.setenv("NPM_CONFIG_REGISTRY", (tmp_path / "npm").as_uri())
    packages.fetch([PACKAGE])
    assert registry.requests == []


def test_a_private_certificate_authority_must_be_configured(registry, tmp_path):
    certificate, key = tmp_path / "certificate.pem", tmp_path / "key.pem"
    command = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=registry"]
    command += ["-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key]
    subprocess.run(command, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    registry.server.socket = context.wrap_socket(registry.server.socket, server_side=True)
    (tmp_path / "npmrc").write_text(f"registry=https:{registry.place}\n")
    with pytest.raises(BuildError, match="CERTIFICATE_VERIFY_FAILED"):
        packages.fetch([PACKAGE])
    for line in (f"cafile={certificate}", f"ca[]={json.dumps(certificate.read_text())}"):
        (tmp_path / "npmrc").write_text(f"registry=https:{registry.place}\n{line}\n")
        packages.fetch([PACKAGE])
        PACKAGE.tarball.unlink()


def test_a_failed_download_warns_and_leaves_no_outdated_bundle(registry, tmp_path, capsys):
    packages.write_atomically(script := tmp_path / "bundle" / bundle.LICENCES, b"from another lock file")
    bundle.build_or_warn(script.parent)
    assert "plain text area" in capsys.readouterr().err
    assert not script.exists()
    with pytest.raises(BuildError, match="404"):
        bundle.build(script.parent)


def test_a_changed_source_is_bundled_again_and_an_unchanged_one_is_not(tmp_path, monkeypatch):
    source = tmp_path / "page.js"
    output = tmp_path / "bundle"
    built = []

    def bundle_source(_sources):
        built.append(source.read_text())
        return {bundle.LICENCES: "", f"gateway/{source.read_text()}.js": ""}

    monkeypatch.setattr(bundle, "list_sources", lambda: {source: "gateway"})
    monkeypatch.setattr(bundle, "_bundle", bundle_source)
    for text in ("first", "first", "second"):
        source.write_text(text)
        bundle.build(output)
    assert built == ["first", "second"]
    assert [file.name for file in output.glob("gateway/*")] == ["second.js"]


def test_the_lock_file_has_the_declared_versions_and_names_no_registry():
    declared = json.loads((packages.HERE / "package.json").read_bytes())
    wanted = declared["dependencies"] | declared["devDependencies"]
    assert wanted.items() <= {one.name: one.version for one in packages.locked_packages()}.items()
    assert '"resolved"' not in packages.LOCK.read_text()
