"""Splits the text of an e-mail into what is new and what is folded, in linear time.

Each line ends up in one of the two. In doubt a line is new: a visible quote costs a glance, and a
hidden question costs a customer.
"""

import enum
import itertools
import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from zmqchat.features.email.reading.mail import ReplyContext
from zmqchat.features.email.text import vocabulary
from zmqchat.features.email.text.html import split_hidden
from zmqchat.features.email.text.introductions import Introduction, Kind, find_introduction
from zmqchat.features.email.text.lines import Line, read_lines
from zmqchat.features.email.text.quotes import compare_quotes
from zmqchat.features.email.text.sent_texts import SentTexts, letters_of
from zmqchat.features.email.text.signatures import (
    SENTENCE,
    find_repeated,
    is_name,
    is_no_signature,
    read_words,
)

_MAX_SIGNATURE_LINES = 10
_WRAP_COLUMN = 72
_NESTED = re.compile(r"> ?>")
_COPIED_SHARE = 0.8  # of a sent text that makes a quote; less may be repeated on purpose
_COLONS = (":", "\uff1a")


class Folded(NamedTuple):
    """The result of `fold`."""

    text: str  # what agents see at once
    folded: str = ""
    forward: bool = False


class Reply(NamedTuple):
    """The result of `fold_reply`."""

    parts: Folded
    words: str  # see `read_words`; empty if the folded text may have something new


class _Role(enum.Enum):
    BLANK = enum.auto()
    NEW = enum.auto()
    INTRODUCTION = enum.auto()
    QUOTE = enum.auto()  # visible if an inline answer needs it
    FOLDED = enum.auto()
    ATTRIBUTION = enum.auto()  # in an unknown form, above a copy of our text
    SIGNATURE = enum.auto()


def fold(
    text: str, sent: Sequence[str] = (), *, forward: bool = False, is_reply: bool = True
) -> Folded:
    """Fold hidden text, and quoted history and marked signatures unless nothing else is left.

    ``sent`` has texts that we sent to this person. ``forward`` says that the subject marks a
    forward, of which only hidden text is folded. ``is_reply`` is false if no header marks a reply.
    """
    visible, hidden = split_hidden(text)
    lines = read_lines(visible)
    if forward or (roles := _assign_roles(lines, sent)) is None:
        return Folded(_join(lines), hidden, forward=True)
    typed: set[int] = set()
    if sent:
        typed = compare_quotes(
            lines, _list_quoted(roles), "\n".join(sent), (), is_whole=False
        ).typed
    if not is_reply:
        typed |= _list_pasted(roles)
    return _split(lines, _choose_shown(lines, roles, typed), hidden)


def fold_reply(text: str, context: ReplyContext) -> Reply:
    """Like `fold`, but show all that is new in a known quote or a signature, and fold old ones."""
    visible, hidden = split_hidden(text)
    lines = read_lines(visible)
    if (roles := _assign_roles(lines, context.sent)) is None:
        return Reply(Folded(_join(lines), hidden, forward=True), "")
    earlier = [*context.bodies, *context.earlier]
    typed, is_known = compare_quotes(
        lines, _list_quoted(roles), context.sent_body, earlier, is_whole=True
    )
    if not context.is_reply:
        typed |= _list_pasted(roles)
    written = [_read_own_lines(body) for body in context.bodies]
    used = {letters_of(line) for own in written for line in own} | {""}
    for index, (line, role) in enumerate(zip(lines, roles, strict=True)):
        if role is _Role.SIGNATURE and _is_new_signature(line, used, context.names):
            typed.add(index)
    shown = _choose_shown(lines, roles, typed)
    own = [line.source.strip() for line in itertools.compress(lines, shown) if line.source.strip()]
    is_known &= not hidden or any(hidden in body for body in context.bodies)
    words = read_words(own, written, context.names) if is_known else ""
    for index in _list_repeated(lines, roles, written, context.names):
        shown[index] = False
    return Reply(_split(lines, shown, hidden), words)


def _list_repeated(
    lines: list[Line], roles: list[_Role], written: list[list[str]], names: str
) -> list[int]:
    """Return the lines of a signature that the sender has used before."""
    own = _list_own(lines, roles)
    texts = [lines[index].source.strip() for index in own]
    repeated = own[min((find_repeated(texts, one, names) for one in written), default=len(own)) :]
    between = range(repeated[0], repeated[-1]) if repeated else ()
    return [*repeated, *(index for index in between if roles[index] is _Role.BLANK)]


def _read_own_lines(body: str) -> list[str]:
    lines = read_lines(split_hidden(body)[0])
    own = _list_own(lines, _assign_roles(lines, ()) or [])
    return [lines[index].source.strip() for index in own]


