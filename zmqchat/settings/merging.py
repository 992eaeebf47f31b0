"""Merges nodes.yaml, stored settings and defaults, in that order of precedence.

Invalid stored values are reported and ignored, so they cannot stop a node.
"""

import dataclasses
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
    read_site_secrets,
)
from zmqchat.config.cards import (
    GROUP_CHAT_SECTION,
    CardId,
    Values,
    with_values,
)
from zmqchat.config.secrets import (
    check_secret_files,
    read_previous_secret,
    read_secret_file,
)
from zmqchat.config.sections.group_chats import GroupChatSecret, GroupChatSecretError
from zmqchat.config.values import format_value
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.mail_accounts import MAIL_ACCOUNT_SECTION, MailAccount
from zmqchat.settings.parsing import (
    SettingProblem,
    check_value,
    is_valid_id,
    make_problem,
)
from zmqchat.settings.sections import (
    Card,
    SecretState,
    all_sections,
    feature_sections,
    get_card_values,
    new_card,
    without_defaults,
)
from zmqchat.settings.stored_values import from_stored
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow, StoredSettings

MAIL, AUTH, ROUTING = CardId("mail"), CardId("auth"), CardId("routing")
SSO = CardId("sso")
_WEEKDAYS = [f"hours.{day}" for day in ("mon", "tue", "wed", "thu", "fri")]


@dataclasses.dataclass(frozen=True, repr=False)
class SettingsSources:
    """The inputs to the merge that stay constant while the process runs."""

    file_config: Config
    file_secrets: dict[CardId, bytes]
    cipher: SecretCipher


def read_file_secrets(file_config: Config) -> dict[CardId, bytes]:
    """Read the secret files listed in nodes.yaml. Raises `ConfigError` on failure."""
    check_secret_files(file_config)
    secrets = {
        CardId("site", name): secret for name, secret in read_site_secrets(file_config).items()
    }
    for section in all_sections().values():
        if section.key.partition(".")[0] == AUTH.section:  # read above, if identities are on
            continue
        for card_id, config in section.read_file(file_config).items():
            # Use a secret only for the server in nodes.yaml, never for one entered in the browser.
            if section.server_key and not getattr(config, section.server_key):
                continue
            secret = read_secret_file(config)
            if secret is not None and (secret or card_id != SSO):  # a public client has none
                secrets[card_id] = secret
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


def decode_values(row: CardRow) -> Values | None:
    """Return a row's unvalidated values, or None if the row is corrupt."""
    try:
        return from_stored(msgspec.json.decode(row.value, type=Values))
    except msgspec.DecodeError, RecursionError:
        return None


def is_leftover(card: Card) -> bool:
    """Whether a card only has additions to an item that nodes.yaml no longer defines.

    A card whose required value is damaged is not a leftover.
    """
    raw = None if card.exists else decode_values(card.row)
    return raw is not None and card.section.required_key not in raw


class MergedSettings:
    """A snapshot of the cards, with the configuration and secrets that result from them.

    ``config`` omits each webhook, group chat or mail server that is incomplete or breaks a rule,
    and each such or inactive item of a feature's list; `cards_in` has them all.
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
            item_id: self._mail_account(card)
            for item_id, card in self.cards_in(MAIL_ACCOUNT_SECTION).items()
        }
        self.default_mail_account = self._find_default_mail_account()
        self.config: Config = with_values(
            sources.file_config,
            dict(self._declared_config())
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
            },
        )

    @property
    def connected(self) -> dict[str, dict[str, str]]:
        """The ``staff_facts`` of each usable card that has them, by section."""
        return {
            card.id.section: facts
            for card in self.cards.values()
            if card.id not in self.violations
            and (facts := card.section.staff_facts(card)) is not None
        }

    def cards_in(self, section: str) -> dict[str, Card]:
        """Return the items of a list by id, including those that are inactive or break a rule."""
        return {card.id.item_id: card for card in self._cards_in_section(section) if card.exists}

    def _declared_config(self) -> Iterator[tuple[str, object]]:
        for section in all_sections().values():
            if section.is_in_schema and not section.list_key:
                yield section.key, self.cards[CardId(section.name)].config
        for section in feature_sections():
            if section.is_in_schema and section.list_key:
                cards = filter(section.is_active, self.cards_in(section.name).values())
                yield section.key, [one.config for one in cards if one.id not in self.violations]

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
        for card in (one for one in self.cards.values() if one.exists):
            own = card.section.check(card, self.cards)
            for violation in (*own, *self._placement_violations(card)):
                yield card.id, make_problem(card.id, *violation)
        default_team = self.cards[ROUTING].config.default_team
        if default_team is not None and CardId("team", default_team) not in self.cards:
            yield (
                ROUTING,
                make_problem(ROUTING, "default_team", "invalid", f"no team {default_team!r}"),
            )

    def _placement_violations(self, card: Card) -> Iterator[tuple[str, str, str]]:
        """A channel without its team or site is not read, so no other agents get its messages."""
        for key in ("site", "team") if card.section.channel else ():
            valid_id = getattr(card.config, key)
            item_id = valid_id or (decode_values(card.row) or {}).get(key)
            if item_id is not None and CardId(key, str(valid_id)) not in self.cards:
                yield key, "invalid", f"no {key} {format_value(item_id)}"

    def _mail_account(self, card: Card) -> MailAccount:
        problem = self.violations[card.id].message if card.id in self.violations else ""
        internal = card.in_file or self.cards[MAIL].config.internal
        return MailAccount.from_card(card, internal=internal, problem=problem)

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


def config_by_card_id(config: Config) -> dict[CardId, msgspec.Struct]:
    """Return the sections and list items of nodes.yaml, keyed by card id."""
    sections = all_sections().values()
    return dict(pair for section in sections for pair in section.read_file(config).items())


def _cards_in_file(sources: SettingsSources) -> Iterator[Card]:
    for card_id, config in config_by_card_id(sources.file_config).items():
        section = all_sections()[card_id.section]
        locked = list(without_defaults(card_id.section, get_card_values(card_id.section, config)))
        if "hours.weekdays" in locked:  # per-day hours would override the weekday hours
            locked += [day for day in _WEEKDAYS if day not in locked]
        locked += [key for key in section.always_locked if key not in locked]
        secret = sources.file_secrets.get(card_id)
        yield Card(
            card_id,
            config,
            locked=locked,
            in_file=bool(locked or section.list_key),
            secret=secret,
            secret_state=SecretState.NONE if secret is None else SecretState.FILE,
        )
