"""The demo's mail server, and the e-mails of its customer."""

from __future__ import annotations

import email.policy
import queue
from datetime import datetime
from email.message import EmailMessage
from email.utils import make_msgid, parseaddr
from typing import Any

from aiosmtpd.smtp import Envelope

from tests.support.processes import PATIENCE_S


class MailCustomer:
    """Writes one thread. As an SMTP handler, it discards all mail to other people."""

    def __init__(self, headers: dict[str, str]) -> None:
        self.address = parseaddr(headers["From"])[1]
        self._headers = headers
        self._inbox: queue.Queue[Any] = queue.Queue()

    async def handle_DATA(self, _server: object, _session: object, envelope: Envelope) -> str:  # noqa: N802
        if self.address in envelope.rcpt_tos:
            self._inbox.put(envelope.content)
        return "250 OK"

    def await_answer(self) -> EmailMessage:
        raw = self._inbox.get(timeout=PATIENCE_S)
        return email.message_from_bytes(raw, policy=email.policy.default)

    def write(self, text: str, date: datetime, parent: EmailMessage | None = None) -> bytes:
        headers = {**self._headers, "Date": date, "Message-ID": make_msgid(domain="example.com")}
        if parent is not None:
            headers |= {name: parent[name] for name in ("Subject", "References")}
            headers["In-Reply-To"] = parent["Message-ID"]
        mail = EmailMessage(email.policy.SMTP.clone(max_line_length=998))
        for name, value in headers.items():
            mail[name] = value
        mail.set_content(text)
        return bytes(mail)
