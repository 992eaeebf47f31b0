"""Shortens the messages in a list's rows, which show only one line of them."""

from msgspec.structs import replace

from zmqchat.protocol.client_events import Message
from zmqchat.protocol.formatted_text import plain_text
from zmqchat.store.db.records import ConversationHead

MAX_EXCERPT_CHARS = 1000


def shorten_messages(head: ConversationHead, chars: int) -> ConversationHead:
    last_message = _shorten(head.last_message, chars)
    return replace(head, last_message=last_message, question=_shorten(head.question, chars))


def _shorten(message: Message | None, chars: int) -> Message | None:
    if message is None or len(message.msg) <= chars:
        return message
    # A cut would leave markup unclosed, so it is removed first. Only the start is parsed.
    text = plain_text(replace(message, msg=message.msg[:MAX_EXCERPT_CHARS]))
    return replace(message, msg=text[:chars], formatted=False)
