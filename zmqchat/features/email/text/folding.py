"""Splits the text of an e-mail into what is new and what is folded, in linear time.

Each line ends up in one of the two. In doubt a line is new: a visible quote costs a glance, and a
hidden question costs a customer.
"""

from __future__ import annotations

import enum
import itertools
import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from zmqchat.features.email.text import vocabulary
from zmqchat.features.email.text.introductions import Introduction, Kind, find_introduction
from zmqchat.features.email.text.lines import Line, read_lines
from zmqchat.features.email.text.sent_texts import SentTexts, letters_of

_MAX_SIGNATURE_LINES = 10
_NO_SIGNATURE = re.compile(r"[?\uff1f\u061f](?:\s|\Z)|\Ap\.? ?s\b", re.IGNORECASE)
_SENTENCE = re.compile(r"(?: [^\W\d_A-Z][\w']*+,?){3}|[\u3002\uff01]")
_WRAP_COLUMN = 72
_NESTED = re.compile(r"> ?>")
_COPIED_SHARE = 0.8  # of a sent text that makes a quote; less may be repeated on purpose
_COLONS = (":", "\uff1a")


class Folded(NamedTuple):
    """The result of `fold`."""

    text: str  # what agents see at once
    folded: str = ""
    forward: bool = False


class _Role(enum.Enum):
    BLANK = enum.auto()
    NEW = enum.auto()
    INTRODUCTION = enum.auto()
    QUOTE = enum.auto()  # visible if an inline answer needs it
    FOLDED = enum.auto()


def fold(text: str, sent: Sequence[str] = (), *, forward: bool = False) -> Folded:
    """Fold quoted history and marked signatures, unless nothing else is left.

    ``sent`` has texts that we sent to this person, the newest first. ``forward`` says that the
    subject marks a forward, of which nothing is folded.
    """
    lines = read_lines(text)
    everything = _join(lines)
    roles = None if forward else _assign_roles(lines, SentTexts(sent))
    if roles is None:
        return Folded(everything, forward=True)
    _mark_signatures(lines, roles)
    shown = _choose_shown(lines, roles)
    new = _join(itertools.compress(lines, shown))
    folded = _join(line for line, is_shown in zip(lines, shown, strict=True) if not is_shown)
    return Folded(new, folded) if new and folded else Folded(everything)


def _join(lines: Iterable[Line]) -> str:
    sources = itertools.dropwhile(lambda source: not source.strip(), (x.source for x in lines))
    return "\n".join(sources).rstrip()


def _assign_roles(lines: list[Line], sent: SentTexts) -> list[_Role] | None:
    """Return the role of each line, or None for a forward."""
    roles: list[_Role] = []
    in_quote = has_new = False
    while (index := len(roles)) < len(lines):
        line = lines[index]
        if not line.source.strip():
            roles.append(_Role.BLANK)
        elif in_quote and (line.is_quoted or _is_wrapped_quote(lines, index)):
            roles.append(_Role.QUOTE)
        elif found := find_introduction(lines, index):
            is_history = found.kind is Kind.HISTORY
            if found.kind is Kind.FORWARD or (is_history and found.is_header and not has_new):
                return None
            if is_history:
                return roles + _history_roles(lines, roles, found, sent)
            roles += [_Role.INTRODUCTION] * (found.end - index)
            in_quote = True
        else:
            roles.append(_Role.QUOTE if line.is_quoted else _Role.NEW)
            in_quote = line.is_quoted and bool(line.text)
            has_new |= not line.is_quoted
    if _Role.INTRODUCTION not in roles:
        _mark_sent(lines, roles, sent)
    elif sent.lengths and _Role.QUOTE in roles:
        _show_answered_quote(lines, roles, sent)
    return roles


def _is_wrapped_quote(lines: list[Line], index: int) -> bool:
    """Whether a server broke a long quoted line in mid-sentence, and this is the rest."""
    if index + 1 == len(lines):
        return False
    before, line, after = lines[index - 1 : index + 2]
    if _NESTED.match(before.source) and _NESTED.match(after.source):  # no answer is expected here
        is_full = len(before.source) + len(line.source.split()[0]) >= _WRAP_COLUMN
        return is_full and not before.text.endswith(("?", ".", "!", *_COLONS))
    return (
        before.is_quoted
        and after.is_quoted
        and len(before.source) >= _WRAP_COLUMN
        and (before.source[-1].isalpha() or before.source[-1] == ",")
        and line.source[0].islower()
    )


def _history_roles(
    lines: list[Line], above: list[_Role], found: Introduction, sent: SentTexts
) -> list[_Role]:
    """Fold all from the introduction on, except for a first message with answers inside."""
    new = itertools.compress(lines, (role is _Role.NEW for role in above))
    is_announced = any(vocabulary.ANSWERS_INSIDE.search(line.text) for line in new)
    end = found.start
    if is_announced or sent.lengths:
        later = (i for i in range(found.end, len(lines)) if find_introduction(lines, i))
        second = next(later, len(lines))
        if is_announced or _has_insertions(lines[found.end : second], sent):
            end = second
    return [_Role.NEW] * (end - found.start) + [_Role.FOLDED] * (len(lines) - end)


