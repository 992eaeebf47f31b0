"""Builds e-mails to customers, and parses them again."""

from email import message_from_bytes, policy
from email.message import EmailMessage
from typing import Any

from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.answer_mail import (
    AnswerContent,
    ChatLinks,
    build_answer_email,
    to_outgoing,
)
from zmqchat.outbound.mail.templates import Branding
from zmqchat.protocol.client_events import Message

LINKS = ChatLinks(
    "https://c.example/mail#open=a",
    "https://c.example/mail#stop=b",
    "https://c.example/" + "x" * 800,
)


def answer(msg: str, agent: str | None = "Anna") -> Message:
    """A message of the desk."""
    at = "2026-12-17T17:37:30.064Z"
    return Message("0" * 16, 1, "v-1", "super_admin", "v-1", agent, msg, at, None, "text")


WHOLE: dict[str, Any] = {
    "sender": "chat@shop.example",
    "to": "zoe@example.com",
    "t": Translator("en"),
    "branding": Branding(),
    "links": LINKS,
    "message_id": "1-2",
}


def build_and_parse(
    *answers: Message, attachments: dict[str, bytes] | None = None, **changes: Any
) -> EmailMessage:
    """Build a mail, and parse it as a mail client does."""
    content = AnswerContent(answers, attachments or {})
    mail = to_outgoing(build_answer_email(content, **{**WHOLE, **changes}), content, WHOLE["to"])
    read = message_from_bytes(b"".join(mail.pieces()), policy=policy.default)
    assert isinstance(read, EmailMessage)
    return read
