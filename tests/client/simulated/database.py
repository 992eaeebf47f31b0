"""The messages that scripted nodes serve."""

import itertools

from tests.client.simulated.clock import now_ms
from tests.support.client import DESK
from zmqchat.protocol.client_events import Message, iso_time

_ids = itertools.count(1)


class Database:
    """Conversations, their epoch, and a clock."""

    def __init__(self) -> None:
        self.conversations: dict[str, list[Message]] = {}
        self.epoch = 1
        self.lead_s = 0  # by how much its clock is ahead

    @property
    def time_ms(self) -> int:
        return now_ms() + self.lead_s * 1000

    def append(self, conversation, text, *, sender=None, client_id=None) -> Message:
        """Store a message, by default the customer's. A known client id stores nothing."""
        messages = self.conversations.setdefault(conversation, [])
        for message in messages:
            if client_id is not None and message.client_id == client_id:
                return message
        message = Message(
            id=f"{next(_ids):016x}",
            seq=len(messages) + 1,
            conversation=conversation,
            sender=sender or conversation,
            receiver=conversation if sender == DESK else DESK,
            agent=DESK if sender == DESK else None,
            msg=text,
            create_time=iso_time(self.time_ms),
            client_id=client_id,
            kind="text",
        )
        messages.append(message)
        return message

    def lose(self, conversation: str, *, after: int, is_noticed: bool = True) -> None:
        """Lose the messages after a seq, as a restore does. Noticing it starts a new epoch."""
        del self.conversations[conversation][after:]
        self.epoch += is_noticed

    def newest_messages(self) -> list[Message]:
        """Return the last message of each conversation, newest first."""
        newest = (messages[-1] for messages in self.conversations.values() if messages)
        return sorted(newest, key=cursor_of, reverse=True)


def cursor_of(message: Message) -> str:
    return f"{message.create_time}-{message.id}"
