"""The cards of the mailboxes, and their outside services."""

from collections.abc import Iterator

from zmqchat.config import Config, MailboxConfig
from zmqchat.config.cards import CardId, Values
from zmqchat.config.sections.mailboxes import MAILBOX_ID, MAX_MAILBOXES
from zmqchat.features.email.intake import sender_rules
from zmqchat.features.email.mailboxes import tokens
from zmqchat.settings.editing import INTERNAL_ADDRESS_MESSAGE, is_internal
from zmqchat.settings.mail_accounts import MailAccount
from zmqchat.settings.merging import MergedSettings
from zmqchat.settings.parsing import parse_mail_server
from zmqchat.settings.sections import (
    Card,
    Cards,
    ChannelRules,
    SecretOrigin,
    SettingsSection,
    Violation,
)
from zmqchat.settings.services import Queue, Service, mail_queues
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceId, ServiceKind

_SERVER_KEYS = ("imap_server", "smtp_server")


def _check(card: Card, cards: Cards) -> Iterator[Violation]:
    yield from card.config.violations()
    mailboxes = [one for one in cards.values() if one.id.section == card.id.section and one.exists]
    taken = {one.config.address for one in mailboxes}
    taken.update(*(one.config.aliases for one in mailboxes if one is not card))
    for alias in sorted(taken.intersection(card.config.aliases)):
        yield "aliases", "duplicate", f"{alias} is already the address or an alias of a mailbox"
    if next(one for one in mailboxes if one.config.address == card.config.address) is not card:
        yield "address", "duplicate", "another mailbox has this address"


def _check_change(_: Card, changes: Values, config: Config) -> Iterator[Violation]:
    for path in _SERVER_KEYS:
        server = changes.get(path)
        if server and not config.mail.internal and is_internal(f"//{server}"):
            yield path, "internal_address", INTERNAL_ADDRESS_MESSAGE


def _secret_parts(card: Card) -> Iterator[bytes]:
    yield (MailAccount.from_card(card).secret or "").encode(errors="surrogateescape")


def _delete_stored(database: Database, mailbox_id: str) -> None:
    tokens.revoke(database, mailbox_id)
    sender_rules.delete_all(database, mailbox_id)


def _list_stored(database: Database) -> set[str]:
    return {*tokens.list_mailbox_ids(database), *sender_rules.list_mailboxes(database)}


SECTIONS = [
    SettingsSection(
        "mailbox",
        MailboxConfig(id="", address=""),
        list_key="mailboxes",
        id_format=MAILBOX_ID,
        required_key="address",
        channel=ChannelRules(
            max_cards=MAX_MAILBOXES,
            describe=lambda mailbox: f"mailbox {mailbox.address}",
            title=lambda mailbox: mailbox.address,
        ),
        is_active=lambda card: MailAccount.from_card(card).is_active,
        parsers={"imap_server": lambda text: parse_mail_server(text, "imap", 993)},
        check=_check,
        check_change=_check_change,
        # Otherwise an admin could send the file's password to another server.
        always_locked=_SERVER_KEYS,
        secret=SecretOrigin.ENTERED,
        bound_to="secret_recipients",
        secret_id=lambda card: MailAccount.from_card(card).secret_id,
        secret_parts=_secret_parts,
        on_removal=_delete_stored,
        list_stored=_list_stored,
    )
]


def list_services(merged: MergedSettings) -> Iterator[Service]:
    for account in merged.mail_accounts.values():
        yield from _mailbox_services(merged, account)


def _mailbox_services(merged: MergedSettings, account: MailAccount) -> list[Service]:
    """Return a mailbox's receiving and its sending, which fail separately."""
    mailbox = account.config
    login = (mailbox.login, mailbox.tenant, account.secret_id)
    receiving = Service(
        ServiceId(ServiceKind.MAILBOX, mailbox.id),
        f"mailbox {mailbox.id} (receiving)",
        settings=(mailbox.imap_server, mailbox.imap_security, mailbox.folder, *login),
        is_paused=not mailbox.enabled,
        card=merged.cards[CardId("mailbox", mailbox.id)],
        problem=account.problem,
        is_polled=account.is_active and mailbox.imap_server is not None,
    )
    other_queues = mail_queues(merged) if account is merged.default_mail_account else ()
    has_server = mailbox.smtp_server or merged.config.mail.server
    sending = receiving._replace(
        id=ServiceId(ServiceKind.MAIL, mailbox.id),
        name=f"mailbox {mailbox.id} (sending)",
        queues=(Queue(mailbox.channel), *other_queues),
        settings=(mailbox.address, *_smtp_settings(merged, account)),
        problem=account.problem or ("" if has_server else "there is no SMTP server for answers"),
        is_polled=False,
    )
    return [receiving, sending]


def _smtp_settings(merged: MergedSettings, account: MailAccount) -> tuple[object, ...]:
    owner = account if account.config.smtp_server else merged.default_mail_account
    mail = owner.as_mail_server(merged.config.mail) if owner else merged.config.mail
    return mail.server, mail.security, mail.user, owner.secret_id if owner else merged.mail_password
