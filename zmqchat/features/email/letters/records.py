"""What the row of a scheduled message stores about a letter."""

import msgspec
from msgspec.structs import replace

from zmqchat.protocol.channels import LetterOptions, ReplyRoute
from zmqchat.protocol.client_events import File
from zmqchat.protocol.server_events import LetterFields
from zmqchat.store.channels.incoming import split_into_messages


class HeldLetter(LetterFields, frozen=True, kw_only=True):
    """All that is needed to store a letter, even after its mailbox was removed.

    The row's receiver is the conversation that is answered or forwarded. A new e-mail has none
    yet, so its row and its uploads have the author's name instead.
    """

    route: ReplyRoute  # without the agent's choices
    signature: bool = True
    # For the conversation of a new e-mail or a forward.
    site: str | None = None
    team: str | None = None
    routed_team: str | None = None  # when it was written; an erasure cannot read the routing
    thread: str = ""
    # For a forward: the mail's first message, and the copies of its files.
    source_seq: int = 0
    copied: tuple[str | File, ...] = ()

    def list_forwarded(self) -> list[str | File]:
        texts = split_into_messages(self.forwarded_text) if self.forwarded_text else ()
        return [*texts, *self.copied]

    def make_route(self, key: str, forwarded_ids: tuple[str, ...] = ()) -> ReplyRoute:
        subject = self.subject if self.kind == "answer" else ""
        options = LetterOptions(
            key, self.bcc, subject, self.quote, forwarded_ids, signs=self.signature
        )
        sender = self.alias or self.route.sender
        return replace(self.route, copies=self.cc, sender=sender, letter=options)


decode = msgspec.json.Decoder(HeldLetter).decode
