"""The user's npm settings: registry, credentials, certificate authorities and proxy."""

from __future__ import annotations

import base64
import os
import re
import ssl
import urllib.request
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

DEFAULT_REGISTRY = "https://registry.npmjs.org/"
GLOBAL_FILES = ("/etc/npmrc", "/usr/etc/npmrc", "/usr/local/etc/npmrc")
_PREFIX = "npm_config_"


@dataclass(frozen=True)
class Settings:
    """Settings by their names in `.npmrc`."""

    values: Mapping[str, str]

    def request(self, name: str, version: str) -> urllib.request.Request:
        """Return the request for a package's tarball, with the credentials that are set for its URL."""
        scope, _, bare = name.rpartition("/")
        registry = self.values.get(f"{scope}:registry") or self.values.get("registry") or DEFAULT_REGISTRY
        url = f"{registry.rstrip('/')}/{name}/-/{bare}-{version}.tgz"
        request = urllib.request.Request(url)  # noqa: S310  # the user chose it; `file:` is an offline mirror
        if authorization := self._authorization(url):
            request.add_unredirected_header("Authorization", authorization)
        return request

    def opener(self) -> urllib.request.OpenerDirector:
        """Return an opener with the configured certificate authorities and proxy."""
        context = ssl.create_default_context(
            cafile=self.values.get("cafile") or None, cadata=self.values.get("ca") or None
        )
        if extra := self.values.get("NODE_EXTRA_CA_CERTS"):
            context.load_verify_locations(extra)
        if self.values.get("strict-ssl") == "false":  # the lock file's hashes still verify the content
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        proxy = self.values.get("https-proxy") or self.values.get("proxy")
        proxies = {"http": proxy, "https": proxy} if proxy else None  # None: those of the environment
        return urllib.request.build_opener(
            urllib.request.HTTPSHandler(context=context), urllib.request.ProxyHandler(proxies)
        )

    def _authorization(self, url: str) -> str:
        place = url.partition(":")[2]
        while place.count("/") > 2:
            place = place.rpartition("/")[0]
            token, basic, user, password = (
                self.values.get(f"{place}/:{key}") or self.values.get(f"{place}:{key}")
                for key in ("_authToken", "_auth", "username", "_password")
            )
            if token:
                return f"Bearer {token}"
            if user and password:
                basic = base64.b64encode(f"{user}:".encode() + base64.b64decode(password)).decode()
            if basic:
                return f"Basic {basic}"
        return ""


def read_settings(environment: Mapping[str, str]) -> Settings:
    """Read the settings with npm's precedence: environment, the user's file, the global file."""
    variables = {
        key[len(_PREFIX) :].lower().replace("_", "-"): value
        for key, value in environment.items()
        if key.lower().startswith(_PREFIX) and value
    }
    global_files = [variables["globalconfig"]] if "globalconfig" in variables else GLOBAL_FILES
    values = {"NODE_EXTRA_CA_CERTS": environment.get("NODE_EXTRA_CA_CERTS", "")}
    for name in (*global_files, variables.get("userconfig", "~/.npmrc")):
        if os.path.isfile(file := os.path.expanduser(name)):
            values |= _parse(Path(file).read_text(encoding="utf-8-sig"), environment)
    return Settings(values | variables)


def _parse(text: str, environment: Mapping[str, str]) -> dict[str, str]:
    values: dict[str, str] = {}
    for line in text.splitlines():
        expanded = re.sub(r"\$\{(\w+)\??\}", lambda found: environment.get(found[1], ""), line)
        key, equals, value = (part.strip() for part in expanded.partition("="))
        if not equals or key.startswith(("#", ";")):
            continue
        quoted = re.match(r"""(["'])(.*)\1""", value)
        value = quoted[2].replace("\\n", "\n") if quoted else re.split("[;#]", value)[0].strip()
        if key == "ca[]":
            key = "ca"
            value = f"{values.get('ca', '')}{value}\n"
        values[key] = "" if value == "null" else os.path.expanduser(value)
    return values