def _show_answered_quote(lines: list[Line], roles: list[_Role], sent: SentTexts) -> None:
    """Show the first quoted message if answers were typed into it, and got its quote marks."""
    start = end = roles.index(_Role.QUOTE)
    while end < len(lines) and roles[end] is _Role.QUOTE and not find_introduction(lines, end):
        end += 1
    if _has_insertions(lines[start:end], sent):
        roles[start:end] = [_Role.NEW] * (end - start)


def _has_insertions(lines: list[Line], sent: SentTexts) -> bool:
    """Whether other words stand between two lines of one text that we sent."""
    last, has_gap = None, False
    for line, number in zip(lines, sent.match(lines), strict=True):
        if number is None:
            has_gap |= bool(letters_of(line.text))
        elif has_gap and number == last:
            return True
        else:
            last, has_gap = number, False
    return False


def _mark_sent(lines: list[Line], roles: list[_Role], sent: SentTexts) -> None:
    """Mark copies of our texts that have neither quote marks nor a known introduction."""
    numbers = sent.match(lines)
    filled = [index for index, role in enumerate(roles) if role is not _Role.BLANK]
    above = None
    for number, group in itertools.groupby(filled, numbers.__getitem__):
        run = list(group)
        length = sum(len(letters_of(lines[index].source)) for index in run)
        if number is not None and length >= _COPIED_SHARE * sent.lengths[number]:
            for index in run:
                roles[index] = _Role.FOLDED
            text = "" if above is None else lines[above].text
            if above is not None and text.endswith(_COLONS) and re.search(r"@|\d:\d\d", text):
                roles[above] = _Role.FOLDED
        above = run[-1]


def _mark_signatures(lines: list[Line], roles: list[_Role]) -> None:
    """Fold a phone's last line, and a short signature below the standard delimiter."""
    filled = (index for index, role in enumerate(roles) if role is not _Role.BLANK)
    is_after_quote = False
    for is_new, group in itertools.groupby(filled, lambda index: roles[index] is _Role.NEW):
        run = list(group)
        if is_new:
            if vocabulary.DEVICE_LINE.fullmatch(lines[run[-1]].text):
                roles[run[-1]] = _Role.FOLDED
            for index in reversed(run[-_MAX_SIGNATURE_LINES:]):
                line = lines[index]
                if line.is_code or _NO_SIGNATURE.search(line.text):
                    break
                if _is_afterthought(lines, index):
                    break
                # Without its space, the delimiter may be a rule that the sender typed.
                is_first = is_after_quote and index == run[0]
                if line.source == "-- " or (is_first and line.text == "--"):
                    roles[index : run[-1] + 1] = [_Role.FOLDED] * (run[-1] + 1 - index)
                    break
        is_after_quote = not is_new


def _is_afterthought(lines: list[Line], index: int) -> bool:
    """Whether a sentence starts a further paragraph, as if it was typed below the signature."""
    text = lines[index].text
    starts_paragraph = index > 1 and not lines[index - 1].text and lines[index - 2].text != "--"
    is_sentence = _SENTENCE.search(text) and not vocabulary.DEVICE_LINE.fullmatch(text)
    return bool(starts_paragraph and is_sentence)


def _choose_shown(lines: list[Line], roles: list[_Role]) -> list[bool]:
    """Show new text, and the quotes that it answers one by one or refers to."""
    filled = (index for index, role in enumerate(roles) if role is not _Role.BLANK)
    quoting = {_Role.INTRODUCTION, _Role.QUOTE}
    blocks = [
        (role, list(group))
        for role, group in itertools.groupby(
            filled, lambda index: _Role.QUOTE if roles[index] in quoting else roles[index]
        )
    ]
    last_new = max((run[-1] for role, run in blocks if role is _Role.NEW), default=-1)
    is_inline = sum(role is _Role.QUOTE for role, _ in blocks) > 1
    shown = [False] * len(lines)
    above = ""
    for role, run in blocks:
        is_shown = role is _Role.NEW
        if role is _Role.QUOTE and last_new >= 0:
            is_introduced = any(roles[index] is _Role.INTRODUCTION for index in run)
            if run[0] < last_new:
                is_shown = is_inline or not is_introduced
            elif not is_introduced:  # such as a pasted error message, or "> 100 pieces"
                is_shown = above.endswith(_COLONS) or (len(run) == 1 and not is_inline)
        shown[run[0] : run[-1] + 1] = [is_shown] * (run[-1] + 1 - run[0])
        above = lines[run[-1]].text
    for index in range(1, len(lines)):  # a blank line stays with the line above it
        if roles[index] is _Role.BLANK:
            shown[index] = shown[index - 1]
    return shown
