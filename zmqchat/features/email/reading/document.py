"""Turns a stored original into HTML without scripts, forms or remote content.

This is the first of two barriers. The second is the sandbox and the CSP of the frame that shows it.
"""

import base64
import html
import re
from urllib.parse import unquote

import nh3

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.cleaning import Cleaner, read_source
from zmqchat.features.email.reading.embedded_pictures import EMBEDDED_PICTURE
from zmqchat.features.email.reading.mime import Part, split_mail
from zmqchat.features.email.text.ticks import write_input
from zmqchat.features.email.text.tokenizer import replace_tags

_PAGE_START = """<!doctype html><meta charset="utf-8"><style>
body { margin: 12px; font: 15px/1.4 system-ui, sans-serif; overflow-wrap: break-word }
img { max-width: 100%; object-fit: contain }
pre { white-space: pre-wrap }
@media screen { #print-heading { display: none } }
</style><header id="print-heading"></header>"""
_TAGS = (nh3.ALLOWED_TAGS | {"address", "big", "font", "section", "style", "tfoot"}) - {"area"}
_LAYOUT = {"align", "valign", "width", "height", "bgcolor", "border", "colspan", "rowspan", "span"}
_ATTRIBUTES = {
    "*": _LAYOUT | {"class", "dir", "hidden", "lang", "style"},
    "a": {"href"},
    "font": {"color", "face", "size"},
    "img": {"alt", "src"},
    "li": {"value"},
    "ol": {"start", "type"},
    "table": {"cellpadding", "cellspacing"},
}
_LINK = re.compile(r"\s*(?:https?://|mailto:|tel:)", re.IGNORECASE)
_PICTURE = re.compile(
    r"data: ?image/(?:(?:x-)?png|p?jpe?g|gif|webp|bmp|avif)(?:;[^,]{0,700})?; ?base64 ?,",
    re.IGNORECASE,
)
_BODY_TAG = re.compile(r"<(/?)body\b", re.IGNORECASE)  # nh3 would drop its style
_STYLE_SHEET = re.compile(r"<style.*?</style>", re.DOTALL)
_CSS_REQUEST = re.compile(r"\\|(?<=@)import|(?:url|src|image|image-set)(?=\()", re.IGNORECASE)
_REPLY_KEY = re.compile(r"(?:\+|%2b|(?<=z[mr])\.)[0-9a-f]{24}(?=@|%40)", re.IGNORECASE)


def make_document(raw: bytes, *, mask_cards: bool, language: str = "") -> bytes:
    """Return a complete page, or nothing if the mail has no HTML, or too much."""
    root = split_mail(raw)
    root.set_language(language)
    Cleaner(mask_cards=mask_cards, hosts=()).clean(root)  # masking may be newer than the mail
    parts = list_bodies(root)
    sources = [to_html(part) for part in parts] if has_html(parts) else []
    # The cleaner searches no further for links that markup has split.
    if sum(len(EMBEDDED_PICTURE.sub("", one)) for one in sources) > limits.MAX_BODY_CHARS:
        return b""
    cleaned = "".join(map(_Sanitizer(root).clean, sources))
    return f'{_PAGE_START}<div dir="auto">{cleaned}</div>'.encode() if cleaned.strip() else b""


def list_bodies(part: Part) -> list[Part]:
    if not part.is_multipart:
        return [part] if part.is_body and part.content.strip() else []
    found = [bodies for child in part.children if (bodies := list_bodies(child))]
    if part.mime == "multipart/alternative" and found:
        return max(reversed(found), key=has_html)
    return [body for bodies in found for body in bodies]


def has_html(parts: list[Part]) -> bool:
    return any(part.mime == "text/html" for part in parts)


def to_html(part: Part) -> str:
    if part.mime == "text/html":
        return _BODY_TAG.sub(r"<\1div", read_source(part))
    return f"<pre>{html.escape(read_source(part))}</pre>"


def _draw_input(attributes: dict[str, str]) -> str:
    """Return a checkbox or a radio button as a sign, since the page has no form controls."""
    if "hidden" in attributes or not (sign := write_input(attributes)):
        return "<input>"  # for the sanitizer to remove: the texts around it must not form a tag
    style, names = (html.escape(attributes.get(name, "")) for name in ("style", "class"))
    return f'<span style="{style}" class="{names}">{sign}</span>'


class _Sanitizer:
    def __init__(self, root: Part) -> None:
        parts = root.walk(attached_mails=False)
        self._parts = {f"cid:{part.get('content-id').strip('<>').lower()}": part for part in parts}
        self._remaining = limits.MAX_PICTURE_CHARS

    def clean(self, source: str) -> str:
        cleaned = nh3.clean(
            replace_tags(source, "input", _draw_input),
            tags=_TAGS,
            clean_content_tags={"script", "title", "iframe", "noembed", "noframes"},
            attributes=_ATTRIBUTES,
            attribute_filter=self._filter,
            set_tag_attribute_values={"a": {"target": "_blank"}},
            url_schemes={"http", "https", "mailto", "tel", "cid", "data"},
        )
        # Neither change can form a tag, or end an attribute.
        cleaned = _STYLE_SHEET.sub(lambda sheet: _CSS_REQUEST.sub("_", sheet[0]), cleaned)
        return _REPLY_KEY.sub("", cleaned)

    def _filter(self, _tag: str, name: str, value: str) -> str | None:
        if name == "href":
            return value if _LINK.match(value) else None
        if name == "src":
            return self._embed(value.strip())
        return _CSS_REQUEST.sub("_", value) if name == "style" else value

    def _embed(self, url: str) -> str | None:
        part = self._parts.get(unquote(url).lower())
        if part and len(part.content) <= self._remaining:
            # Browsers recognise the format, which mail programs often declare wrongly.
            url = f"data:image/png;base64,{base64.b64encode(part.content).decode()}"
        if not _PICTURE.match(url) or len(url) > self._remaining:
            return None
        self._remaining -= len(url)
        return url
