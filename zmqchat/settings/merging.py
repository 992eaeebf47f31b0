"""Merges nodes.yaml, stored settings and defaults, in that order of precedence.

Invalid stored values are reported and ignored, so they cannot stop a node.
"""

from __future__ import annotations

import dataclasses
import enum
from collections.abc import Iterator
from typing import Any

import msgspec
from msgspec.structs import replace

from zmqchat.config import (
    Config,
    Mail,
    Webhook,
    parse_address,
    read_cluster_secret,
    read_group_chat_secrets,
    read_mail_password,
    read_site_secrets,
    read_webhook_secrets,
)
from zmqchat.config.cards import (
    CHANNEL_SECTIONS,
    DEFAULTS,
    GROUP_CHAT_SECTION,
    SINGLETON_SECTIONS,
    CardId,
    Values,
    config_by_card_id,
    editable_keys,
    get_card_values,
    webhook_id,
    with_values,
    without_defaults,
)
from zmqchat.config.days_off import expand_days_off
from zmqchat.config.formats import DAYS_OFF, SHIFTS
from zmqchat.config.key_specs import KeySpec
from zmqchat.config.secrets import (
    read_mailbox_passwords,
    read_messenger_secrets,
    read_previous_secret,
    read_sso_secret,
)
from zmqchat.config.sections.group_chats import GroupChatSecret, GroupChatSecretError
from zmqchat.config.values import format_value
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.mail_accounts import MailAccount
from zmqchat.settings.parsing import (
    SettingProblem,
    check_value,
    is_valid_id,
    make_problem,
    normalize_hours,
)
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow, StoredSettings

MAIL, AUTH, ROUTING = CardId("mail"), CardId("auth"), CardId("routing")
SSO = CardId("sso")
# Cards whose secret is sent to a server, and the key that holds the server's address.
SERVER_ADDRESS_KEYS = {MAIL: "server", SSO: "issuer"}
# A channel in nodes.yaml locks these even if it leaves them out. Otherwise an admin could send its
# secret to another server, or reach the internal network.
_ALWAYS_LOCKED = {"mailbox": ("imap_server", "smtp_server"), "messenger": ("options",)}
_WEEKDAYS = [f"hours.{day}" for day in ("mon", "tue", "wed", "thu", "fri")]


class SecretState(enum.StrEnum):
    """Whether a card has a secret, and where it comes from."""

    NONE = "none"
    STORED = "stored"
    FILE = "file"
    UNREADABLE = "unreadable"


@dataclasses.dataclass(frozen=True, repr=False)
class SettingsSources:
    """The inputs to the merge that stay constant while the process runs."""

    file_config: Config
    file_secrets: dict[CardId, bytes]
    cipher: SecretCipher


def read_file_secrets(file_config: Config) -> dict[CardId, bytes]:
    """Read the secret files listed in nodes.yaml. Raises `ConfigError` on failure."""
    secrets = {
        CardId("site", name): secret for name, secret in read_site_secrets(file_config).items()
    }
    for hook, secret in zip(file_config.webhooks, read_webhook_secrets(file_config), strict=True):
        secrets[CardId("webhook", webhook_id(hook.url))] = secret
    secrets |= {
        CardId(GROUP_CHAT_SECTION, item_id): secret
        for item_id, secret in read_group_chat_secrets(file_config).items()
    }
    # Use the password only for the server in nodes.yaml, never for one entered in the browser.
    if (
        password := read_mail_password(file_config)
    ) is not None and file_config.mail.server is not None:
        secrets[MAIL] = password.encode(errors="surrogateescape")
    for item_id, secret in read_mailbox_passwords(file_config).items():
        secrets[CardId("mailbox", item_id)] = secret
    for item_id, secret in read_messenger_secrets(file_config).items():
        secrets[CardId("messenger", item_id)] = secret
    if client_secret := read_sso_secret(file_config):
        secrets[SSO] = client_secret
    return secrets


def read_sources(transactions: Transactions, file_config: Config) -> SettingsSources:
    """Return the sources for a CLI command, without creating a cluster secret."""
    with transactions.database.connection_context():
        stored = key_values.get(transactions.database, key_values.CLUSTER_SECRET)
    secret = read_cluster_secret() or bytes.fromhex(stored or "")
    return SettingsSources(
        file_config, read_file_secrets(file_config), SecretCipher(secret, read_previous_secret())
    )


