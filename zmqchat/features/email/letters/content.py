"""What an agent has entered for a letter. Its limits are wider than those for sending."""

from collections.abc import Callable
from typing import Annotated, Literal

import msgspec
from msgspec.structs import replace

from zmqchat.features.email.letters.records import HeldLetter
from zmqchat.protocol.client_events import Number, Seq
from zmqchat.protocol.names import mark_hidden_text
from zmqchat.store.db.records import Draft

MAX_TEXT_CHARS = 200_000
MAX_LINE_CHARS = 2000
MAX_ITEMS = 1000

FileId = Annotated[str, msgspec.Meta(max_length=32)]
Text = Annotated[str, msgspec.Meta(max_length=MAX_TEXT_CHARS)]
_Line = Annotated[str, msgspec.Meta(max_length=MAX_LINE_CHARS)]
_Lines = Annotated[tuple[_Line, ...], msgspec.Meta(max_length=MAX_ITEMS)]


class LetterFile(msgspec.Struct, frozen=True):
    """An upload, as the editor shows it."""

    id: FileId
    name: _Line = ""
    bytes: Number = 0


class LetterContent(msgspec.Struct, frozen=True, rename="camel"):
    """A letter that may be incomplete. The fields mean the same as in `NewLetter`."""

    kind: Literal["answer", "forward", "new"]
    conversation: str | None = None
    mailbox: _Line = ""
    alias: _Line = ""
    to: _Line = ""
    cc: _Lines = ()
    bcc: _Lines = ()
    subject: _Line = ""
    msg: Text = ""
    formatted: bool = False
    generated: bool = False
    quote: bool = True
    signature: bool = True
    files: Annotated[tuple[LetterFile, ...], msgspec.Meta(max_length=MAX_ITEMS)] = ()
    reply_to: Seq | None = None
    reply_route: Number | None = None
    forward: Number | None = None
    forward_seq: Seq | None = None
    forwarded_text: Text | None = None  # null until it is edited
    without_files: Annotated[tuple[FileId, ...], msgspec.Meta(max_length=MAX_ITEMS)] = ()
    program: Annotated[str, msgspec.Meta(max_length=64)] = ""  # the token that began this draft


decode_content = msgspec.json.Decoder(LetterContent).decode


def mask_content(content: LetterContent, mask: Callable[[str], str]) -> LetterContent:
    def mask_recipient(text: str) -> str:
        return text if "@" in text else mask(text)  # a masked address would be another one

    return replace(
        content,
        to=mask_recipient(content.to),
        cc=tuple(map(mask_recipient, content.cc)),
        bcc=tuple(map(mask_recipient, content.bcc)),
        subject=mask(content.subject),
        msg=mask(content.msg),
        files=tuple(replace(one, name=mask(one.name)) for one in content.files),
        forwarded_text=content.forwarded_text and mask(content.forwarded_text),
    )


def from_program(content: LetterContent, program: str) -> LetterContent:
    """Take only the words of a token's answer. The agent decides who gets them, and with what."""
    return LetterContent(
        kind="answer",
        conversation=content.conversation,
        msg=mark_hidden_text(content.msg),
        formatted=content.formatted,
        generated=True,
        quote=False,
        program=program,
    )


def from_scheduled(draft: Draft, letter: HeldLetter) -> LetterContent:
    """Return the content of a letter that was scheduled through ``/api/letters``."""
    # An unedited forward can be longer. Without a text, it is read from its mail again.
    has_text = letter.kind == "forward" and len(letter.forwarded_text) <= MAX_TEXT_CHARS
    return LetterContent(
        kind=letter.kind,
        conversation=None if letter.kind == "new" else draft.conversation,
        mailbox=letter.mailbox,
        alias=letter.alias,
        to=letter.to,
        cc=letter.cc,
        bcc=letter.bcc,
        subject=letter.subject,
        msg=draft.msg,
        formatted=draft.formatted,
        generated=draft.generated,
        quote=letter.quote,
        signature=letter.signature,
        files=tuple(LetterFile(one.id, one.name, one.bytes) for one in letter.files),
        reply_to=draft.reply_to,
        reply_route=letter.reply_route,
        forward=letter.forward,
        forward_seq=letter.forward_seq,
        forwarded_text=letter.forwarded_text if has_text else None,
        without_files=letter.without_files,
    )
