"""Sends unread answers by e-mail to customers who have closed the page.

Each answer waits as an event. When the first unread one is due, all answers since go into one mail.
"""

from __future__ import annotations

import contextlib
import logging
import re
from collections.abc import Callable, Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

import aiosmtplib

from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config, Look, Mail, parse_address
from zmqchat.outbound.email_templates import MailLinks, build_email
from zmqchat.outbound.sender import NOT_YET
from zmqchat.protocol import webhooks
from zmqchat.protocol.client_events import Message, Role
from zmqchat.protocol.customer_profile import ascii_domain, clean_email, smtp_address
from zmqchat.protocol.names import site_of
from zmqchat.protocol.tokens import Purpose, Tokens, UserToken
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store import conversations, customer_profile
from zmqchat.store.database import Store
from zmqchat.store.event_queue import MAX_AGE_MS, QueuedEvent
from zmqchat.store.events import Receiver

log = logging.getLogger(__name__)

OPEN_LINK_LIFETIME_S = 7 * 24 * 3600
STOP_LINK_LIFETIME_S = 365 * 24 * 3600
# How long a server may take for a reply, by RFC 5321, section 4.5.3.2. After a shorter timeout a
# mail would be sent again although it has arrived.
REPLY_TIMEOUT_S = 300.0
DATA_TIMEOUT_S = 600.0  # for the text, which the server may scan
QUIT_TIMEOUT_S = 5.0

# RFC 3463 status codes that reject only one recipient, or only one message. All others,
# such as 5.1.8 and 5.7.1 for a recipient, are about the sender or this node, and are retried.
_RECIPIENT_ERROR = re.compile(r"5\.(1\.([1-46]|10)|2\.\d+)\b")
_MESSAGE_ERROR = re.compile(
    rf"{_RECIPIENT_ERROR.pattern}|5\.(3\.4|6\.\d+|7\.[01])\b|(?!5\.\d+\.\d)"
)


def receiver_of(config: Config) -> Receiver:
    return Receiver("mail", frozenset({EventKind.ANSWER}), int(config.mail.after_s * 1000))


class Outgoing(NamedTuple):
    """An e-mail that is ready to send."""

    to: str
    text: bytes


