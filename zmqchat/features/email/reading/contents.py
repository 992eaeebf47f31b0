"""Decides which parts of a mail are its text. Every other part is a file."""

import contextlib
import functools
import itertools
import mimetypes
import re
from collections.abc import Iterator, Mapping, Sequence

import msgspec

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.embedded_pictures import EMBEDDED_PICTURE, decode_picture
from zmqchat.features.email.reading.headers import decode_words
from zmqchat.features.email.reading.mail import MailFile
from zmqchat.features.email.reading.mime import MAIL_TYPE, Part, write_mail
from zmqchat.features.email.text.folding import fold
from zmqchat.features.email.text.footnotes import remove_link_list
from zmqchat.features.email.text.html import mark_hidden, split_hidden
from zmqchat.features.email.text.lists import LABEL
from zmqchat.features.email.text.ticks import BOX_LETTERS, has_boxes_of
from zmqchat.protocol.file_types import FILE_TYPES, MAX_FILE_NAME_CHARS
from zmqchat.protocol.formatted_text import MARK, Line, Span, parse
from zmqchat.protocol.names import one_line

# Further forms of the text, and signatures that are invalid for the rebuilt mail.
_NO_FILES = frozenset(
    {
        "text/x-amp-html",
        "text/watch-html",
        "application/pgp-signature",
        "application/pkcs7-signature",
        "application/x-pkcs7-signature",
    }
)
_REACTION_TYPE = "text/vnd.google.email-reaction+json"
_EMOJI = re.compile(r"[^\w\x00-\xa0]{1,16}")
_WORD = re.compile(r"[^\W_\u2e80-\ud7ff]+|[^\W_]")  # Chinese and Japanese have no spaces
_NO_WORDS = re.compile(r"https?://[!-~]+|&nbsp;")
_ADDED = re.compile(r"\[[^\[\]]*+\]|<[^<>]*+>")  # for pictures and links
_ITEM = re.compile(rf"^ *+{LABEL}\. .*", re.MULTILINE)
_STUB = re.compile("html|browser|http", re.IGNORECASE)
_MAX_STUB_CHARS = 200  # of a text such as "Please open this mail in a program that shows HTML"


class _Reaction(msgspec.Struct):
    emoji: str


def read_reaction(part: Part) -> str:
    """Return the emoji if this part is a reaction in Gmail's format."""
    if part.mime == _REACTION_TYPE and part.disposition != "attachment":
        with contextlib.suppress(ValueError, RecursionError, msgspec.DecodeError):
            emoji = msgspec.json.decode(part.content, type=_Reaction).emoji
            return emoji if _EMOJI.fullmatch(emoji) else ""
    return ""


def read_body(part: Part, texts: Mapping[Part, str]) -> str:
    """Return the text of a part, given the ``texts`` of all body parts."""
    if not part.is_multipart:
        return texts.get(part, "").strip("\n").rstrip()
    children = part.children
    if part.mime == "multipart/alternative":
        children = sorted(children, key=lambda child: child.mime != "text/plain")
    found = [text for child in children if (text := read_body(child, texts))]
    if part.mime != "multipart/alternative" or not found:
        return "\n\n".join(found)
    return functools.reduce(_choose_alternative, found)


def _choose_alternative(plain: str, rich: str) -> str:
    """Prefer the plain text, whose quotes are better marked, unless the other one says more."""
    visible = split_hidden(rich)[0]
    plain_words, rich_words = _read_words(plain), _read_words(visible)
    has_boxes = has_boxes_of(plain, visible)
    if _has_footnotes_below_quote(plain, rich_words):
        plain = remove_link_list(plain)
    elif (
        has_boxes
        and MARK not in visible
        and rich_words <= plain_words
        and _has_labels(plain, visible)
    ):
        return plain
    if has_boxes and MARK in visible and (form := _read_form(plain, visible)):
        return form
    if _has_same_letters(plain, visible, ignored="" if has_boxes else BOX_LETTERS):
        return rich
    known = _read_words(rich)
    if len(plain) >= _MAX_STUB_CHARS or not _STUB.search(plain):
        new = fold(plain).text
        own, other = _read_words(_ADDED.sub("", new)), _read_words(fold(visible).text)
        if own and len(own - other) >= min(len(own), len(other)):  # the two say different things
            rich, known = f"{new}\n\n{rich}", known | own
    lines = ((line, _read_words(_ADDED.sub("", line))) for line in plain.split("\n"))
    rest = "\n".join(line for line, words in lines if 2 * len(words - known) > len(words))
    return f"{rich}\n\n{mark_hidden(rest)}" if rest else rich


def _has_same_letters(plain: str, rich: str, *, ignored: str) -> bool:
    """Whether the plain text only runs the rich text's words together."""
    table = str.maketrans("", "", ignored.casefold())
    first, second = ("".join(_list_words(text)).translate(table) for text in (plain, rich))
    return first == second


def _has_labels(plain: str, rich: str) -> bool:
    """Whether the plain text has the numbers and letters of the lists. Some programs drop them."""
    starts = {tuple(_list_words(item)[:2]) for item in _ITEM.findall(rich)}
    pairs = {start for start in starts if len(start) == 2}
    return not pairs or not pairs.difference(itertools.pairwise(_list_words(plain)))


