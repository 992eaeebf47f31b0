"""The customers' side of each channel, behind one interface."""

import functools
import re
import threading
from pathlib import Path
from typing import Any

from tests.support.mail_servers import MailServers, text_of
from tests.support.messengers.service import Fault, MockFile, MockService, Shown
from tests.support.processes import PATIENCE_S

REPEATS = 0.2  # the share of messages that arrive twice
FAULTS = (None, Fault.TOO_FAST, Fault.REJECTED, Fault.NO_RESPONSE, None)


def fault_of(customer: int) -> Fault | None:
    """What happens to the first attempt of each answer to a customer."""
    return FAULTS[customer % len(FAULTS)]


class MessengerSide:
    """A mock service. While ``is_open`` is clear, it takes answers but delays its responses."""

    def __init__(self, service: MockService, folder: Path) -> None:
        self.kind = service.kind
        self.service = service
        self.settings = service.settings(folder)
        self.write = service.write
        self.texts = service.texts
        self.is_open = threading.Event()
        self.is_open.set()
        self.is_holding = False
        self._tried: set[str] = set()
        service.repeats, service.fault_of = REPEATS, self._choose_fault

    @property
    def secrets(self) -> list[str]:
        return [*self.service.secrets.values(), *self.service.issued_secrets]

    @property
    def is_idle(self) -> bool:
        return self.service.is_idle

    def _choose_fault(self, answer: Shown) -> Fault | None:
        self.is_holding = not self.is_open.is_set()
        self.is_open.wait(PATIENCE_S)
        fault = fault_of(int(re.search(r"\d+", answer.text)[0]))
        is_repeated = answer.text in self._tried
        self._tried.add(answer.text)
        return None if is_repeated and fault is not Fault.REJECTED else fault


class MailSide:
    """Dovecot and Postfix. Their only fault here is a bounce; ``test_mail.py`` has the others."""

    kind = "email"

    def __init__(self, servers: MailServers) -> None:
        self._servers = servers
        self._mailbox = servers.account("support")
        self._account = functools.cache(lambda customer: servers.account(f"customer{customer}"))
        self._count = 0
        # As with a messenger, each customer has one conversation.
        mailbox = self._mailbox.settings(since="2020-01-01", conversation_per="sender")
        self.settings: dict[str, Any] = {"mailboxes": [mailbox]}
        self.secrets = [self._mailbox.password_file.read_text().strip()]

    @property
    def is_idle(self) -> bool:
        self._servers.await_delivered()
        return True

    def write(self, customer: int, text: str, file: MockFile | None = None) -> None:
        account = self._account(customer)
        sender = ("gone-" if fault_of(customer) is Fault.REJECTED else "") + account.address
        files = {file.name: file.content} if file else {}
        mail = account.compose(self._mailbox.address, text, from_=sender, files=files)
        self._count += 1
        for _ in range(1 if self._count % round(1 / REPEATS) else 2):
            account.submit(mail)

    def texts(self, customer: int) -> list[str]:
        return [text_of(mail) for mail in self._account(customer).mails()]


Side = MessengerSide | MailSide
