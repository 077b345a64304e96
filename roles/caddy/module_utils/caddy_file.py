"""Adds the gateway's site to a Caddyfile that may have other sites, and removes it again."""

from __future__ import annotations

import re

SITE = "/etc/caddy/javacluster.caddy"

_IMPORT = f"import {SITE}\n"
_OWN_LINES = re.compile(rf"^({re.escape(_IMPORT)}|\tdefault_sni \S+ # javacluster\n)", re.MULTILINE)
_COMMENTS = re.compile(r"(^|\s)#.*")
_GLOBAL_OPTIONS = re.compile(r"\A(\s*#.*\n)*\s*\{[ \t]*\n")
_WELCOME_PAGE = ":80 { root * /usr/share/caddy file_server }"
"""The package's Caddyfile, without comments."""


def _strip(text: str) -> str:
    return " ".join(_COMMENTS.sub("", text).split())


def remove_site(text: str) -> str:
    """Return a Caddyfile without the lines of `add_site`."""
    return _OWN_LINES.sub("", text).removeprefix("{\n}\n")


def has_sites(text: str) -> bool:
    """Whether a Caddyfile configures more than the package's welcome page."""
    return _strip(text) not in {"", _WELCOME_PAGE}


def add_site(text: str, name: str) -> str:
    """Return a Caddyfile that imports the site, in place of one that proxies this name to a local gateway."""
    by_hand = rf"^{re.escape(name)} \{{\n([ \t].*\n)*?\s*reverse_proxy 127\.0\.0\.1:8888\n\}}\n"
    text = re.sub(by_hand, "", remove_site(text), flags=re.MULTILINE | re.IGNORECASE)
    text = f"{text.rstrip()}\n" if has_sites(text) else ""
    # A client sends no server name for an address. Caddy would then look for a certificate of its own
    # address, which differs behind NAT.
    if re.fullmatch(r"[\d.]+|.*:.*", name) and "default_sni" not in _strip(text):
        text = text if _GLOBAL_OPTIONS.match(text) else f"{{\n}}\n{text}"
        text = _GLOBAL_OPTIONS.sub(rf"\g<0>\tdefault_sni {name} # javacluster\n", text)
    return text + _IMPORT
