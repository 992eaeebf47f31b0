"""Validates a change to a reply, and computes its result."""

import itertools
import re
import unicodedata
from collections.abc import Callable, Container, Sized
from typing import Any

import msgspec

from zmqchat.config.formats import LANGUAGE
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.replies.article_text import hide_code, split_at_blanks, split_at_placeholders
from zmqchat.features.replies.records import DETAILS, Reply, ReplyFields, Texts
from zmqchat.protocol.names import is_blank, one_line, parse_name
from zmqchat.protocol.search_text import fold_letters
from zmqchat.store.db.records import PICTURE_PATH

MAX_LANGUAGES = 30
MAX_TEXT_CHARS = 16_000  # fits into a message, in any script
MAX_REPLY_BYTES = 150_000  # fits into a request
MAX_TITLE_CHARS = 150
MAX_QUESTIONS = 50
MAX_QUESTION_CHARS = 300
MAX_SITES = 100
MAX_SLUG_CHARS = 80
MAX_FORMER_SLUGS = 20
MAX_PICTURE_BYTES = 200 * 1024

Mask = Callable[[str], str]
_PICTURE_URL = re.compile(f"({PICTURE_PATH}[0-9a-f]{{32}})")


class InvalidReply(Refused):
    """A rejected change, with a ``reason`` that pages can translate."""

    def __init__(self, reason: str, detail: str) -> None:
        super().__init__(ErrorCode.BAD_ARGUMENT, detail, reason=reason)
        self.data = {"reason": reason}


def apply(old: Reply, fields: ReplyFields, mask: Mask) -> Reply:
    """Return the changed reply. Raises `Refused` if a field is invalid."""
    values: dict[str, Any] = {
        name: value for name in DETAILS if (value := getattr(fields, name)) is not None
    }
    values["slug"] = to_slug(_mask_if_new(fields.slug or "", old.slug, mask)) or old.slug
    if fields.titles is not None:
        values["titles"] = parse_titles(fields.titles, mask)
    if fields.sites is not None:
        check_count("sites", fields.sites, MAX_SITES)
        values["sites"] = sorted({parse_name(site, "site") for site in fields.sites})
    if fields.questions is not None:
        check_count("questions", fields.questions, MAX_QUESTIONS)
        lines = (_parse_line("question", one, MAX_QUESTION_CHARS) for one in fields.questions)
        values["questions"] = list(dict.fromkeys(mask(line) for line in lines if line))
    values["name"] = parse_name(_mask_if_new(fields.name, old.name, mask))
    reply = msgspec.structs.replace(old, **values)
    if fields.texts is not None:
        texts = parse_languages("texts", fields.texts)
        reply = reply.with_texts({tag: _parse_text(text, mask) for tag, text in texts.items()})
    if (total := size(reply)) > MAX_REPLY_BYTES:
        detail = f"{total} bytes in all languages; the limit is {MAX_REPLY_BYTES}"
        raise Refused(ErrorCode.MESSAGE_TOO_LARGE, detail)
    if reply.public:
        _check_complete(reply)
    return reply


def _mask_if_new(text: str, old: str, mask: Mask) -> str:
    """A name or slug from before masking stays, since programs and links refer to it."""
    return text if text == old else mask(text)


def size(reply: Reply) -> int:
    return len(msgspec.json.encode([reply.texts, reply.titles, reply.questions, reply.sites]))


def check_count(label: str, items: Sized, limit: int) -> None:
    if len(items) > limit:
        raise InvalidReply("too_many", f"too many {label}; at most {limit}")


def parse_languages(label: str, texts: Texts) -> Texts:
    parsed = {LANGUAGE.normalize(tag): text for tag, text in texts.items()}
    if not all(map(LANGUAGE.is_valid, parsed)):
        raise InvalidField(label, f"expected {LANGUAGE.expected}")
    check_count("languages", parsed.keys() - {"en", "zh"}, MAX_LANGUAGES)
    return parsed


def parse_titles(titles: Texts, mask: Mask) -> Texts:
    return {
        language: mask(line)
        for language, title in parse_languages("titles", titles).items()
        if (line := _parse_line("title", title, MAX_TITLE_CHARS))
    }


def _parse_line(label: str, text: str, limit: int) -> str:
    if len(line := one_line(text)) > limit:
        detail = f"a {label} has {len(line)} characters; the limit is {limit}"
        raise Refused(ErrorCode.BAD_ARGUMENT, detail, reason="too_long")
    return "" if is_blank(line) else line


def _parse_text(text: str, mask: Mask) -> str:
    if len(text := text.strip()) > MAX_TEXT_CHARS:
        detail = f"{len(text)} characters; the limit is {MAX_TEXT_CHARS}"
        raise Refused(ErrorCode.MESSAGE_TOO_LARGE, detail)
    parts = _PICTURE_URL.split(text)  # the digits of a key can resemble a card number
    parts[::2] = map(mask, parts[::2])
    return "".join(parts)


def _check_complete(article: Reply) -> None:
    for text in (*article.texts.values(), *map(article.title, article.texts)):
        if found := split_at_placeholders(text)[1::2] or split_at_blanks(hide_code(text))[1::2]:
            detail = f"an article cannot contain a placeholder or blank: {found[0][:40]}"
            raise InvalidReply("placeholder", detail)


def as_next_version(old: Reply, reply: Reply, now: str) -> Reply:
    times = {
        language: old.updated.get(language)
        if (text, reply.title(language)) == (old.texts.get(language), old.title(language))
        else now
        for language, text in reply.texts.items()
    }
    updated = {language: time for language, time in times.items() if time}
    return msgspec.structs.replace(reply, updated=updated, version=old.version + 1)


def to_slug(title: str) -> str:
    """Convert a title to a part of an address. Only Latin letters lose their accents.

    >>> to_slug("Größe & Maße?"), to_slug("Мой заказ"), to_slug("वापसी / 退货")
    ('grosse-masse', 'мой-заказ', 'वापसी-退货')
    """
    letters = unicodedata.normalize("NFKC", title[:MAX_TITLE_CHARS]).lower()
    plain = "".join(folded if (folded := fold_letters(one)).isascii() else one for one in letters)
    words = "".join(one if unicodedata.category(one)[0] in "LMN" else " " for one in plain)
    return "-".join(words.split())[:MAX_SLUG_CHARS].rstrip("-")


def unused_slug(slug: str, taken: Container[str]) -> str:
    stem = slug[: MAX_SLUG_CHARS - 5].rstrip("-")
    numbered = (f"{stem}-{number}" for number in itertools.count(2))
    return next(one for one in itertools.chain([slug], numbered) if one not in taken)