def read_settings(transactions: Transactions, file_config: Config) -> MergedSettings:
    """Return the effective settings for a CLI command.

    Raises `ConfigError` if a secret file or ``ZMQCHAT_SECRET`` is unusable.
    """
    sources = read_sources(transactions, file_config)
    with transactions.database.connection_context():
        return MergedSettings(sources, stored_settings.read(transactions.database))


@dataclasses.dataclass(repr=False)
class Card:
    """A card with its effective values."""

    id: CardId
    config: Any  # its section of the configuration, such as a `Site`
    row: CardRow = dataclasses.field(default_factory=CardRow)
    stored: Values = dataclasses.field(default_factory=dict)  # the valid values of the row
    locked: list[str] = dataclasses.field(default_factory=list)  # paths set in nodes.yaml
    in_file: bool = False  # whether nodes.yaml defines the card or any of its values
    secret: bytes | None = None
    secret_state: SecretState = SecretState.NONE

    @property
    def values(self) -> Values:
        keys = editable_keys(self.id.section)
        return {
            path: _as_in_forms(value, keys[path])
            for path, value in get_card_values(self.id.section, self.config).items()
        }

    @property
    def secret_purpose(self) -> str:
        """The encryption context, which binds a secret to its card and its server."""
        if self.id.section == "mailbox":
            return f"{self.id} {self.config.secret_recipients}"
        key = "kind" if self.id.section == "messenger" else SERVER_ADDRESS_KEYS.get(self.id)
        return f"{self.id} {getattr(self.config, key)}" if key else str(self.id)


def _as_in_forms(value: Any, key: KeySpec) -> Any:
    """Spell a value from nodes.yaml as `parsing` would store it."""
    if key.value_format is SHIFTS and value:
        return normalize_hours(value)
    return expand_days_off(value) if (key.item_spec or key).value_format is DAYS_OFF else value


def new_card(card_id: CardId) -> Card:
    id_keys = {"site": "name"} | dict.fromkeys(
        ("team", GROUP_CHAT_SECTION, *CHANNEL_SECTIONS), "id"
    )
    key = id_keys.get(card_id.section)
    return Card(
        card_id, with_values(DEFAULTS[card_id.section], {key: card_id.item_id} if key else {})
    )


def decode_values(row: CardRow) -> Values | None:
    """Return a row's unvalidated values, or None if the row is corrupt."""
    try:
        return msgspec.json.decode(row.value, type=Values)
    except (msgspec.DecodeError, RecursionError):
        return None


