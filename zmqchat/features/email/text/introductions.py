"""Recognises the lines with which a mail program introduces an earlier message.

A false match can hide new text. A rule therefore needs more evidence if no quote marks follow.
"""

import enum
import re
from typing import NamedTuple

from zmqchat.features.email.text import vocabulary
from zmqchat.features.email.text.lines import MAX_CHARS, Line, next_text
from zmqchat.protocol.signs import fold_signs

_ADDRESS = re.compile(r"[\w\"]@[\w-]+\.\w")
_BRACKETED_ADDRESS = re.compile(r"[<(\[] ?[^\s<(\[@]{1,80}@[\w-]")
_TIME = re.compile(r"(?<!\d)\d\d?(?:[:h\uff1a]\d\d|\.\d\d(?![./]\d))(?!\d)")
_DATE = re.compile(r"(?<!\d)(?:(?:19|20|25)\d\d|\d\d?[./-]\d\d?[./-]\d\d)(?!\d)")
_EARLY_DIGIT = re.compile(r"(?:[^\s\d]+ ){0,4}[^\s\d]{0,3}\d")
_LABEL = re.compile(
    r"(?:\*\* ?|\*)?([^\W\d][^:\uff1a|*@<\d]{0,24}?)\*{0,2} ?[:\uff1a]\*{0,2} ?(.*)"
)
_JOINED_LABEL = re.compile(r"([^\W\d][^\W\dA-Z]{0,14}+) ?[:\uff1a]")
_TABLE_ROW = re.compile(r"\| ?([^|]{1,24}?) ?\|(.*)")  # as NetEase writes a header
_SPACED_LABEL = re.compile(r"(发件人|收件人|发送日期|日期|抄送人|主题) (.*)")  # the same, from HTML
_RULE = re.compile(r"[-_=*\u2014\u2500 ]{3,}")
_TITLE = re.compile(r"\*?[-_=\u2014]{2,}+ ?([^-_=\u2014].*?) ?[-_=\u2014]{2,}+\*?(.*)")
_STAMP = re.compile(r"\d{1,4}[./-]\d\d?[./-]\d{2,4} \d\d?:\d\d(?::\d\d)?(?: [AP]M)?$")
_ISO_STAMP = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d")  # as Roundcube writes it
_COLONS = (":", "\uff1a")
_MAX_HEADER_LINES = 20
_MAX_ATTRIBUTION_LINES = 4


class Kind(enum.Enum):
    """What an introduction is followed by."""

    MARKED_QUOTE = enum.auto()  # lines that start with ``>``
    HISTORY = enum.auto()  # earlier messages without marks, up to the end
    FORWARD = enum.auto()


class Introduction(NamedTuple):
    """The lines from ``start`` up to, but without, ``end``."""

    kind: Kind
    start: int
    end: int
    is_header: bool = False


def find_introduction(lines: list[Line], index: int) -> Introduction | None:
    """Return the introduction that starts at this line."""
    line = lines[index]
    if not line.text or line.is_code:
        return None
    if _starts_forward(lines, index):
        return Introduction(Kind.FORWARD, index, index + 1)
    end = _titled_header_end(lines, index) or _stamped_header_end(lines, index)
    is_header = end is not None
    if end is None:
        end = _attribution_end(lines, index)
    if end is None:
        return None
    is_marked = line.is_quoted or _is_quote_next(lines, end)
    return Introduction(Kind.MARKED_QUOTE if is_marked else Kind.HISTORY, index, end, is_header)


def _is_quote_next(lines: list[Line], start: int) -> bool:
    first = next((line for line in lines[start : start + 6] if line.source.strip()), None)
    return first is not None and first.is_quoted


