"""Guesses the customer from the text of a contact form or a forward. An agent must confirm it."""

import re
from collections.abc import Callable, Iterable, Iterator

from zmqchat.features.email.answers.own_addresses import OwnAddresses, can_send_to
from zmqchat.features.email.reading.headers import normalize_address, read_addresses
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailKind
from zmqchat.features.email.reading.mime import MAIL_TYPE, read_head
from zmqchat.features.email.reading.relays import is_no_reply
from zmqchat.features.email.text import vocabulary
from zmqchat.features.email.text.forwards import split_forward
from zmqchat.protocol.names import clean_name

# This runs in the node, not in the parser's process.
MAX_TEXT_CHARS = 10_000
MAX_LINES = 200
MAX_CANDIDATES = 10  # per kind of field, and in the text
MAX_HEAD_BYTES = 32_000  # of an attached mail
_MAX_LABEL_CHARS = 40
_MAX_NAME_CHARS = 80

# Chinese and Japanese put no space around an address.
_LETTER = r"[^\W\u2e80-\uffff]"
_LOCAL = rf"(?:{_LETTER}|[.+'%=-])"
_ADDRESS = re.compile(rf"(?<!{_LOCAL}){_LOCAL}{{1,64}}+@(?:{_LETTER}|[.-]){{3,200}}+")
_LINK = re.compile(r"(?:https?://|cid:)\S+")
_SEPARATOR = re.compile(r"[:：|\t=]")
_DECORATION = " \t\r\xa0*>|•-:："


def suggest_customer(mail: Mail, own: OwnAddresses) -> MailAddress | None:
    """Return a form's e-mail field, else a forward's author, else the text's only address."""
    known = {one.address for one in (mail.sender, *mail.to) if one} | set(mail.delivered_to)

    def is_usable(address: str) -> bool:
        return can_send_to(address) and not (
            address in known or address in own or is_no_reply(address)
        )

    text = _cut(mail.body)
    if mail.kind is MailKind.FORWARD:  # a colleague's signature has an e-mail field too
        text = split_forward(text).forwarded or text
    text = _LINK.sub("", text)
    fields = list(_read_fields(text))
    name = _read_name(fields)
    entered = [
        MailAddress(address, name)
        for value in _select(fields, vocabulary.EMAIL_FIELD.search)
        for address in _find_addresses(value)
    ]
    authors = [*_read_attached_author(mail), *_read_authors(fields)]
    labelled = [*authors, *entered] if mail.kind is MailKind.FORWARD else [*entered, *authors]
    if usable := [one for one in labelled if is_usable(one.address)]:
        return min(usable, key=lambda one: own.has_domain(one.address))
    if len(named := _find_addresses(text, MAX_CANDIDATES + 1)) > MAX_CANDIDATES:
        return None
    others = {address for address in named if is_usable(address) and not own.has_domain(address)}
    return MailAddress(others.pop(), name) if len(others) == 1 else None


def has_one_address_field(body: str) -> bool:
    values = _select(_read_fields(_cut(body)), vocabulary.EMAIL_FIELD.search)
    return len({address for value in values for address in _find_addresses(value)}) == 1


def _cut(body: str) -> str:
    """Return complete lines only: a part of an address can be another person's."""
    text = body if len(body) <= MAX_TEXT_CHARS else body[:MAX_TEXT_CHARS].rpartition("\n")[0]
    return "\n".join(text.split("\n")[:MAX_LINES])


def _find_addresses(text: str, limit: int = 1) -> list[str]:
    found = [*dict.fromkeys(_ADDRESS.findall(text))][:limit]
    return [normalize_address(one.strip(".'-")) for one in found]


def _read_fields(text: str) -> Iterator[tuple[str, str]]:
    """Yield labels with their values, which may be on the next line."""
    lines = [*filter(None, (line.strip(_DECORATION) for line in text.split("\n")))]
    for line, following in zip(lines, [*lines[1:], ""], strict=False):
        label, *value = (part.strip(_DECORATION) for part in _SEPARATOR.split(line, maxsplit=1))
        if len(label) <= _MAX_LABEL_CHARS and "@" not in label:
            yield label.strip("[]【】"), value[0] if value else following


def _select(fields: Iterable[tuple[str, str]], matches: Callable[[str], object]) -> list[str]:
    return [value for label, value in fields if matches(label)][:MAX_CANDIDATES]


def _read_name(fields: list[tuple[str, str]]) -> str:
    labels = (vocabulary.FIRST_NAME_FIELD, vocabulary.NAME_FIELD, vocabulary.LAST_NAME_FIELD)
    parts = (value for label in labels for value in _select(fields, label.fullmatch)[:1])
    return clean_name(" ".join(dict.fromkeys(filter(_is_name, parts))))


def _is_name(text: str) -> bool:
    return len(text) <= _MAX_NAME_CHARS and "@" not in text and not _SEPARATOR.search(text)


def _read_authors(fields: list[tuple[str, str]]) -> Iterator[MailAddress]:
    for value in _select(fields, vocabulary.FROM.fullmatch):
        name = re.split(r"[<\[(]", value)[0].strip("\"' *")
        for address in _find_addresses(value):
            yield MailAddress(address, clean_name(name) if _is_name(name) else "")


def _read_attached_author(mail: Mail) -> tuple[MailAddress, ...]:
    attached = next((file for file in mail.attachments if file.mime == MAIL_TYPE), None)
    if attached is None:
        return ()
    return read_addresses(read_head(attached.content[:MAX_HEAD_BYTES]).get("from")[:1000])[:1]