class MergedSettings:
    """A snapshot of the cards, with the configuration and secrets that result from them.

    ``config`` omits each webhook, group chat or mail server that is incomplete or breaks a rule,
    and each such or disabled channel; ``mail_accounts`` and ``messengers`` have all channels.
    ``problems`` describes each stored value that cannot be used, and never contains a secret.
    """

    def __init__(self, sources: SettingsSources, stored: StoredSettings) -> None:
        self.problems: list[str] = []
        self.cards = {card.id: card for card in _cards_in_file(sources)}
        if sources.file_config.auth.mode == "accounts":
            for card_id, row in stored.cards.items():
                if is_valid_id(card_id):  # an unknown card is from a newer release
                    card = self._add_row(card_id, row)
                    self._add_secret(card, stored.secrets.get(str(card_id)), sources.cipher)
        self.messengers = {
            card.id.item_id: card
            for card in self._cards_in_section("messenger")
            if card.config.kind  # otherwise it was removed from nodes.yaml
        }
        self.violations = dict(self._find_violations(sources.file_config))
        self.problems += [violation.message for violation in self.violations.values()]

        hooks = [
            card
            for card in self._cards_in_section("webhook")
            if card.config.url and card.id not in self.violations
        ]
        self.webhooks: dict[str, Webhook] = {card.id.item_id: card.config for card in hooks}
        self.webhook_secrets: dict[str, bytes] = {
            card.config.url: card.secret for card in hooks if card.secret
        }
        self.site_secrets = {
            card.id.item_id: card.secret
            for card in self._cards_in_section("site")
            if card.secret and self.cards[AUTH].config.identity != "off"
        }
        self.group_chat_secrets = dict(self._group_chat_secrets())
        mail = self.cards[MAIL]
        password = mail.secret if mail.config.user is not None else None
        self.mail_password = None if password is None else password.decode(errors="surrogateescape")
        self.mail_accounts = {
            card.id.item_id: self._mail_account(card) for card in self._mailbox_cards()
        }
        self.default_mail_account = self._find_default_mail_account()
        self.config: Config = with_values(
            sources.file_config,
            {section: self.cards[CardId(section)].config for section in SINGLETON_SECTIONS}
            | {
                "auth.sites": [card.config for card in self._cards_in_section("site")],
                "webhooks": [card.config for card in hooks if card.secret],
                "group_chats": [
                    self.cards[CardId(GROUP_CHAT_SECTION, item_id)].config
                    for item_id in self.group_chat_secrets
                ],
                "teams": [
                    replace(card.config, name=card.config.name or card.id.item_id)
                    for card in self._cards_in_section("team")
                ],
                "mail": self._usable_mail(mail.config),
                "mailboxes": [one.config for one in self.mail_accounts.values() if one.is_active],
                "messengers": [
                    card.config
                    for card in self.messengers.values()
                    if card.config.enabled and card.id not in self.violations
                ],
            },
        )

    def _cards_in_section(self, section: str) -> list[Card]:
        return [card for card in self.cards.values() if card.id.section == section]

    def _group_chat_secrets(self) -> Iterator[tuple[str, GroupChatSecret]]:
        for card in self._cards_in_section(GROUP_CHAT_SECTION):
            if card.secret is None:
                continue
            try:
                yield (
                    card.id.item_id,
                    GroupChatSecret.parse(card.secret, internal=card.config.internal),
                )
            except GroupChatSecretError as error:
                self.problems.append(f"{card.id.label}: {error}")

    def _add_row(self, card_id: CardId, row: CardRow) -> Card:
        stored = dict(self._valid_values(card_id, row))
        if card_id == ROUTING and ((raw := decode_values(row)) is None or "visibility" in raw):
            stored.setdefault("visibility", "teams")  # fail closed if the stored value is corrupt
        card = (
            self.cards.get(card_id) or self._pop_file_webhook(card_id, stored) or new_card(card_id)
        )
        card.id, card.row, card.stored = card_id, row, stored
        unlocked = {path: value for path, value in stored.items() if path not in card.locked}
        card.config = with_values(card.config, unlocked)
        self.cards[card_id] = card
        return card

    def _valid_values(self, card_id: CardId, row: CardRow) -> Iterator[tuple[str, Any]]:
        if (values := decode_values(row)) is None:
            self.problems.append(f"{card_id.label}: the stored values are damaged")
            return
        for path, value in values.items():
            if (error := check_value(card_id, path, value)) is None:
                yield path, value
            elif error.reason != "unknown":  # a newer release may have more keys
                self.problems.append(error.message)

    def _pop_file_webhook(self, card_id: CardId, stored: Values) -> Card | None:
        """Remove and return the webhook in nodes.yaml whose URL matches the stored webhook."""
        if card_id.section == "webhook":
            for card in self._cards_in_section("webhook"):
                if card.config.url == stored.get("url") and card.row.version == 0:
                    return self.cards.pop(card.id)
        return None

    def _add_secret(self, card: Card, encrypted: str | None, cipher: SecretCipher) -> None:
        if encrypted is None or card.secret_state == SecretState.FILE:
            return
        card.secret = cipher.decrypt(encrypted, card.secret_purpose)
        card.secret_state = SecretState.UNREADABLE if card.secret is None else SecretState.STORED
        if card.secret is None:
            self.problems.append(
                f"{card.id.label}: cannot decrypt the secret;"
                " check ZMQCHAT_SECRET, or set a new secret"
            )

    def _find_violations(self, file_config: Config) -> Iterator[tuple[CardId, SettingProblem]]:
        """Check combinations of stored values, as `config.rules` does for nodes.yaml."""
        urls = {hook.url for hook in file_config.webhooks}
        for card in self._cards_in_section("webhook"):
            if card.in_file or not card.config.url:
                continue
            if card.config.url in urls:
                yield card.id, duplicate_url_problem(card.id)
            elif card.config.url.startswith("http:"):
                yield card.id, make_problem(card.id, "url", "https_required", "expected https://")
            urls.add(card.config.url)
        mail = self.cards[MAIL].config
        server = parse_address(mail.server or "")
        if mail.security == "none" and server is not None and not server.is_loopback:
            yield (
                MAIL,
                make_problem(MAIL, "security", "encryption_required", "expected starttls or tls"),
            )
        auth = self.cards[AUTH].config
        has_secret = any(card.secret for card in self._cards_in_section("site"))
        if auth.mode == "accounts" and auth.identity == "required" and not has_secret:
            yield AUTH, make_problem(AUTH, "identity", "secret_required", "no site has a secret")
        for violation in self.cards[SSO].config.violations():
            yield SSO, make_problem(SSO, *violation)
        for card in self._mailbox_cards():
            for violation in self._mailbox_violations(card):
                yield card.id, make_problem(card.id, *violation)
        for card in self.messengers.values():
            for violation in self._placement_violations(card):
                yield card.id, make_problem(card.id, *violation)
        default_team = self.cards[ROUTING].config.default_team
        if default_team is not None and CardId("team", default_team) not in self.cards:
            yield (
                ROUTING,
                make_problem(ROUTING, "default_team", "invalid", f"no team {default_team!r}"),
            )

    def _mailbox_cards(self) -> list[Card]:
        """Omit the stored values of a mailbox that was removed from nodes.yaml."""
        return [card for card in self._cards_in_section("mailbox") if card.config.address]

    def _mailbox_violations(self, card: Card) -> Iterator[tuple[str, str, str]]:
        mailbox, mailboxes = card.config, self._mailbox_cards()
        yield from mailbox.violations()
        yield from self._placement_violations(card)
        if next(one for one in mailboxes if one.config.address == mailbox.address) is not card:
            yield "address", "duplicate", "another mailbox has this address"

    def _placement_violations(self, card: Card) -> Iterator[tuple[str, str, str]]:
        """A channel without its team or site is not read, so no other agents get its messages."""
        for key in ("site", "team"):
            valid_id = getattr(card.config, key)
            item_id = valid_id or (decode_values(card.row) or {}).get(key)
            if item_id is not None and CardId(key, str(valid_id)) not in self.cards:
                yield key, "invalid", f"no {key} {format_value(item_id)}"

    def _mail_account(self, card: Card) -> MailAccount:
        """With an unreadable secret, a mailbox stays active, so that its answers are queued."""
        mailbox, problem = card.config, ""
        lacks_secret = not card.secret and card.secret_state is not SecretState.UNREADABLE
        if card.id in self.violations:
            problem = self.violations[card.id].message
        elif lacks_secret and mailbox.uses_oauth:
            problem = "sign in to Microsoft in the mailbox's settings"
        elif lacks_secret and mailbox.imap_server:
            problem = "the mailbox has no password"
        internal = card.in_file or self.cards[MAIL].config.internal
        return MailAccount.create(
            mailbox, card.secret, internal=internal, needs_login=not lacks_secret, problem=problem
        )

    def _find_default_mail_account(self) -> MailAccount | None:
        """Return the mailbox whose SMTP server sends all mail, if ``mail.server`` is not set."""
        if self.cards[MAIL].config.server is not None:
            return None
        accounts = self.mail_accounts.values()
        return next((one for one in accounts if one.is_active and one.config.smtp_server), None)

    def _usable_mail(self, mail: Mail) -> Mail:
        if self.default_mail_account is not None:
            return self.default_mail_account.as_mail_server(mail)
        is_complete = mail.sender and (mail.user is None or self.mail_password is not None)
        return mail if is_complete and MAIL not in self.violations else replace(mail, server=None)


def duplicate_url_problem(card_id: CardId) -> SettingProblem:
    return make_problem(card_id, "url", "duplicate", "another webhook has this address")


def _cards_in_file(sources: SettingsSources) -> Iterator[Card]:
    for card_id, config in config_by_card_id(sources.file_config).items():
        locked = list(without_defaults(card_id.section, get_card_values(card_id.section, config)))
        if "hours.weekdays" in locked:  # per-day hours would override the weekday hours
            locked += [day for day in _WEEKDAYS if day not in locked]
        locked += [key for key in _ALWAYS_LOCKED.get(card_id.section, ()) if key not in locked]
        secret = sources.file_secrets.get(card_id)
        yield Card(
            card_id,
            config,
            locked=locked,
            in_file=bool(locked) or card_id.section not in SINGLETON_SECTIONS,
            secret=secret,
            secret_state=SecretState.NONE if secret is None else SecretState.FILE,
        )