def _list_own(lines: list[Line], roles: list[_Role]) -> list[int]:
    own = (index for index, role in enumerate(roles) if role in (_Role.NEW, _Role.SIGNATURE))
    return [index for index in own if not vocabulary.DEVICE_LINE.fullmatch(lines[index].text)]


def _is_new_signature(line: Line, used: set[str], names: str) -> bool:
    is_usual = vocabulary.DEVICE_LINE.fullmatch(line.text) or is_name(line.source, names)
    return not is_usual and letters_of(line.source) not in used


def _list_quoted(roles: list[_Role]) -> list[int]:
    quoting = (_Role.INTRODUCTION, _Role.QUOTE, _Role.FOLDED)
    return [index for index, role in enumerate(roles) if role in quoting]


def _list_pasted(roles: list[_Role]) -> set[int]:
    """Return the lines with ``>`` of a text that introduces no quote, such as pasted output."""
    if _Role.INTRODUCTION in roles:
        return set()
    return {index for index, role in enumerate(roles) if role is _Role.QUOTE}


def _split(lines: list[Line], shown: list[bool], hidden: str) -> Folded:
    new = _join(itertools.compress(lines, shown))
    folded = _join(line for line, is_shown in zip(lines, shown, strict=True) if not is_shown)
    if not (new and folded):
        return Folded(_join(lines), hidden)
    return Folded(new, f"{folded}\n\n{hidden}".rstrip())


def _join(lines: Iterable[Line]) -> str:
    sources = itertools.dropwhile(lambda source: not source.strip(), (x.source for x in lines))
    return "\n".join(sources).rstrip()


def _assign_roles(lines: list[Line], sent: Sequence[str]) -> list[_Role] | None:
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
                return _mark_signatures(lines, roles + _history_roles(lines, roles, found))
            roles += [_Role.INTRODUCTION] * (found.end - index)
            in_quote = True
        else:
            roles.append(_Role.QUOTE if line.is_quoted else _Role.NEW)
            in_quote = line.is_quoted and bool(line.text)
            has_new |= not line.is_quoted
    if sent and _Role.INTRODUCTION not in roles:
        _mark_sent(lines, roles, SentTexts(sent))
    return _mark_signatures(lines, roles)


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


def _history_roles(lines: list[Line], above: list[_Role], found: Introduction) -> list[_Role]:
    """Fold all from the introduction on, except for a first message with announced answers."""
    new = itertools.compress(lines, (role is _Role.NEW for role in above))
    end = found.start
    if any(vocabulary.ANSWERS_INSIDE.search(line.text) for line in new):
        later = (i for i in range(found.end, len(lines)) if find_introduction(lines, i))
        end = next(later, len(lines))
    return [_Role.NEW] * (end - found.start) + [_Role.FOLDED] * (len(lines) - end)


def _mark_sent(lines: list[Line], roles: list[_Role], sent: SentTexts) -> None:
    """Mark copies of our texts that have neither quote marks nor a known introduction."""
    numbers = sent.match([letters_of(line.source) for line in lines])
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
                roles[above] = _Role.ATTRIBUTION
        above = run[-1]


def _mark_signatures(lines: list[Line], roles: list[_Role]) -> list[_Role]:
    """Fold a phone's last line, and a short signature below the standard delimiter."""
    filled = (index for index, role in enumerate(roles) if role is not _Role.BLANK)
    is_after_quote = False
    for is_new, group in itertools.groupby(filled, lambda index: roles[index] is _Role.NEW):
        run = list(group)
        if is_new:
            if vocabulary.DEVICE_LINE.fullmatch(lines[run[-1]].text):
                roles[run[-1]] = _Role.SIGNATURE
            for index in reversed(run[-_MAX_SIGNATURE_LINES:]):
                line = lines[index]
                if line.is_code or is_no_signature(line.text) or _is_sentence(line):
                    break
                # Without its space, the delimiter may be a rule that the sender typed.
                is_first = is_after_quote and index == run[0]
                if line.source == "-- " or (is_first and line.text == "--"):
                    roles[index : run[-1] + 1] = [_Role.SIGNATURE] * (run[-1] + 1 - index)
                    break
        is_after_quote = not is_new
    return roles


def _is_sentence(line: Line) -> bool:
    return bool(SENTENCE.search(line.text) and not vocabulary.DEVICE_LINE.fullmatch(line.text))


def _choose_shown(lines: list[Line], roles: list[_Role], typed: set[int]) -> list[bool]:
    """Show new and ``typed`` lines, and the quotes that they answer one by one or refer to."""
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
    for index in range(len(lines)):  # a blank line stays with the line above it
        is_blank = index > 0 and roles[index] is _Role.BLANK
        shown[index] = shown[index - 1] if is_blank else shown[index] or index in typed
    return shown
