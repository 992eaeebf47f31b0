"""Fits answers to a messenger's capabilities; no I/O and no clock."""

import hashlib
from collections.abc import Callable, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.outbound import bot_marks
from zmqchat.outbound.bot_marks import BotMarks
from zmqchat.protocol.buttons import with_labels, without_labels
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import File, Message
from zmqchat.protocol.delivery import FailureReason
from zmqchat.protocol.formatted_text import to_text
from zmqchat.protocol.labels import is_person_label
from zmqchat.store.channels.splitting import measure, split_text
from zmqchat.store.outbound.channel_answers import CANNOT_EDIT

MAX_PARTS = 100  # of one answer
_MAX_MARKS_BYTES = 4 * (bot_marks.MAX_MARK_CHARS + bot_marks.MAX_HINT_CHARS)


class Piece(NamedTuple):
    """The content of a part."""

    text: str
    is_formatted: bool = False
    file: File | None = None
    buttons: tuple[str, ...] = ()

    @property
    def digest(self) -> str:
        return hashlib.sha256(msgspec.json.encode(self)).hexdigest()[:32]


class BotLayout(NamedTuple):
    """How one customer sees a bot's messages."""

    marks: BotMarks
    shows_buttons: Callable[[Piece], bool]  # see `Messenger.shows_buttons`

    def mark(self, piece: Piece) -> Piece:
        return piece._replace(text="\n".join(filter(None, (self.marks.mark, piece.text))))


def cut(message: Message, can: Capabilities, bot: BotLayout | None = None) -> list[Piece]:
    """Return the pieces of an answer. A file is in the first one, and buttons are in the last."""
    if message.withdrawn:
        return []
    is_bare = message.file and message.msg == message.file.name
    if bot:
        texts = _cut_bot_text(replace(message, msg="") if is_bare else message, can, bot)
    else:
        texts = [] if is_bare else _cut_text(message, can)
    if (file := message.file) is None:
        return texts
    takes_caption = can.audio_captions or not file.type.startswith("audio/")
    room = can.max_caption if takes_caption else 0
    if len(texts) == 1 and not texts[0].buttons and measure(texts[0].text, can.text_unit) <= room:
        return [texts[0]._replace(file=file)]
    caption = bot.marks.mark if bot and measure(bot.marks.mark, can.text_unit) <= room else ""
    return [Piece(caption, file=file), *texts]


def _cut_bot_text(message: Message, can: Capabilities, bot: BotLayout) -> list[Piece]:
    """Mark each piece. The last one of an answer has the way to a person, once."""
    inner = _reserve(can, measure(f"{bot.marks.mark}\n", can.text_unit))
    if not bot_marks.offers_person(message):
        return [bot.mark(one) for one in _cut_text(message, inner)]
    label = next(filter(is_person_label, message.buttons), bot.marks.person_label)
    choices = tuple(one for one in message.buttons if not is_person_label(one))
    text, hint = without_labels(message.msg, message.buttons), bot.marks.person_hint

    def lay_out(text: str, buttons: tuple[str, ...]) -> list[Piece]:
        changed = replace(message, msg=with_labels(text, buttons), buttons=buttons)
        return [bot.mark(one) for one in _cut_text(changed, inner)]

    def has_buttons(found: list[Piece]) -> bool:
        return bool(found[-1].buttons) and bot.shows_buttons(found[-1])

    is_caption = message.file and not choices  # a button would take a second message
    if not is_caption and has_buttons(found := lay_out(text, (*choices, label))):
        return found
    if choices and has_buttons(found := lay_out(f"{text}\n\n{hint}", choices)):
        return found
    *first, last = lay_out(with_labels(text, choices), ())
    joined = last._replace(text=f"{last.text}\n\n{hint}")
    if _fits(joined.text, can):
        return [*first, joined]
    return [*first, last, *(bot.mark(Piece(one)) for one in _split(hint, inner))]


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


def _reserve(can: Capabilities, units: int) -> Capabilities:
    return replace(can, max_text=can.max_text and max(1, can.max_text - units))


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
    can = _reserve(can, _MAX_MARKS_BYTES) if messages[0].automatic else can
    for count in range(1, len(messages)):
        last, added = messages[count - 1 : count + 1]
        is_separate = last.buttons or added.buttons or added.reply_to or added.agent != last.agent
        if is_separate or any(one.file or one.withdrawn or one.interim for one in (last, added)):
            return count
        if not _fits(join(messages[: count + 1], can).text, can):
            return count
    return len(messages)


def join(messages: Sequence[Message], can: Capabilities, bot: BotLayout | None = None) -> Piece:
    is_formatted = can.formatting and all(one.formatted for one in messages)
    texts = (
        to_text(one.msg) if one.formatted and not is_formatted else one.msg for one in messages
    )
    text = "\n\n".join(texts)
    if bot:  # `count_joinable` has left room for the marks
        return cut(replace(messages[0], msg=text, formatted=is_formatted), can, bot)[0]
    return Piece(text, is_formatted)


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


def check_edit(
    old: Message, new: Message, age_ms: int, can: Capabilities, bot: BotLayout | None
) -> str:
    """Return why a messenger cannot follow a change, or "". It cannot insert a message."""
    if not can.edits:
        return CANNOT_EDIT
    if new.withdrawn and 0 < can.withdraw_s * 1000 < age_ms:
        return f"the channel can withdraw an answer only for {can.withdraw_s} seconds"
    if len(cut(new, can, bot)) > len(cut(old, can, bot)):
        return "the new text is too long for the channel; send it as a new answer"
    return ""
