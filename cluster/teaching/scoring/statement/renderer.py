"""Renders a statement as HTML that names no image of another host, and has no script."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping, Sequence
from html import escape
from typing import NamedTuple

from markdown_it.renderer import RendererHTML
from markdown_it.token import Token

from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.limits import MIB
from cluster.teaching.scoring.statement.attachments import Attachment, parse_local_path
from cluster.teaching.scoring.statement.formulas import DISPLAY, FORMULA
from cluster.teaching.scoring.statement.parser import (
    MARKDOWN,
    TAG,
    parse_statement,
    remove_comments,
)
from cluster.teaching.scoring.statement.tags import Tag, select_attributes

LINKS_MAX = MIB
"""Characters of a statement's links. A reference repeats its target each time that it is used."""

_LINKABLE = re.compile("https?:|mailto:|#", re.IGNORECASE)
_EMBEDDED_IMAGE = re.compile("data:image/(png|jpeg|gif|webp);base64,", re.IGNORECASE)
_BADGE = re.compile(
    r"https://(classroom\.github\.com/assets|img\.shields\.io|github\.com/\S+/badge\.svg)"
    r"|\.\./\.\./(actions|workflows|blob/badges)\b"
)
"""The images with a repository's status, and their links. Students miss nothing without them."""

_OTHER_HTML = re.compile(r"</([A-Za-z][\w-]*+)>|<([A-Za-z][\w-]*+)\s++[\w-]++=")
_DIAGRAMS = frozenset({"mermaid", "plantuml", "puml", "geojson", "topojson", "stl"})
"""Languages of code blocks that GitHub or GitLab draw."""

_REMOTE = (
    "The statement's images from other hosts become links ({}): "
    "to show one, save it in the assignment's folder"
)
_UNDESCRIBED = (
    "The statement's images need a description for screen readers ({}): "
    'write ![what it shows](FILE), or <img src="FILE" alt=""> for a decoration'
)
_DEAD = "Students can't follow the statement's links to {}: use a path, or https"
_OTHER_TAGS = "The statement's HTML {} is shown as text: use Markdown, or remove it"
_AS_CODE = "The statement's {} diagrams are shown as code: export them as images"

_RENDERER = RendererHTML()


class Rendering(NamedTuple):
    """A rendered statement.

    Attributes:
        paths: the local files that it names, each with whether it is to be shown as an image.
        text: its words and its code, without links and images.
        warnings: on the parts that it can't show, apart from these files.
    """

    html: str
    paths: Mapping[str, bool]
    text: str
    warnings: Sequence[str]


def render_statement(markdown: str, attachments: Mapping[str, Attachment]) -> Rendering:
    """Render a statement, given its public files by their paths. Too long links raise `ConfigError`."""
    warnings: list[str] = []
    tokens = parse_statement(remove_comments(markdown, warnings), warnings)
    inline = (each for token in tokens for each in token.children or ())
    if sum(len(str(value)) for each in inline for value in each.attrs.values()) > LINKS_MAX:
        raise ConfigError(f"the statement's links have more than {LINKS_MAX} characters: shorten them")
    converter = _Converter(attachments)
    html = _RENDERER.render([converter.convert_block(each) for each in tokens], MARKDOWN.options, {})
    warnings += converter.list_warnings()
    return Rendering(html, converter.paths, "\n".join(converter.texts), warnings)


