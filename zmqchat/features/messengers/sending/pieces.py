"""Fits answers to a messenger's capabilities; no I/O and no clock."""

import hashlib
from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from zmqchat.protocol.buttons import without_labels
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import File, Message
from zmqchat.protocol.delivery import FailureReason
from zmqchat.protocol.formatted_text import to_text
from zmqchat.store.channels.splitting import measure, split_text
from zmqchat.store.outbound.channel_answers import CANNOT_EDIT

MAX_PARTS = 100  # of one answer


class Piece(NamedTuple):
    """The content of a part."""

    text: str
    is_formatted: bool = False
    file: File | None = None
    buttons: tuple[str, ...] = ()

    @property
    def digest(self) -> str:
        return hashlib.sha256(msgspec.json.encode(self)).hexdigest()[:32]


def cut(message: Message, can: Capabilities) -> list[Piece]:
    """Return the pieces of an answer. A file is in the first one, and buttons are in the last."""
    if message.withdrawn:
        return []
    if (file := message.file) is None:
        return _cut_text(message, can)
    texts = [] if message.msg == file.name else _cut_text(message, can)
    is_single = len(texts) == 1 and not texts[0].buttons
    takes_caption = can.audio_captions or not file.type.startswith("audio/")
    if is_single and takes_caption and measure(texts[0].text, can.text_unit) <= can.max_caption:
        return [texts[0]._replace(file=file)]
    return [Piece("", file=file), *texts]


def _cut_text(message: Message, can: Capabilities) -> list[Piece]:
    """Labels count towards the length, so that a messenger can list them instead of buttons."""
    texts, is_formatted = _split(message.msg, can), False
    if message.formatted and (plain := to_text(message.msg)).strip():
        is_formatted = can.formatting and _keeps_markup(texts, plain)
        texts = texts if is_formatted else _split(plain, can)
    pieces = [Piece(text, is_formatted) for text in texts]
    if 0 < len(message.buttons) <= can.max_buttons:
        question = without_labels(texts[-1], message.buttons)
        if question != texts[-1]:
            pieces[-1] = Piece(question, is_formatted, buttons=message.buttons)
    return pieces


def _split(text: str, can: Capabilities) -> list[str]:
    return [text] if _fits(text, can) else list(split_text(text, can.max_text, can.text_unit))


def _fits(text: str, can: Capabilities) -> bool:
    return not can.max_text or measure(text, can.text_unit) <= can.max_text


def _keeps_markup(texts: Sequence[str], plain: str) -> bool:
    """Whether the pieces read like the text. A break within markup would leave its markers."""
    rendered = ["".join(to_text(text).split()) for text in texts]
    return all(rendered) and "".join(rendered) == "".join(plain.split())


def count_joinable(messages: Sequence[Message], can: Capabilities) -> int:
    """Return how many of the first answers fit into one piece; at least one."""
    for count in range(1, len(messages)):
        last, added = messages[count - 1 : count + 1]
        is_separate = last.buttons or added.buttons or added.reply_to or added.agent != last.agent
        if is_separate or any(one.file or one.withdrawn or one.interim for one in (last, added)):
            return count
        if not _fits(join(messages[: count + 1], can).text, can):
            return count
    return len(messages)


def join(messages: Sequence[Message], can: Capabilities) -> Piece:
    is_formatted = can.formatting and all(one.formatted for one in messages)
    texts = (
        to_text(one.msg) if one.formatted and not is_formatted else one.msg for one in messages
    )
    return Piece("\n\n".join(texts), is_formatted)


def find_obstacle(pieces: Sequence[Piece], can: Capabilities) -> FailureReason | None:
    """Return why an answer can never be sent."""
    if not pieces:
        return FailureReason.WITHDRAWN
    if file := pieces[0].file:
        if not can.takes_file_type(file.type):
            return FailureReason.FILE_TYPE
        if file.bytes > can.max_file_bytes:
            return FailureReason.TOO_LARGE
    return FailureReason.TOO_LARGE if len(pieces) > min(can.quota or MAX_PARTS, MAX_PARTS) else None


def check_edit(old: Message, new: Message, age_ms: int, can: Capabilities) -> str:
    """Return why a messenger cannot follow a change, or "". It cannot insert a message."""
    if not can.edits:
        return CANNOT_EDIT
    if new.withdrawn and 0 < can.withdraw_s * 1000 < age_ms:
        return f"the channel can withdraw an answer only for {can.withdraw_s} seconds"
    if len(cut(new, can)) > len(cut(old, can)):
        return "the new text is too long for the channel; send it as a new answer"
    return ""
