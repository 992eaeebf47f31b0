"""Where an e-mail with answers is sent from."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from email.message import EmailMessage

from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.gateway import MailGateway, MailResult
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.protocol.client_events import Message


class MailOrigin:
    """The mail server, for one e-mail. The subclass for mailboxes also prepares for replies."""

    reads_replies = False

    def __init__(self, gateway: MailGateway) -> None:
        self.gateway = gateway
        # By seq, if later reports can refer to them; otherwise the result starts a new attempt.
        self.attempts: Mapping[int, int] = {}

    def refuses(self, _to: str, /) -> bool:
        return False

    def mark(self, mail: EmailMessage, event: str, to: str, answers: Sequence[Message]) -> None:
        """Add the headers by which replies and bounces are recognised."""

    async def send(
        self,
        build: Callable[[], Awaitable[OutgoingMail]],
        priority: Priority,
        at_ms: int,
        file_bytes: int,
    ) -> MailResult:
        """Submit the e-mail, like `MailGateway.send`. ``build`` must call `mark`."""
        return await self.gateway.send(build, priority, at_ms, file_bytes=file_bytes)