class _Converter:
    """Replaces the tokens of links, images, tags and formulas by their HTML."""

    def __init__(self, attachments: Mapping[str, Attachment]) -> None:
        self._attachments = attachments
        self.paths: dict[str, bool] = {}
        self.texts: list[str] = []
        self._unshown = {text: set[str]() for text in (_REMOTE, _UNDESCRIBED, _DEAD, _OTHER_TAGS, _AS_CODE)}
        self._open: set[str] = set()

    def list_warnings(self) -> list[str]:
        return [text.format(abbreviate(sorted(names))) for text, names in self._unshown.items() if names]

    def convert_block(self, token: Token) -> Token:
        language = token.info.strip().lower() if token.type == "fence" else ""
        if token.type == FORMULA or language == "math":
            tex = token.content.strip().removeprefix(DISPLAY).removesuffix(DISPLAY)
            return _wrap(f"<p>{_format_formula(tex, is_display=True)}</p>\n")
        if language in _DIAGRAMS:
            self._unshown[_AS_CODE].add(language)
        if token.type in {"fence", "code_block"}:
            self.texts.append(token.content)
        if token.children:
            self._open.clear()
            token.children = [self._convert_inline(each) for each in token.children]
        return token

    def _convert_inline(self, token: Token) -> Token:
        attributes = {key: str(value) for key, value in token.attrs.items()}
        if token.type == TAG:
            return _wrap(self._format_tag(token.meta[TAG]))
        if token.type in {"link_open", "link_close"}:
            return _wrap(self._format_tag(Tag("a", token.type == "link_close", attributes, 0)))
        if token.type == "image":
            description = _RENDERER.renderInlineAsText(token.children, MARKDOWN.options, {})
            attributes.pop("alt", None)  # Markdown can't tell a forgotten description from a decoration
            return _wrap(self._format_image(attributes | ({"alt": description} if description else {})))
        if token.type == FORMULA and self._open & {"code", "pre", "kbd"}:
            return _wrap(escape(token.info))
        if token.type == FORMULA:
            return _wrap(_format_formula(token.content, is_display=token.markup == DISPLAY))
        if "a" not in self._open:
            self.texts.append(token.content)
        if token.type == "text" and not self._open & {"code", "pre"}:
            self._unshown[_OTHER_TAGS].update(
                f"<{end or start}>" for end, start in _OTHER_HTML.findall(token.content)
            )
        return token

    def _format_tag(self, tag: Tag) -> str:
        if tag.is_end:
            self._open.discard(tag.name)
            return f"</{tag.name}>"
        if tag.name == "img":
            return self._format_image(tag.attributes)
        self._open.add(tag.name)
        target = self._resolve_link(tag.attributes) if tag.name == "a" else {}
        return _format_start(tag.name, {**target, **select_attributes(tag.attributes)})

    def _resolve_link(self, attributes: Mapping[str, str]) -> dict[str, str]:
        """Return the attributes of a link; without a target if students can't follow it."""
        url = attributes.get("href", "").strip()
        title = {"title": attributes["title"]} if "title" in attributes else {}
        if path := parse_local_path(url):
            if not _BADGE.match(url):
                self.paths.setdefault(path, False)
            if attachment := self._attachments.get(path):
                return {"data-attachment": attachment.id, "download": posixpath.basename(path), **title}
        elif _LINKABLE.match(url):
            return {"href": url, **title}
        elif url:
            self._unshown[_DEAD].add(url[:100])
        return {}

    def _format_image(self, attributes: Mapping[str, str]) -> str:
        """Return an image, or its description if the page has no such image."""
        url = attributes.get("src", "").strip()
        path = parse_local_path(url)
        description = attributes.get("alt") or posixpath.basename(path or url.partition("?")[0])[:100]
        layout = select_attributes(attributes)
        if _EMBEDDED_IMAGE.match(url):
            if "alt" not in attributes:
                self._unshown[_UNDESCRIBED].add(f"{url[:30]}…")
            return _format_start("img", {"src": url, "alt": attributes.get("alt", ""), **layout})
        is_badge = _BADGE.match(url)
        if path and not is_badge:
            self.paths[path] = True
            if "alt" not in attributes:
                self._unshown[_UNDESCRIBED].add(path[:100])
            if (attachment := self._attachments.get(path)) and attachment.image_type:
                source = {"data-attachment": attachment.id, "data-type": attachment.image_type}
                return _format_start("img", {**source, "alt": attributes.get("alt", description), **layout})
        elif url and not is_badge:
            self._unshown[_REMOTE].add(url[:100])
        text = f'<span class="absent-image">{escape(description)}</span>'
        if "a" in self._open or not _LINKABLE.match(url):
            return text
        return f"{_format_start('a', {'href': url})}{text}</a>"


def _wrap(html: str) -> Token:
    return Token("html_inline", "", 0, content=html)


def _format_start(name: str, attributes: Mapping[str, str]) -> str:
    listed = "".join(f' {key}="{escape(value)}"' for key, value in attributes.items())
    return f"<{name}{listed}>"


def _format_formula(tex: str, *, is_display: bool) -> str:
    return f'<span class="{"formula display" if is_display else "formula"}">{escape(tex.strip())}</span>'
