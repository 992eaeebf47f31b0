"""Validates and applies changes to the stored settings, and writes the audit log.

A value that is set in nodes.yaml is *locked*, and cannot be changed here. All functions are
blocking. Each runs in one serialized transaction, since validation rules can span several cards.
"""

import contextlib
import dataclasses
import ipaddress
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import msgspec

from zmqchat.config.cards import (
    GROUP_CHAT_SECTION,
    CardId,
    Values,
    with_values,
)
from zmqchat.config.field_rules import drop_quotes
from zmqchat.config.sections.group_chats import GroupChatSecret, GroupChatSecretError
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.errors import ErrorCode, Refused
from zmqchat.settings.merging import (
    ROUTING,
    MergedSettings,
    SettingsSources,
    decode_values,
    duplicate_url_problem,
    is_leftover,
)
from zmqchat.settings.parsing import InvalidSetting, SettingProblem, make_problem, parse_changes
from zmqchat.settings.sections import (
    Card,
    SecretState,
    all_sections,
    new_card,
    without_defaults,
)
from zmqchat.settings.sso_guard import sso_problems
from zmqchat.store.accounts import pictures, teams
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow

MAX_LIST_CARDS = 190
_LOGO_PATH = "look.logo"
INTERNAL_ADDRESS_MESSAGE = "addresses in the internal network must be allowed in nodes.yaml"
LOCKED_MESSAGE = "is set in nodes.yaml"


class Editor(NamedTuple):
    """The author of a change, and the sources that this process reads its settings from."""

    sources: SettingsSources
    account: str = ""  # empty for CLI commands
    address: str | None = None


class SettingConflict(Refused):
    """A value has changed since the admin loaded it; ``card`` is the current state."""

    def __init__(self, card: Card) -> None:
        super().__init__(ErrorCode.SETTING_CONFLICT)
        self.card = card


def change(
    transactions: Transactions,
    editor: Editor,
    card_id: CardId,
    raw_values: Mapping[str, Any],
    expected: Mapping[str, Any],
    *,
    is_strict: bool = False,
) -> Card:
    """Update a card's values, creating the card if necessary.

    ``expected`` holds the values that the admin last saw. Raises `Refused` if the change is invalid
    or conflicts with another admin's change.
    """
    values = parse_changes(card_id, raw_values, is_strict=is_strict)
    with edit_transaction(transactions, editor) as edit:
        card = edit.card(card_id)
        current, defaults = card.values, new_card(card_id).values
        if card_id.section == "team" and "fields" in values:  # stored rules route as before
            rules = (r if r in current["fields"] else drop_quotes(r) for r in values["fields"])
            values["fields"] = list(dict.fromkeys(rules))
        for path in values.keys() & expected.keys():
            expected_value = defaults[path] if expected[path] is None else expected[path]
            if current[path] not in (expected_value, values[path]):
                raise SettingConflict(card)
        if card_id.section == "team" and "name" in values:
            _check_team_name(card, values["name"], edit.merged.config.teams)
        edit.change(card, values)
    return edit.card(card_id)


def change_all(
    transactions: Transactions,
    editor: Editor,
    raw_values: Mapping[CardId, Mapping[str, Any]],
    also: Callable[[int], None] = lambda _: None,
) -> list[str]:
    """Change these cards atomically; return a note for each value that was skipped.

    ``also`` runs in the same transaction, and receives its time.
    """
    parsed = {
        card_id: parse_changes(card_id, values, is_import=True)
        for card_id, values in raw_values.items()
    }
    skipped = []
    with edit_transaction(transactions, editor) as edit:
        for card_id, values in parsed.items():
            card = edit.card(card_id)
            skipped += [problem.message for problem in _lock_problems(card, values)]
            logo = pictures.key_from_url(values.get(_LOGO_PATH))
            if logo is not None and pictures.find(transactions.database, logo) is None:
                skipped.append(f"{card_id}: {_LOGO_PATH}: the picture is not in this database")
                del values[_LOGO_PATH]
            edit.change(card, {path: values[path] for path in values if path not in card.locked})
        also(edit.now_ms)
    return skipped


def delete(transactions: Transactions, editor: Editor, card_id: CardId) -> None:
    """Delete a site, channel, webhook, group chat or team, or reset any other card.

    The card's secret is deleted too. Raises `Refused` if the card cannot be deleted.
    """
    if card_id.section == "site" and stored_settings.has_customers(
        transactions.reader, card_id.item_id
    ):
        raise InvalidSetting([make_problem(card_id, "name", "in_use", "the site has customers")])
    with edit_transaction(transactions, editor) as edit:
        card = edit.card(card_id)
        if card.in_file and card.section.list_key:
            raise InvalidSetting([make_problem(card_id, "name", "locked", LOCKED_MESSAGE)])
        _check_not_used_by_channel(card_id, edit.merged)
        if card.row.version:
            stored_settings.delete(transactions.database, card_id)
            edit.audit("setting_deleted", card, card.stored, {})
            card.section.on_removal(transactions.database, card_id.item_id)
        if card_id.section == "team":
            teams.delete_members(transactions.database, card_id.item_id)
            if card.exists:  # its conversations still show the name
                name = msgspec.json.encode({"name": card.config.name}).decode()
                row_id = CardId(stored_settings.DELETED_TEAM, card_id.item_id)
                stored_settings.save(transactions.database, row_id, CardRow(name, 1, edit.now_ms))
            if (routing := edit.card(ROUTING)).config.default_team == card_id.item_id:
                edit.change(routing, {"default_team": None})


