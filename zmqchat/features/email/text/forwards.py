"""Recognises and splits forwards. Those of Outlook, QQ and Foxmail look like replies."""

import re
from collections.abc import Iterable
from typing import NamedTuple

from zmqchat.features.email.text.introductions import Kind, find_introduction, find_subject
from zmqchat.features.email.text.lines import next_text, read_lines
from zmqchat.features.email.text.vocabulary import FORWARD_PREFIX

_ADDRESS = re.compile(r"([\w.-]{1,64}+)(?:\+[\w.+=-]{0,64})?(@[\w.-]{1,200}\w)", re.ASCII)
_REPLY_TO = re.compile(r"^\W*reply-to:.*", re.IGNORECASE | re.MULTILINE)
# In Roundcube's header, each label and each value has its own indented line.
_SCATTERED_FIELD = re.compile(r"^ {0,2}\t\t([^:\n]{1,30}:)\n {0,2}\t\t(.*+)\n", re.MULTILINE)


class ForwardParts(NamedTuple):
    """The text of a forward."""

    remarks: str  # by those who passed it on
    forwarded: str = ""  # from its copied header on; empty if there is none
    subject: str = ""  # in that header


def is_forward_subject(subject: str) -> bool:
    """Whether the first prefix marks a forward; ``Re: Fwd:`` is a reply."""
    return FORWARD_PREFIX.match(subject) is not None


def split_at_introduction(text: str) -> tuple[str, str]:
    """Return the text above the first earlier message, and the lines that introduce that."""
    lines = read_lines(text)
    texts = [f"> {line.text}" if line.is_quoted else line.text for line in lines]
    for index in range(len(lines)):
        if found := find_introduction(lines, index):
            return "\n".join(texts[:index]), "\n".join(texts[index : found.end])
    return text, ""


def split_forward(text: str, author: str = "") -> ForwardParts:
    """Split at the first earlier message of the address ``author``, or else at the very first."""
    lines, index = read_lines(text), 0
    start = None
    while index < len(lines):
        if (found := find_introduction(lines, index)) is None:
            index += 1
            continue
        # The line above a forward's header may be a colleague's own sentence.
        first = found.end if found.kind is Kind.FORWARD else index
        first = next_text(lines, first) or index
        named = next((one.text for one in lines[first : first + 6] if "@" in one.text), "")
        if not author or _find_addresses(author) & _find_addresses(named):
            start = first
            break
        start, index = first if start is None else start, found.end
    if start is None:
        return ForwardParts(text)
    above = [one.source for one in lines[:start] if not one.text.startswith(("--", "__"))]
    forwarded = "\n".join(one.source for one in lines[start:])
    subject = find_subject(read_lines(_SCATTERED_FIELD.sub(r"\1 \2", forwarded)), 0)
    return ForwardParts("\n".join(above).strip(), forwarded, subject)


def quotes_third_party(
    text: str, sender: str, recipients: Iterable[str], *, is_reply: bool, is_delivered: bool
) -> bool:
    """Whether the first earlier message is new to the recipients: it names only other people.

    ``is_reply`` says that the subject marks a reply. ``is_delivered`` says that the mail came
    through a mail server, so that its headers are known to belong to the text.
    """
    introduction = split_at_introduction(text)[1]
    named, own = _find_addresses(introduction), _find_addresses(sender)
    known = _find_addresses(" ".join(recipients))
    if not known or not named - own or named & known:
        return False
    if is_reply:  # the shop may have written from another of its addresses
        return bool(named & own) and not _domains(named - own) & _domains(known)
    is_group = len(_find_addresses(_REPLY_TO.sub("", introduction))) > 2
    return is_delivered or bool(named & own) or is_group


def _find_addresses(text: str) -> set[str]:
    """Return the addresses without their ``+tag``."""
    return {name + domain for name, domain in _ADDRESS.findall(text.lower())}


def _domains(addresses: set[str]) -> set[str]:
    return {address.partition("@")[2] for address in addresses}