class Mailer:
    """Sends mails to customers through the server in the configuration."""

    label = "mail"

    def __init__(
        self,
        config: Config,
        password: str | None,
        store: Store,
        cluster: Cluster,
        tokens: Tokens,
        now_ms: Callable[[], int],
    ) -> None:
        self._settings = config.mail
        self._appearances = {site.name: site.look for site in config.auth.sites}
        self._sender = smtp_address(clean_email(config.mail.sender)) if config.mail.sender else ""
        self._password = password
        self._store = store
        self._tokens = tokens
        self._url = config.mail.url or cluster.peers.own.url
        self._cluster = cluster
        self._now_ms = now_ms
        self.problem = ""  # why the last attempt has failed

    async def send(self, events: Sequence[QueuedEvent]) -> int:
        """Send one mail for all of these answers, if it is needed; see `sender.Send`."""
        payloads = [event.event for event in events if event.event is not None]
        answers = await self._unread(payloads)
        if not answers:
            return len(events)
        first = [event.event and event.event.message for event in events].index(answers[0])
        if first:  # an old answer that was read does not make newer ones due
            return first
        now_ms = self._now_ms()
        customer = payloads[0].conversation
        is_online = customer in self._cluster.online.users or self._cluster.problem() is not None
        if is_online:  # the customer may still read it there, for up to half a day
            return sum(now_ms - event.at_ms > MAX_AGE_MS // 2 for event in events) or NOT_YET
        if now_ms - events[0].at_ms < self._settings.after_s * 1000:
            return NOT_YET
        mail = await self._build(payloads[0], answers)
        return len(events) if mail is None or await self._deliver(mail) else 0

    async def _unread(self, payloads: Sequence[webhooks.Event]) -> list[Message]:
        if not payloads:
            return []
        (state,) = await self._store.read(conversations.states, [payloads[0].conversation])
        answers = [event.message for event in payloads if event.message is not None]
        return [answer for answer in answers if answer.seq > state.customer_read_seq]

    async def _build(self, first: webhooks.Event, answers: Sequence[Message]) -> Outgoing | None:
        """Build the mail; return None without an address, or if the customer has unsubscribed."""
        customer = first.conversation
        profile = await self._store.read(customer_profile.find, customer)
        if not profile.any_email:
            return None
        try:
            to = smtp_address(clean_email(profile.any_email))
        except ValueError:  # stored by a version with weaker checks
            log.warning("cannot send mail to %s: the e-mail address is not valid", customer)
            return None
        current_key = customer_profile.address_key(self._store.name_hash, to)
        legacy_key = customer_profile.address_key(
            self._store.name_hash, profile.any_email
        )  # as stored by release 0.2
        for key in {current_key, legacy_key}:
            if await self._store.read(customer_profile.has_stopped_mail, key):
                return None
        open_token = self._token(
            Purpose.MAIL, customer, OPEN_LINK_LIFETIME_S, name=first.display_name
        )
        stop_token = self._token(Purpose.MAIL_STOP, customer, STOP_LINK_LIFETIME_S, jti=current_key)
        appearance = self._appearances.get(site_of(customer), Look())
        mail = build_email(
            answers,
            sender=self._sender,
            to=to,
            language="zh" if profile.visit.language.lower().startswith("zh") else "en",
            name=appearance.name or self._settings.name,
            colour=appearance.colour or self._settings.colour,
            links=MailLinks(
                f"{self._url}/mail#open={open_token}",
                f"{self._url}/mail#stop={stop_token}",
                f"{self._url}/api/mail/stop?token={stop_token}",
            ),
            message_id=first.id,
        )
        return Outgoing(to, mail.as_bytes())

    def _token(
        self, purpose: Purpose, user: str, lifetime_s: int, name: str = "", jti: str = ""
    ) -> str:
        now_s = self._now_ms() // 1000
        token = UserToken(user, Role.CUSTOMER, name, now_s, now_s + lifetime_s, jti=jti)
        return self._tokens.make(purpose, token)

    async def _deliver(self, mail: Outgoing) -> bool:
        """Hand a mail to the server; return whether it accepted it, or never will."""
        try:
            await self._submit(mail)
        except aiosmtplib.SMTPRecipientsRefused as refused:
            (problem,) = refused.recipients
            return self._on_rejection(mail, problem, _RECIPIENT_ERROR)
        except aiosmtplib.SMTPDataError as problem:
            return self._on_rejection(mail, problem, _MESSAGE_ERROR)
        except (aiosmtplib.SMTPException, OSError) as error:
            self._failed(str(error))
            return False
        self._succeeded()
        return True

    async def _submit(self, mail: Outgoing) -> None:
        settings = self._settings
        address = parse_address(settings.server or "")
        assert address is not None  # nosec B101 # noqa: S101 - the configuration was checked
        server = aiosmtplib.SMTP(
            hostname=address.host,
            port=address.port,
            local_hostname=ehlo_name(settings),
            username=settings.user,
            password=self._password,
            use_tls=settings.security == "tls",
            start_tls=settings.security == "starttls",
            timeout=REPLY_TIMEOUT_S,
        )
        try:
            await server.connect()
            await server.sendmail(self._sender, [mail.to], mail.text, timeout=DATA_TIMEOUT_S)
            with contextlib.suppress(aiosmtplib.SMTPException):  # the mail is accepted
                await server.quit(timeout=QUIT_TIMEOUT_S)
        finally:
            server.close()

    def _on_rejection(
        self, mail: Outgoing, problem: aiosmtplib.SMTPResponseException, final: re.Pattern[str]
    ) -> bool:
        """Return whether a refusal is final, and about this mail or its recipient alone."""
        reply = f"{problem.code} {problem.message}".replace(mail.to, "the customer")
        if problem.code >= 500 and final.match(problem.message):
            log.warning("%s rejected a mail, will not retry: %s", self._settings.server, reply)
            return True
        self._failed(reply)
        return False

    def _failed(self, reason: str) -> None:
        if not self.problem:
            log.warning("%s accepts no mail, will retry: %s", self._settings.server, reason)
        self.problem = reason or "no answer"

    def _succeeded(self) -> None:
        if self.problem:
            log.info("%s accepts mail again", self._settings.server)
        self.problem = ""

    def close(self) -> None:
        """Do nothing: each mail has its own connection."""


def ehlo_name(settings: Mail) -> str:
    """Return a public host name for EHLO, which many servers check, unlike the machine's own."""
    try:
        return ascii_domain(urlsplit(settings.url or "").hostname or "")
    except ValueError:
        return (settings.sender or "").rpartition("@")[2]