def _check_not_used_by_channel(card_id: CardId, merged: MergedSettings) -> None:
    if card_id.section not in ("site", "team"):
        return
    for card in merged.cards.values():
        channel = card.section.channel
        if channel and card.exists and getattr(card.config, card_id.section) == card_id.item_id:
            text = f"the {channel.describe(card.config)} uses this {card_id.section}"
            raise InvalidSetting([make_problem(card_id, "name", f"has_{card.id.section}", text)])


def set_secret(
    transactions: Transactions,
    editor: Editor,
    card_id: CardId,
    secret: str,
    expected: SecretState | None = None,
    purpose: str | None = None,
) -> Card:
    """Replace a card's secret, or delete the secret if ``secret`` is empty.

    Raises `Refused` if the change is not allowed, or the secret's state is not ``expected``, or
    the card no longer has the `Card.secret_purpose` that the secret was obtained for.
    """
    with edit_transaction(transactions, editor) as edit:
        card = edit.card(card_id)
        if card.secret_state == SecretState.FILE:
            raise InvalidSetting([make_problem(card_id, "secret", "locked", LOCKED_MESSAGE)])
        if expected not in (None, card.secret_state) or purpose not in (None, card.secret_purpose):
            raise SettingConflict(card)
        if not card.exists:
            raise Refused(ErrorCode.NOT_FOUND, f"unknown {card_id.section}")
        if secret and (key := card.section.server_key) and not card.values[key]:
            raise InvalidSetting(
                [make_problem(card_id, key, "required", "must be set before the secret")]
            )
        if card_id.section == GROUP_CHAT_SECTION:
            _check_group_chat_secret(card_id, secret, edit.merged)
        edit.save(card, {})
        edit.set_secret(card, secret)
    return edit.card(card_id)


def _check_group_chat_secret(card_id: CardId, secret: str, merged: MergedSettings) -> None:
    try:
        url = GroupChatSecret.parse(secret.encode()).url
    except GroupChatSecretError as error:
        raise InvalidSetting([make_problem(card_id, "secret", error.reason, str(error))]) from None
    if is_internal(url):
        raise InvalidSetting(
            [make_problem(card_id, "secret", "internal_address", INTERNAL_ADDRESS_MESSAGE)]
        )
    if url in (
        other.url
        for item_id, other in merged.group_chat_secrets.items()
        if item_id != card_id.item_id
    ):
        text = "another group chat has this address"
        raise InvalidSetting([make_problem(card_id, "secret", "duplicate", text)])


@contextlib.contextmanager
def edit_transaction(transactions: Transactions, editor: Editor) -> Iterator[SettingsEdit]:
    """Run a transaction, and roll it back if its changes break a validation rule."""
    with transactions.serialized() as now_ms:
        edit = SettingsEdit(transactions, editor, now_ms)
        existing_violations = list(edit.merged.violations.values())
        old_sso = edit.merged.config.sso
        yield edit
        edit.reload()
        problems = [
            violation
            for violation in edit.merged.violations.values()
            if violation not in existing_violations
        ]
        problems += sso_problems(
            transactions.database, editor.account, old_sso, edit.merged.config.sso
        )
        if problems:
            raise InvalidSetting(problems)


def _check_team_name(card: Card, name: str, teams: Sequence[TeamConfig]) -> None:
    """Check only a new name, so that stored and imported teams can share one."""
    others = {team.name.casefold() for team in teams if team.id != card.id.item_id}
    is_new = not card.exists or name != card.values["name"]
    if is_new and name.casefold() in others:
        text = "another team has this name"
        raise InvalidSetting([make_problem(card.id, "name", "duplicate", text)])