def _starts_forward(lines: list[Line], index: int) -> bool:
    text = lines[index].text
    if title := _TITLE.match(text):
        return bool(vocabulary.FORWARDED.search(title[1]))
    if text.startswith("-----"):  # a title that is wrapped
        return bool(vocabulary.FORWARDED.match(text.lstrip("- ")))
    if _announces_header(lines, index):
        return True
    if len(text) > 60 or not vocabulary.FORWARDED.search(text):
        return False
    if _ends_sentence(text) or (after := next_text(lines, index + 1)) is None:
        return False
    # "Begin forwarded message:", but not "Looking forward to it" above the header of a reply.
    if text.endswith(_COLONS):
        return _read_label(lines[after].text) is not None
    return text.lower() == "forwarded message"


def _announces_header(lines: list[Line], index: int) -> bool:
    """Match "This is what I got:" above a copied header, in any language."""
    text = lines[index].text
    if not text.endswith(_COLONS) or " " not in text or "@" in text or _TIME.search(text):
        return False
    others = (vocabulary.WROTE, vocabulary.ORIGINAL_MESSAGE, vocabulary.ANSWERS_INSIDE)
    if any(pattern.search(text) for pattern in (*others, vocabulary.REACTED)):
        return False
    after = next_text(lines, index + 1)
    return after is not None and _header_end(lines, after) is not None


def _stamped_header_end(lines: list[Line], start: int) -> int | None:
    """Match the header of Notes, in which the sender and the time have no labels."""
    text = lines[start].text
    if ("@" in text or text[0].isdigit()) and _STAMP.search(text):
        stamp = start
    elif start + 1 < len(lines) and _STAMP.match(lines[start + 1].text):
        stamp = start + 1
        if len(text.split()) > 5 or _ends_sentence(text):
            return None
    else:
        return None
    after = next_text(lines, stamp + 1)
    if after is None:
        return None
    if end := _bare_labels_end(lines, after):
        return end
    fields, end = _read_fields(lines, after)
    has_subject = any(vocabulary.SUBJECT.fullmatch(label) for label, _ in fields)
    is_header = len(fields) > 2 and has_subject and vocabulary.TO.fullmatch(fields[0][0])
    return end if is_header else None


def _bare_labels_end(lines: list[Line], start: int) -> int | None:
    """Match the labels To, cc and Subject without colons, above or before their values."""
    expected = [vocabulary.SUBJECT, vocabulary.COPY, vocabulary.TO]
    for index in range(start, min(start + _MAX_HEADER_LINES, len(lines))):
        label, _, value = lines[index].text.strip("| ").partition(" ")
        if expected[-1].fullmatch(label):
            expected.pop()
        if not expected:
            return min(index + (1 if value else 2), len(lines))
    return None


def _titled_header_end(lines: list[Line], index: int) -> int | None:
    """Match a copied header, with the rule or ``--- title ---`` above it."""
    text = lines[index].text
    title = _TITLE.match(text)
    if not (title or _RULE.fullmatch(text) or vocabulary.ORIGINAL_MESSAGE.fullmatch(text)):
        return _header_end(lines, index)
    after = next_text(lines, index + 1)
    end = None if after is None else _header_end(lines, after)
    if end is None and title and vocabulary.ORIGINAL_MESSAGE.fullmatch(title[1]):
        return index + 1
    return end


def find_subject(lines: list[Line], start: int) -> str:
    """Return the subject in the copied header that begins at this line, or right below it."""
    fields = _read_fields(lines, start)[0][:1]
    if (after := next_text(lines, start + 1)) is not None:
        fields += _read_fields(lines, after)[0]
    return next((value for label, value in fields if vocabulary.SUBJECT.fullmatch(label)), "")


def _read_label(text: str) -> tuple[str, str] | None:
    match = _TABLE_ROW.match(text) or _SPACED_LABEL.match(text) or _LABEL.match(text)
    return (match[1].strip(), match[2]) if match and not match[2].startswith("//") else None


