"""Finds the words in a quote that neither we nor the sender have written before."""

import itertools
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from zmqchat.features.email.text import vocabulary
from zmqchat.features.email.text.footnotes import remove_footnote_marks
from zmqchat.features.email.text.introductions import Introduction, Kind, find_introduction
from zmqchat.features.email.text.lines import Line
from zmqchat.features.email.text.sent_texts import QuotedMail, SentTexts, letters_of
from zmqchat.protocol.formatted_text import MARK

# Emoji and struck-out text are answers without new letters.
_SIGN = re.compile(f"[\u2600-\u27bf\U0001f300-\U0001faff]|(?<={MARK})~~[^{MARK}\n]*+")
_LINK_REST = re.compile(r"%[0-9A-F]{2}|&\w+=")
_LABEL = re.compile(r"\W*+([^:\uff1a*]*+)")
_WRAPPED_SUBJECT_CHARS = 60


class Findings(NamedTuple):
    """The result of `compare_quotes`."""

    typed: set[int]  # the lines to show
    is_known: bool  # whether the remaining lines have nothing new


def compare_quotes(
    lines: list[Line], quoted: Sequence[int], ours: str, earlier: Sequence[str], *, is_whole: bool
) -> Findings:
    """Compare the ``quoted`` lines with the mail that they reply to, and with ``earlier`` texts.

    Unless ``ours`` is the whole mail, unknown lines around it may be ours, and are not shown.
    """
    mail, known = QuotedMail(ours), SentTexts([*earlier, ours])
    old = SentTexts(earlier)
    texts = f"{ours}{''.join(earlier)}"
    signs = {*_SIGN.findall(texts), *re.findall("~~[^~\n]++~~", ours)}
    sources = remove_footnote_marks([lines[index].source for index in quoted])
    letters = {
        index: _read_letters(lines[index]._replace(source=source), signs)
        for index, source in zip(quoted, sources, strict=True)
    }
    messages = {at: [i for i in one if letters[i]] for at, one in _split_messages(lines, quoted)}
    counts = [mail.count_quoted([letters[index] for index in one]) for one in messages.values()]
    best = max(counts, key=sum, default=[])
    typed, is_known = set[int](), True
    for (start, message), count in zip(messages.items(), counts, strict=True):
        parts = [letters[index] for index in message]
        if count is best and any(count):
            touched = list(itertools.compress(message, count))
            found = zip(message, count, old.match(parts), strict=True)
            unknown = {i: number for i, size, number in found if size < len(letters[i])}
            new = {index for index, number in unknown.items() if number is None}
            if any(touched[0] <= index <= touched[-1] for index in unknown):
                typed.update(range(start, message[-1] + 1))  # answers need their questions
            elif is_whole:
                typed |= new
        else:
            found_lines = zip(message, known.match(parts), strict=True)
            new = {i for i, n in found_lines if n is None and letters[i] not in known.short_lines}
            if is_whole and 2 * sum(len(letters[index]) for index in new) <= sum(map(len, parts)):
                typed |= new  # otherwise it is a message that we don't have
        is_known &= new <= typed
    return Findings(typed, is_known)


def _read_letters(line: Line, known_signs: set[str]) -> str:
    if " " not in line.text and _LINK_REST.search(line.text):
        return ""
    added = (one[0] for one in _SIGN.findall(line.source) if one not in known_signs)
    return letters_of(line.source) + "".join(added)


def _split_messages(lines: list[Line], quoted: Sequence[int]) -> Iterator[tuple[int, list[int]]]:
    """Yield where each quoted message starts, and its lines without the introduction."""
    message: list[int] = []
    start = end = quoted[0] if quoted else 0
    for index in quoted:
        if index < end:
            continue
        if (found := find_introduction(lines, index)) and found.kind is not Kind.FORWARD:
            yield start, message
            message, start, end = [], index, _find_text_start(lines, found)
        else:
            message.append(index)
    yield start, message


def _find_text_start(lines: list[Line], found: Introduction) -> int:
    """A header ends with the paragraph of its subject, even if "Size: M" follows."""
    has_subject = False
    for index in range(found.start, found.end if found.is_header else 0):
        if has_subject and not lines[index].text:
            return index
        label = _LABEL.match(lines[index].text)
        has_subject |= bool(label and vocabulary.SUBJECT.fullmatch(label[1].strip()))
    is_long = has_subject and len(lines[found.end - 1].text) >= _WRAPPED_SUBJECT_CHARS
    following = [bool(line.text) for line in lines[found.end : found.end + 2]]
    return found.end + (is_long and following == [True, False])
