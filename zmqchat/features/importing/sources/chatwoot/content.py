"""Finds the text and the files of a Chatwoot message, in Markdown, e-mails and bots' cards."""

import re
from collections.abc import Iterator, Sequence
from urllib.parse import unquote

from zmqchat.features.email.text.folding import fold
from zmqchat.features.email.text.html import html_to_text
from zmqchat.features.email.text.introductions import find_introduction
from zmqchat.features.email.text.lines import read_lines
from zmqchat.features.email.text.tokenizer import find_elements
from zmqchat.features.importing.format import records
from zmqchat.features.importing.sources.chatwoot.wire import ChatwootMessage, dig
from zmqchat.features.importing.sources.remote.conversion import join_texts

_MARKUP = re.compile(
    r"(`[^`]+`)"  # code has no markup
    r"|\[(@[^\[\]]{1,200})\]\(mention://[^()\s]{1,1000}\)"
    r"|<(https?://[^\s<>]+)>"
    r"|\\([\n\\`*_~\[\]#>+.!-])"
)
PICTURE = re.compile(r'!\[([^\[\]]*+)\]\(((?:\\.|[^\s()]|\([^\s()]*+\))++)(?: "[^"]*+")?\)')
_STORED_FILE = re.compile(r"(?:https?://[^/]+)?(/rails/active_storage/.+)")
_NOT_FILES = ("location", "contact", "fallback", "embed")
_ITEM_KEYS = ("label", "title", "description", "link", "media_url", "text", "uri")
_NOT_LETTERS = re.compile(r"[\W_]+")
_MAX_FOLDED_CHARS = 150_000  # Chatwoot's own limit for a text


def clean_markdown(text: str) -> str:
    """Remove the editor's markup for mentions, line breaks, links and literal characters."""
    return _MARKUP.sub(lambda match: match[match.lastindex or 0], text)


def read_text(raw: ChatwootMessage) -> str:
    text = PICTURE.sub(lambda one: one[1] if is_stored(one[2]) else one[0], raw.content or "")
    text = text or html_to_text(dig(raw.content_attributes, str, "email", "html_content", "full"))
    return join_texts(text, *_describe_items(raw), *_describe_attachments(raw))


def remove_repetitions(text: str, earlier: Sequence[str]) -> str:
    """Remove the quotes of ``earlier`` texts. Other quotes stay, since nothing else stores them."""
    if not earlier or len(text) > _MAX_FOLDED_CHARS:
        return text
    parts = fold(text, earlier)
    known = _NOT_LETTERS.sub("", "".join(earlier)[-_MAX_FOLDED_CHARS:])
    lines, new, start, has_known = read_lines(parts.folded), [], 0, False
    for index, line in enumerate(lines):
        if index >= start and (introduction := find_introduction(lines, index)):
            start = introduction.end
        if index >= start and (letters := _NOT_LETTERS.sub("", line.source)):
            if letters in known:
                has_known = True
            else:
                new.append(line.source)
    return join_texts(parts.text, "\n".join(new)) if has_known else text


def list_pictures(raw: ChatwootMessage) -> Iterator[str]:
    """Pictures in a text are not attachments. Chatwoot puts tags even into a plain-text e-mail."""
    for key in ("html_content", "text_content"):
        markup = dig(raw.content_attributes, str, "email", key, "full")
        yield from (picture.get("src", "") for picture in find_elements(markup, "img"))
    yield from (clean_markdown(match[2]) for match in PICTURE.finditer(raw.content or ""))


def is_stored(url: str) -> bool:
    """Whether an address that anybody may have written is within Chatwoot's storage."""
    is_plain = re.fullmatch("[!-~]{1,2000}", url) and "/.." not in unquote(url)
    return bool(is_plain and _STORED_FILE.fullmatch(url))


def read_files(raw: ChatwootMessage, origin: str) -> list[records.File]:
    found = (one for one in raw.attachments or () if one and one.file_type not in _NOT_FILES)
    return [to_file(one.data_url or "", origin, one.file_size) for one in found]


def to_file(url: str, origin: str, size: int | None = None) -> records.File:
    if stored := _STORED_FILE.fullmatch(url):
        url = origin + stored[1]  # its FRONTEND_URL may be unreachable from here
    name = unquote(url.partition("?")[0].rpartition("/")[2])
    return records.File(id=url, name=name or "file", bytes=size)


def _describe_items(raw: ChatwootMessage) -> Iterator[str]:
    """Yield each choice, card, article or field of a form."""
    for item in dig(raw.content_attributes, list, "items"):
        parts = (item, *dig(item, list, "actions"))
        yield "\n".join(filter(None, (dig(one, str, key) for one in parts for key in _ITEM_KEYS)))


def _describe_attachments(raw: ChatwootMessage) -> Iterator[str | None]:
    for one in filter(None, raw.attachments or ()):
        yield one.transcribed_text
        if one.file_type == "contact":  # the keys of its name depend on the channel
            yield " ".join(dig(part, str) for part in dig(one.meta, dict).values())
        if one.file_type in _NOT_FILES:
            yield from (one.fallback_title, one.data_url)
        if one.file_type == "location":
            yield f"{one.coordinates_lat}, {one.coordinates_long}"
