"""An SMTP server that records who really gets each mail."""

import asyncio
import email.policy
from email.message import EmailMessage
from typing import NamedTuple

from aiosmtpd.smtp import SMTP

from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S
from tests.support.resource import Resource


class Sent(NamedTuple):
    """A mail that has left the shop."""

    recipients: list[str]  # of the envelope
    mail: EmailMessage


class Sink(Resource):
    """Runs in a separate thread."""

    def __init__(self) -> None:
        self.sent: list[Sent] = []
        self.port = 0

    def held(self):
        with LoopThread("sink", PATIENCE_S) as thread:
            thread.wait(self._listen())
            try:
                yield
            finally:
                thread.wait(self._close())

    def record(self, recipients: list[str], mail: EmailMessage) -> None:
        self.sent.append(Sent(recipients, mail))

    async def _listen(self) -> None:
        loop = asyncio.get_running_loop()
        self._server = await loop.create_server(lambda: SMTP(self, hostname="sink"), "127.0.0.1", 0)
        self.port = self._server.sockets[0].getsockname()[1]

    async def _close(self) -> None:
        self._server.close()
        sessions = asyncio.all_tasks() - {asyncio.current_task()}
        for session in sessions:
            session.cancel()
        await asyncio.gather(*sessions, return_exceptions=True)
        await self._server.wait_closed()

    async def handle_DATA(self, _server, _session, envelope) -> str:  # noqa: N802 - aiosmtpd's name
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        self.record(envelope.rcpt_tos, mail)
        return "250 taken"