def _has_footnotes_below_quote(plain: str, rich_words: set[str]) -> bool:
    """Whether a quote's links would look like new text, and the rich text has all new words."""
    without_links = remove_link_list(plain)
    if without_links == plain:
        return False
    parts = fold(without_links)
    return "\n>" in parts.folded and _read_words(_ADDED.sub("", parts.text)) <= rich_words


def _read_form(plain: str, rich: str) -> str:
    """Return the plain text, which programs read, if the tables only repeat its fields; else "".

    Lines that only the rich text has, such as a heading, are put around it.
    """
    lines = parse(rich, formatted=False)
    if any(span.struck or MARK in span.text for line in lines for span in line.spans):
        return ""
    if not _has_fields(plain, [line for line in lines if line.cells]):
        return ""
    known = _read_words(plain)
    above: list[str] = []
    below: list[str] = []
    added = above
    for line in lines:
        text = _join_spans(line.spans)
        words = _read_words(text)
        if line.cells:
            added = below
        elif 2 * len(words - known) >= len(words) > 0:
            added.append(text)
        elif words - known:  # another wording of a plain line, which would appear twice
            return ""
    return "\n\n".join([*above, plain, *below])


def _has_fields(plain: str, rows: Sequence[Line]) -> bool:
    """Whether each row is a label with its value, and the plain text has them in that order."""
    words = _join_words(plain)
    tokens = _join_tokens(plain)
    position = 0
    value_position = 0
    for row in rows:
        if row.is_header or len(row.cells) != 2:
            return False
        label, value = map(_join_spans, row.cells)
        # Words alone would miss a value's links, signs and ticks.
        value_position = tokens.find(_join_tokens(value), value_position)
        if value_position < 0:
            return False
        field = _join_words(f"{label} {value}")
        position = words.find(field, position)
        if position < 0:
            return False
        position += len(field)
    return True


def _join_tokens(text: str) -> str:
    """Put spaces around each word and sign, so that a search finds only complete ones."""
    return "".join(f" {token} " for token in re.findall(r"\w+|\S", text))


def _join_spans(spans: Sequence[Span]) -> str:
    return "".join(span.text for span in spans)


def _join_words(text: str) -> str:
    """Put spaces around each word, so that a search finds only whole words."""
    return "".join(f" {word} " for word in _list_words(text))


def _read_words(text: str) -> set[str]:
    return set(_list_words(text))


def _list_words(text: str) -> list[str]:
    return _WORD.findall(_NO_WORDS.sub(" ", text).casefold())


def read_attached(mail: Part, texts: Mapping[Part, str]) -> str:
    """Return the attached mails as a mail program would forward them within the text."""
    lines: list[str] = []
    for part in mail.walk(attached_mails=False):
        if part.mime == MAIL_TYPE and part.children:
            inner = part.children[0]
            lines += ["", "---------- Forwarded message ----------"]
            for name in filter(inner.has, ("from", "date", "subject", "to")):
                lines.append(f"{name.title()}: {one_line(decode_words(inner.get(name)))}")
            lines += ["", split_hidden(read_body(inner, texts))[0]]
    return "\n".join(lines)[: limits.MAX_BODY_CHARS].strip()


def list_files(mail: Part) -> Iterator[MailFile]:
    for part in mail.walk(attached_mails=False):
        if part.is_multipart or part.mime in _NO_FILES or read_reaction(part):
            continue
        if part.children:
            subject = one_line(decode_words(part.children[0].get("subject"))).replace("/", " ")
            name = part.file_name or f"{subject or 'mail'}.eml"
            yield MailFile(_shorten_name(name), MAIL_TYPE, write_mail(part.children[0]))
            for inner in part.walk():
                if inner.file_name and not inner.children:
                    yield from (one for one in list_files(inner) if not one.is_inline)
        elif not part.is_body and (part.content or part.file_name):
            is_inline = part.mime.startswith("image/") and part.disposition != "attachment"
            name = _shorten_name(part.file_name) or _make_name(part.mime)
            yield MailFile(name, part.mime, part.content, is_inline)
        elif part.mime == "text/html":
            pictures = EMBEDDED_PICTURE.finditer(part.content.decode("latin-1"))
            for picture in itertools.islice(pictures, limits.MAX_PARTS):
                mime = picture["mime"].lower()
                yield MailFile(_make_name(mime), mime, decode_picture(picture), is_inline=True)


def _shorten_name(name: str) -> str:
    """Remove folders, and the middle of a long name."""
    name = re.split(r"[/\\]", name)[-1].strip()
    if len(name) <= MAX_FILE_NAME_CHARS:
        return name
    return f"{name[: MAX_FILE_NAME_CHARS - 21]}…{name[-20:]}"


def _make_name(mime: str) -> str:
    if mime.endswith(("ms-tnef", "pkcs7-mime")):
        return "winmail.dat" if mime.endswith("tnef") else "smime.p7m"
    stem = "picture" if mime.startswith("image/") else "attachment"
    if mime in FILE_TYPES:
        return stem + FILE_TYPES[mime].extensions[0]
    is_text = mime.startswith(("text/", "message/"))
    return stem + (mimetypes.guess_extension(mime) or (".txt" if is_text else ""))
