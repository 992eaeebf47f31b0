"""An SMTP server that finds the model's marks in each mail."""

from email.message import EmailMessage
from typing import NamedTuple

from tests.features.email.model.ledger import MARK
from tests.support import smtp_sink


class Sent(NamedTuple):
    """A mail that has left the shop."""

    recipients: list[str]  # of the envelope
    marks: set[str]  # in any header or part
    mail: EmailMessage


class Sink(smtp_sink.Sink):
    """Records each mail with its marks."""

    def record(self, recipients: list[str], mail: EmailMessage) -> None:
        texts = [one.get_content() for one in mail.walk() if one.get_content_maintype() == "text"]
        marks = set(MARK.findall(" ".join([*mail.values(), *texts])))
        self.sent.append(Sent(recipients, marks, mail))