def _read_fields(lines: list[Line], start: int) -> tuple[list[tuple[str, str]], int]:
    """Return the labels and values of adjacent lines, and where they end."""
    fields, end, skipped = [], start, 0
    for index in range(start, min(start + _MAX_HEADER_LINES, len(lines))):
        line = lines[index]
        if skipped > 2 or line.is_quoted != lines[start].is_quoted:
            break
        if field := _read_label(line.text):
            fields.append(field)
            end, skipped = index + 1, 0
        elif "@" not in line.text and ";" not in line.text:  # a list of recipients is wrapped
            skipped += 1
    return fields, end


def _header_end(lines: list[Line], start: int) -> int | None:
    """Match lines such as ``From:``, ``Sent:`` and ``To:``, but not the fields of a form."""
    first = _read_label(lines[start].text)
    if first is None or not _may_start_header(*first):
        return None
    if _is_joined_header(lines[start].text):
        return start + 1
    fields, end = _read_fields(lines, start)
    senders = [n for n, (label, _) in enumerate(fields) if vocabulary.FROM.fullmatch(label)]
    has_to = any(vocabulary.TO.fullmatch(label) for label, _ in fields)
    has_subject = any(vocabulary.SUBJECT.fullmatch(label) for label, _ in fields)
    addresses = sum(bool(_ADDRESS.search(value)) for _, value in fields)
    has_time = any(_DATE.search(value) and _TIME.search(value) for _, value in fields)
    has_date = has_time or any(_DATE.search(value) for _, value in fields)
    if not senders:  # another language
        is_header = len(fields) >= 4 and addresses >= 2 and has_time
        return end if is_header and _BRACKETED_ADDRESS.search(first[1]) else None
    if senders[0] > 0 and not _precedes_sender(fields[: senders[0]]):
        return None
    has_address = bool(_ADDRESS.search(fields[senders[0]][1]))
    if has_to and has_subject:
        return end if has_date or has_address else None
    return end if (has_to or has_subject) and has_address and has_time else None


def _is_joined_header(text: str) -> bool:
    """Match a header whose line breaks were lost in the conversion from HTML."""
    labels = _JOINED_LABEL.findall(text)
    needed = (vocabulary.FROM, vocabulary.TO, vocabulary.SUBJECT)
    has_labels = all(any(map(label.fullmatch, labels)) for label in needed)
    return has_labels and all(pattern.search(text) for pattern in (_ADDRESS, _DATE, _TIME))


def _may_start_header(label: str, value: str) -> bool:
    return bool(
        vocabulary.FROM.fullmatch(label)
        or _BRACKETED_ADDRESS.search(value)
        or _precedes_sender([(label, value)])
    )


def _precedes_sender(fields: list[tuple[str, str]]) -> bool:
    """Whether these can be the first fields of a header, rather than new text above one."""
    return all(
        vocabulary.SUBJECT.fullmatch(label)
        or vocabulary.TO.fullmatch(label)
        or (_DATE.search(value) and _TIME.search(value))
        for label, value in fields
    )


def _attribution_end(lines: list[Line], start: int) -> int | None:
    """Match "On 3 May 2025, Anna wrote:" in any language, also if it is wrapped."""
    first = lines[start]
    if title := _TITLE.fullmatch(first.text):
        is_certain = _is_certain(f"{title[1]}:") or _ends_with_verb(title[1])
        return start + 1 if is_certain and not title[2] else None
    if _lacks_only_colon(lines, start):
        return start + 1
    may_wrap = _may_wrap(first.text)
    text = ""
    for index in range(start, min(start + _MAX_ATTRIBUTION_LINES, len(lines))):
        line = lines[index]
        if line.is_quoted != first.is_quoted or (text and _starts_another(lines, index, text)):
            break
        text = f"{text} {line.text}".strip()
        if len(text) >= MAX_CHARS:
            break
        after = next_text(lines, index + 1)
        is_marked = (
            first.is_quoted
            or _is_quote_next(lines, index + 1)
            or (after is not None and lines[after].text.startswith("| "))
        )
        is_unfinished = after == index + 1 and vocabulary.WROTE.fullmatch(
            lines[index + 1].text.rstrip(": ")
        )
        if not is_unfinished and (_is_certain(text) or (is_marked and _is_likely(text))):
            return index + 1
        if not (may_wrap or is_unfinished) or fold_signs(text).endswith((":", "!", "?")):
            break
    return None


