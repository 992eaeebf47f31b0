"""Sends an e-mail from a mailbox with a reply key, and chooses the mailbox for a chat mail."""

import json
import logging
from collections.abc import Awaitable, Callable, Sequence
from email.message import EmailMessage

from zmqchat.config import MailboxConfig
from zmqchat.errors import StoreUnavailable
from zmqchat.features.email.answers import reply_keys, sent_copies, sent_mails, threads
from zmqchat.features.email.answers.own_addresses import can_send_to, is_own_address, to_stored
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.features.email.reading.mail import ATTEMPT_HEADER
from zmqchat.outbound.channels.channel import Handover
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.gateway import MailResult
from zmqchat.outbound.mail.origin import MailOrigin
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.customer_profile import clean_email, smtp_address
from zmqchat.protocol.delivery import EMAIL_CHANNEL, FailureReason
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.cases import topics
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.web.rest.services import Services

log = logging.getLogger(__name__)


class MailboxOrigin(MailOrigin):
    """A mailbox, for one chat mail, or for the reply in ``handover``."""

    reads_replies = True

    def __init__(
        self,
        services: Services,
        mailbox: MailboxConfig,
        handover: Handover | None = None,
        earlier: Sequence[SentMail] = (),
        alias: str = "",
    ) -> None:
        super().__init__(services.outbound.mailer.gateway.for_mailbox(mailbox.id))
        self._services = services
        self._store = services.store
        self._mailbox = mailbox
        self._handover = handover
        self._earlier = earlier  # the mails before a chat mail, oldest first
        self._route = handover.answers[0].route if handover else ReplyRoute()
        self._marked = SentMail("", "", mailbox.id, "")
        self._is_key_new = False
        self.sent_copy = b""  # the text for the Sent folder, if it differs from the e-mail's
        self._alias = alias
        route = self._route
        self.copies = tuple(one for one in route.copies if not self.refuses(one))
        blind = dict.fromkeys(route.letter.blind_copies if route.letter else ())
        named = (route.to, *route.copies)
        self.blind_copies = tuple(one for one in blind if not (one in named or self.refuses(one)))

    @property
    def sender(self) -> str:
        """The address in From. The envelope always has the mailbox's, which gets the bounces."""
        return smtp_address(clean_email(self._alias)) if self._alias else self.gateway.server.sender

    def refuses(self, to: str, /) -> bool:
        return is_own_address(self._services, to)

    def mark(self, mail: EmailMessage, event: str, to: str, answers: Sequence[Message]) -> None:
        customer, sender = answers[0].conversation, self.sender
        domain = sender.rpartition("@")[2]
        key = reply_keys.make_key(self._store.name_hash, self._identify(event, to, answers))
        del mail["Message-ID"]
        mail.set_raw("Message-ID", f"<{reply_keys.to_message_id(key)}@{domain}>")
        if self._handover and self._route.letter:
            mail[ATTEMPT_HEADER] = str(max(one.attempt for one in self._handover.answers))
        # Mails that answer none share an invented parent, and so form one thread.
        parent = reply_keys.make_key(self._store.name_hash, f"{customer}\n{self._route.subject}")
        thread = threads.list_references(self._route) or [f"thread.{parent}@{domain}"]
        if earlier := [one for one in self._earlier if one.to == to_stored(to) and one.key != key]:
            last = earlier[-1]
            thread.append(f"{reply_keys.to_message_id(last.key)}@{last.sender.rpartition('@')[2]}")
            mail.set_raw("In-Reply-To", f"<{thread[-1]}>")
        threads.set_references(mail, thread, reply_keys.to_reference(key, sender))
        takes_plus = self._mailbox.plus_addressing and not self._alias  # an alias was not tested
        if takes_plus and (address := reply_keys.to_address(key, sender)):
            encoded_name = dict(mail.raw_items())["From"].removesuffix(f"<{sender}>")
            mail.set_raw("Reply-To", f"{encoded_name}<{address}>")
        self._marked = SentMail(
            key=key,
            customer=customer,
            mailbox=self._mailbox.id,
            to=to_stored(to),
            copies=self.copies,
            blind_copies=self.blind_copies,
            sender=to_stored(sender),
            attempts={answer.seq: 0 for answer in answers},
            is_reply=self._handover is not None,
            is_automatic=self._handover is not None and self._handover.answers[0].is_automatic,
        )

    def _identify(self, event: str, to: str, answers: Sequence[Message]) -> str:
        """Return the input of the reply key.

        A letter's has no row ids, which differ after lost commits. It includes the content, since
        mail programs would hide a corrected letter that has the same Message-ID.
        """
        letter = self._route.letter
        if letter is None:
            return f"{event} {to} {[(one.id, one.version) for one in answers]}"
        texts = [(one.client_id, one.msg) for one in answers]
        files = [(one.file.name, one.file.bytes) for one in answers if one.file]
        subject = threads.to_subject(self._route)
        return json.dumps([letter.id, to, self.copies, subject, texts, files])

    async def send(
        self,
        build: Callable[[], Awaitable[OutgoingMail]],
        priority: Priority,
        at_ms: int,
        file_bytes: int,
    ) -> MailResult:
        result = await self.gateway.send(
            build,
            priority,
            at_ms,
            before_data=self._check,
            before_commit=self._record,
            file_bytes=file_bytes,
        )
        sent = self._marked
        refused = {to_stored(address): why for address, why in result.refused_copies.items()}
        invalid = (one for one in sent.all_copies if not can_send_to(one))
        refused |= dict.fromkeys(invalid, FailureReason.NO_SUCH_ADDRESS)
        try:
            # A chat mail keeps its key: it is not claimed, so another node may have sent it too.
            # So does a letter whose earlier attempt may have arrived.
            may_have_left = result.reply.ok or result.is_unconfirmed
            if sent.is_reply and self._is_key_new and not may_have_left:
                await self._store.write(sent_mails.remove, sent.key)
            elif refused:
                noted = await self._store.write(sent_mails.fail_copies, sent, refused)
                self._services.outbound.mailer.on_recorded(sent.customer, noted)
        except StoreUnavailable as error:  # the caller must still store the result
            log.warning("cannot record the recipients of an e-mail to %s: %s", sent.customer, error)
        return result

    async def _check(self) -> None:
        """Keep a withdrawn reply from the server. The claim would prevent a retry, so it waits."""
        if self._handover is not None:
            await self._handover.begin(is_repeatable=True)

    async def _record(self, mail: OutgoingMail) -> None:
        sent = self._marked
        if self._handover is not None:
            self.attempts = {one.message.seq: one.attempt for one in self._handover.answers}
        else:
            find, seqs = delivery_states.find_next_attempts, list(sent.attempts)
            self.attempts = await self._store.read(find, sent.customer, EMAIL_CHANNEL, seqs)
        sent = sent._replace(attempts=self.attempts)
        self._is_key_new |= await self._store.write(sent_mails.add, sent)
        if (letter := self._route.letter) and letter.subject:
            await self._store.write(routes.keep_subject, sent.customer, self._route, letter.subject)
        if self._handover is not None:
            first, copy = self._handover.answers[0], mail._replace(text=self.sent_copy or mail.text)
            step = await sent_copies.prepare(self._store, self._mailbox, first, sent.key, copy)
            await self._handover.begin(step)


