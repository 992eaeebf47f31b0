"""What a mail's headers and the settings decide: its mailbox, and who wrote it."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from zmqchat.config.first_message import FirstMessage
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.features.email.answers.own_addresses import OwnAddresses, can_send_to
from zmqchat.features.email.intake import rules
from zmqchat.features.email.intake.sender_rules import SenderAction
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailKind
from zmqchat.features.email.reading.relays import is_no_reply, is_role, is_website
from zmqchat.store.channels.address_tags import list_untagged


class Arrival(NamedTuple):
    """A parsed mail, with the settings under which it arrived."""

    mail: Mail
    own: OwnAddresses
    source: MailboxConfig  # which has received this copy
    mailbox: MailboxConfig  # to which it belongs
    channels: Mapping[str, MailboxConfig]  # all mailboxes that it went to
    rule: SenderAction | None = None
    position: str | None = None  # the source's read position after it
    is_taken: bool = False  # an agent has taken it from the set-aside list
    is_in_sent: bool = False  # it was read from the Sent folder
    received_ms: int | None = None  # by the mail server, if known

    @property
    def is_per_thread(self) -> bool:
        return self.mailbox.conversation_per == "thread"

    @property
    def is_from_website(self) -> bool:
        """Whether the sender is known to write for other people."""
        sender = self.mail.sender
        is_ours = sender and (sender.address in self.own or self.own.has_domain(sender.address))
        return bool(is_ours) or self.mail.is_form or self.rule is SenderAction.FORM

    @property
    def writer(self) -> MailAddress | None:
        """The customer, if the mail starts a thread; None if no address can be answered."""
        sender, named = self.mail.sender, self.reply_address
        if named and (self.is_per_thread or self.is_from_website or sender is None):
            return named
        if sender is None or sender.address in self.own:
            return None
        is_unread = is_no_reply(sender.address) or self.rule is SenderAction.FORM
        if self.is_per_thread and self.own.has_domain(sender.address):
            is_form = self.mail.has_form_fields and is_role(sender.address)
            is_unread = is_unread or is_form or is_website(sender.address)
        is_list = sender.address in self.mail.list_addresses
        return None if is_unread or is_list else sender

    @property
    def reply_address(self) -> MailAddress | None:
        """The person in ``Reply-To``, unless that is the sender. An absence note names a deputy."""
        mail, own = self.mail, self.own
        is_note = mail.kind is MailKind.AUTO_REPLY and self.rule is not SenderAction.FORM
        if mail.report is not None or is_note:
            return None
        named = [one for one in mail.reply_to if not (self.is_from_website and one.address in own)]
        if len(named) != 1 or not can_send_to(named[0].address):
            return None
        address = named[0].address
        is_colleague = self.is_from_website and not is_role(address)  # who has filled in a form
        is_ours = address in own or (own.has_domain(address) and not is_colleague)
        is_sender = mail.sender is not None and mail.sender.address == address
        is_person = not (is_ours or is_no_reply(address) or address in mail.list_addresses)
        return named[0] if is_person and not is_sender else None

    def has_other_tag(self, contact: str) -> bool:
        """Whether the mail and a contact share a sender's address, but not its ``+tag``.

        A marketplace has one tag per buyer, so they may be different people.
        """
        sender, writer = self.mail.sender, self.writer
        if not (sender and writer) or writer.address == contact:
            return False
        is_shared = sender.address in (contact, *list_untagged(contact))
        return is_shared and sender.address in list_untagged(writer.address)

    def move_to(self, channel: str) -> Arrival:
        """Give a reply to the mailbox of its conversation, if it went there too."""
        return self._replace(mailbox=self.channels.get(channel, self.mailbox))

    def check(self, writer: MailAddress | None) -> bool | None:
        source, writer = self.source, writer or self.mail.sender
        return rules.check_sender(self.mail, writer, source.trusted_server, source.imap_server)

    def to_first_message(self) -> FirstMessage:
        """A reported failure counts even from an untrusted server: forging it gains nothing."""
        mail = self.mail
        is_reported = mail.sender_check is not None and mail.sender_check.dmarc == "fail"
        has_failed = is_reported or self.check(mail.sender) is False
        sender = mail.sender.address if mail.sender and not has_failed else ""
        return FirstMessage(mail.text, mail.subject, sender)


def make_arrival(
    mail: Mail, own: OwnAddresses, source: MailboxConfig, mailboxes: Sequence[MailboxConfig]
) -> Arrival:
    """Choose the first mailbox that a mail names, whichever copy arrives first.

    A mail that does not name its source was redirected there on purpose, or is a blind copy.
    """
    known = [(one, OwnAddresses((one.address, *one.aliases))) for one in (source, *mailboxes)]
    named = [one for to in rules.list_recipients(mail) for one, names in known if to in names]
    mailbox = named[0] if source in named else source
    return Arrival(mail, own, source, mailbox, {one.channel: one for one in (*named, source)})