class SettingsEdit:
    """Writes settings within one transaction. ``merged`` shows the writes only after `reload`."""

    def __init__(self, transactions: Transactions, editor: Editor, now_ms: int) -> None:
        self._transactions = transactions
        self._database = transactions.database
        self._editor = editor
        self.now_ms = now_ms
        self.reload()

    def reload(self) -> None:
        self.merged = MergedSettings(self._editor.sources, stored_settings.read(self._database))
        self._card_ids = set(self.merged.cards)

    def card(self, card_id: CardId) -> Card:
        return self.merged.cards.get(card_id) or new_card(card_id)

    def change(self, card: Card, values: Values) -> None:
        current = card.values
        raw = decode_values(card.row) or {}
        invalid_paths = raw.keys() - card.stored.keys()
        invalid_paths |= {path for path, value in card.stored.items() if raw.get(path) != value}
        changes = {
            path: value
            for path, value in values.items()
            if value != current[path] or path in invalid_paths
        }
        for check in (
            _lock_problems,
            self._address_problems,
            self._team_problems,
            self._item_problems,
            self._declared_problems,
        ):
            if problems := list(check(card, changes)):
                raise InvalidSetting(problems)
        if not changes and card.id in self.merged.cards:
            return
        self.save(card, changes)
        self.audit("setting_changed", card, {path: current[path] for path in changes}, changes)
        has_secret = card.secret_state in (SecretState.STORED, SecretState.UNREADABLE)
        changed = dataclasses.replace(card, config=with_values(card.config, changes))
        if has_secret and changed.secret_purpose != card.secret_purpose:
            self.set_secret(card, "")  # never send the old server's secret to the new one

    def save(self, card: Card, changes: Values) -> None:
        singles = sum(not section.list_key for section in all_sections().values())
        if card.id not in self._card_ids and len(self._card_ids) >= MAX_LIST_CARDS + singles:
            raise Refused(
                ErrorCode.BAD_ARGUMENT,
                f"too many sites, webhooks, group chats and teams; the limit is {MAX_LIST_CARDS}",
                reason="too_many",
            )
        if card.id not in self._card_ids or is_leftover(card):  # a new item inherits nothing
            card.section.on_removal(self._database, card.id.item_id)
        self._card_ids.add(card.id)
        # Preserve keys from a newer release, and any fail-closed replacements for corrupt values.
        stored = (decode_values(card.row) or {}) | card.stored
        values = {path: value for path, value in stored.items() if path not in changes}
        values |= without_defaults(card.id.section, changes)
        text = msgspec.json.encode(values).decode()
        row = CardRow(text, card.row.version + 1, self.now_ms, self._editor.account)
        stored_settings.save(self._database, card.id, row)

    def set_secret(self, card: Card, secret: str) -> None:
        cipher = self._editor.sources.cipher
        encrypted = cipher.encrypt(secret, card.secret_purpose) if secret else None
        stored_settings.set_secret(self._database, card.id, encrypted)
        state = SecretState.STORED if secret else SecretState.NONE
        self.audit("secret_changed", card, {"secret": card.secret_state}, {"secret": state})

    def audit(self, action: str, card: Card, before: Values, after: Values) -> None:
        entry = AuditEntry(
            action,
            self._editor.account or OPERATOR,
            address=self._editor.address,
            detail=str(card.id),
            before=card.section.redact(before),
            after=card.section.redact(after),
        )
        audit_log.add(self._transactions, self.now_ms, entry)

    def _team_problems(self, card: Card, changes: Values) -> Iterator[SettingProblem]:
        if card.id.section == "team" and not (card.config.name or "name" in changes):
            yield make_problem(card.id, "name", "required", "must not be empty")

    def _item_problems(self, card: Card, changes: Values) -> Iterator[SettingProblem]:
        section, key, is_new = card.id.section, card.section.required_key, not card.exists
        if is_new and key not in changes:
            yield make_problem(card.id, key, "required", "must not be empty")
        if card.section.channel is None:
            return
        limit = card.section.channel.max_cards
        if is_new and sum(one.section == section for one in self._card_ids - {card.id}) >= limit:
            yield make_problem(card.id, key, "too_many", f"the limit is {limit} {section} accounts")

    def _declared_problems(self, card: Card, changes: Values) -> Iterator[SettingProblem]:
        for violation in card.section.check_change(card, changes, self.merged.config):
            yield make_problem(card.id, *violation)

    def _address_problems(self, card: Card, changes: Values) -> Iterator[SettingProblem]:
        if card.id.section == "webhook" and (url := changes.get("url")):
            if any(hook.url == url for hook in self.merged.webhooks.values()):
                yield duplicate_url_problem(card.id)
            elif is_internal(url):
                yield make_problem(card.id, "url", "internal_address", INTERNAL_ADDRESS_MESSAGE)
        key = card.section.server_key
        server = None if getattr(card.config, "internal", False) else changes.get(key)
        if server and is_internal(server if "//" in server else f"//{server}"):
            yield make_problem(card.id, key, "internal_address", INTERNAL_ADDRESS_MESSAGE)


def _lock_problems(card: Card, values: Values) -> Iterator[SettingProblem]:
    for path in card.locked:
        if path in values and values[path] != card.values[path]:
            yield make_problem(card.id, path, "locked", LOCKED_MESSAGE)


def is_internal(url: str) -> bool:
    """Whether a URL is obviously internal, without resolving its host.

    `outbound` checks the resolved address on every connection.
    """
    host = urlsplit(url).hostname or ""
    try:
        return not ipaddress.ip_address(host).is_global
    except ValueError:
        return host.rpartition(".")[2] == "localhost"