def find_for_chat_mail(services: Services, database: Database, customer: str) -> MailOrigin | None:
    config, gateway = services.config, services.outbound.mailer.gateway
    usable = [one for one in config.mailboxes if gateway.for_mailbox(one.id).server.is_complete]
    if not usable:
        return None
    visit = customer_profile.find(database, customer).visit
    row = topics.find_conversation(database, customer)
    site, team = get_customer_site(customer) or visit.site, row.team if row else None
    mailbox = choose_mailbox(usable, site, team, to_stored(gateway.server.sender))
    if mailbox is None:
        return None
    earlier = sent_mails.list_for(database, customer, 2)  # a retry finds itself too
    return MailboxOrigin(services, mailbox, earlier=[one for one in earlier if not one.is_reply])


def choose_mailbox(
    mailboxes: Sequence[MailboxConfig], site: str, team: str | None, sender: str
) -> MailboxConfig | None:
    """Return the best mailbox that is not another site's or team's, or else that of ``sender``."""
    fitting = [
        one
        for one in mailboxes
        if one.site in (None, site) and (team is None or one.team in (None, team))
    ]
    # Replies to the mail server's sender arrive in its mailbox anyway.
    fallback = next((one for one in mailboxes if to_stored(one.address) == sender), None)
    return max(fitting, key=lambda one: (one.site == site, one.team == team), default=fallback)