def _lacks_only_colon(lines: list[Line], index: int) -> bool:
    """Match an attribution without a colon, if the sender's field follows it, as in GMX's app."""
    text = lines[index].text
    if _ends_sentence(text) or not (vocabulary.ON.match(text) and _is_certain(f"{text}:")):
        return False
    after = next_text(lines, index + 1)
    field = None if after is None else _read_label(lines[after].text)
    return bool(field and vocabulary.FROM.fullmatch(field[0]))


def _may_wrap(text: str) -> bool:
    """Whether this line looks like the first part of an attribution."""
    if _EARLY_DIGIT.match(text) and vocabulary.ON.match(text):
        return True
    if _BRACKETED_ADDRESS.search(text):
        return bool(_DATE.search(text) or vocabulary.WROTE.search(text))
    return bool(_EARLY_DIGIT.match(text) and _DATE.search(text) and _TIME.search(text))


def _starts_another(lines: list[Line], index: int, above: str) -> bool:
    """Whether this line cannot be the rest of the attribution above it."""
    text = lines[index].text
    if not text:
        return not (index + 1 < len(lines) and lines[index + 1].text.startswith("<"))
    lacks_date = "@" in above and "@" not in text and not _DATE.search(above)
    is_dated = _DATE.search(text) and not lacks_date
    return bool(is_dated or _TITLE.match(text) or _header_end(lines, index))


def _is_certain(text: str) -> bool:
    """Whether a person is unlikely to have typed this line."""
    has_colon = text.endswith(_COLONS)
    if not (has_colon or "@" in text) or _ends_sentence(text):
        return False
    has_address = _BRACKETED_ADDRESS.search(text)
    has_date, has_time = _DATE.search(text), _TIME.search(text)
    has_verb = vocabulary.WROTE.search(text)
    ends_with_address = text.rstrip(":\uff1a ").endswith((">", ")", "]"))
    if has_address and _ends_with_verb(text):
        return bool(has_date or has_time or (has_colon and len(text.split()) <= 8))
    if not has_colon:
        return False
    if has_address and ends_with_address:
        return bool((has_date and has_time) or (has_verb and (has_date or has_time)))
    first, _, rest = text.rstrip(":\uff1a ").partition(" ")
    if _ADDRESS.search(first) and vocabulary.WROTE.fullmatch(rest):
        return True
    is_formula = _EARLY_DIGIT.match(text) or ("@" in text and len(text.split()) <= 16)
    return bool(has_verb and has_date and has_time and is_formula)


def _is_likely(text: str) -> bool:
    """Whether this line is an attribution, given that quote marks follow."""
    has_address, has_date = _ADDRESS.search(text), _DATE.search(text)
    is_dated = _EARLY_DIGIT.match(text) and (has_date or _TIME.search(text))
    has_verb = vocabulary.WROTE.search(text)
    if has_verb and _ISO_STAMP.search(text) and ":" in (text[0], text[-1]):  # first in Hebrew
        return True
    if not text.endswith(_COLONS):
        return bool(is_dated and ((has_address and text.endswith(">")) or _ends_with_verb(text)))
    if has_verb:
        is_name = len(text.split()) <= 4 and _ends_with_verb(text)
        return bool(has_address or is_dated or vocabulary.ON.match(text) or is_name)
    is_timed = is_dated and has_date and _TIME.search(text)
    return bool(_BRACKETED_ADDRESS.search(text) and (has_date or len(text.split()) <= 6)) or bool(
        is_timed and (has_address or text[0].isdigit())
    )


def _ends_sentence(text: str) -> bool:
    return fold_signs(text[-1:]) in (".", "!", "?")


def _ends_with_verb(text: str) -> bool:
    return any(len(text) - verb.end() <= 2 for verb in vocabulary.WROTE.finditer(text))
