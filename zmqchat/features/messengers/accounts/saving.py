"""Creates and changes an account. Its settings and secrets are stored together, or not at all."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Annotated, NamedTuple

import msgspec
from msgspec import UNSET, Meta, UnsetType

from zmqchat.config.cards import CardId
from zmqchat.config.sections.messengers import MESSENGER_ID, format_secrets
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.accounts import fields, identities
from zmqchat.features.messengers.accounts.fields import FieldProblem
from zmqchat.features.messengers.accounts.resolving import Kinds, resolve
from zmqchat.features.messengers.interface.kinds import MessengerKind
from zmqchat.settings.editing import LOCKED_MESSAGE, Editor, SettingsEdit, edit_transaction
from zmqchat.settings.parsing import InvalidSetting, make_problem, parse_changes
from zmqchat.settings.sections import Card, SecretState, new_card
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions

MAX_FIELDS = 50
_CARD_KEYS = ("name", "site", "team", "enabled", "automatic", "away_reply")
_Name = Annotated[str, Meta(max_length=32)]


class MessengerChange(msgspec.Struct, forbid_unknown_fields=True, kw_only=True):
    """Changes to a messenger account. ``values`` holds options and secrets, by field name."""

    name: str | UnsetType | None = UNSET
    site: str | UnsetType | None = UNSET
    team: str | UnsetType | None = UNSET
    enabled: bool | UnsetType = UNSET
    automatic: bool | UnsetType | None = UNSET
    away_reply: bool | UnsetType = msgspec.field(default=UNSET, name="awayReply")
    values: Annotated[dict[_Name, str], Meta(max_length=MAX_FIELDS)] | None = None
    renew: Annotated[list[_Name], Meta(max_length=MAX_FIELDS)] = []


class NewMessenger(MessengerChange, kw_only=True):
    """A new messenger account."""

    kind: _Name
    id: str | None = None


class SaveResult(NamedTuple):
    """The account's id, and the secrets that were generated for it."""

    account_id: str
    generated: dict[str, str]


def create(
    transactions: Transactions, editor: Editor, kinds: Kinds, new: NewMessenger
) -> SaveResult:
    database, card = transactions.database, new_card(CardId("messenger"))
    with edit_transaction(transactions, editor) as edit:
        _refuse(card, _creation_problems(edit, kinds, new))
        class_ = kinds[new.kind]
        values, generated = _merge_values(edit, class_.kind, card, new)
        identity = identities.identify(class_, values)
        in_use = {one.item_id for one in edit.merged.cards if one.section == "messenger"}
        account_id = new.id or identities.choose_id(database, new.kind, identity, in_use)
        card = edit.card(CardId("messenger", account_id))
        _refuse(card, _identity_problems(database, edit, kinds, account_id, identity))
        _store(edit, class_.kind, card, new, values)
    return SaveResult(account_id, generated)


def update(
    transactions: Transactions,
    editor: Editor,
    kinds: Kinds,
    account_id: str,
    change: MessengerChange,
) -> SaveResult:
    with edit_transaction(transactions, editor) as edit:
        card = edit.merged.cards_in("messenger").get(account_id)
        if card is None or (class_ := kinds.get(card.config.kind)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "unknown messenger account")
        if change.values is None and not change.renew:  # even an incomplete account can be paused
            edit.change(card, _card_changes(card, change))
            return SaveResult(account_id, {})
        values, generated = _merge_values(edit, class_.kind, card, change)
        identity = identities.identify(class_, values)
        _refuse(card, _identity_problems(transactions.database, edit, kinds, account_id, identity))
        _store(edit, class_.kind, card, change, values)
    return SaveResult(account_id, generated)


def locked_fields(kind: MessengerKind, card: Card) -> list[str]:
    has_file = card.secret_state is SecretState.FILE
    return [field.name for field in kind.fields if (has_file if field.is_secret else card.in_file)]


def _refuse(card: Card, problems: Iterable[FieldProblem]) -> None:
    if found := [make_problem(card.id, *problem) for problem in problems]:
        raise InvalidSetting(found)


def _creation_problems(
    edit: SettingsEdit, kinds: Kinds, new: NewMessenger
) -> Iterator[FieldProblem]:
    if new.kind not in kinds:
        yield FieldProblem("kind", "invalid", f"expected one of {', '.join(kinds)}")
    if new.id is not None and not MESSENGER_ID.is_valid(new.id):
        yield FieldProblem("id", "invalid", f"expected {MESSENGER_ID.expected}")
    if new.id in edit.merged.cards_in("messenger"):
        yield FieldProblem("id", "duplicate", "another account has this id")


def _merge_values(
    edit: SettingsEdit, kind: MessengerKind, card: Card, change: MessengerChange
) -> tuple[dict[str, str], dict[str, str]]:
    """Return the valid values after a change, and those of them that were generated."""
    _refuse(card, _unknown_names(kind, change))
    current = fields.read_values(kind, card)
    values, generated, entered = dict(current), {}, change.values or {}
    for field in kind.fields:
        name = field.name
        if name in entered:
            fallback = current[name] if field.is_secret else field.default or ""
            values[name] = fields.extract_value(field, entered[name]) or fallback
        if field.random_chars and (name in change.renew or not values[name]):
            values[name] = generated[name] = fields.generate(field)
    locked = [name for name in locked_fields(kind, card) if values[name] != current[name]]
    _refuse(card, (FieldProblem(name, "locked", LOCKED_MESSAGE) for name in locked))
    trusted = fields.trusted_origins(kind, card, edit.merged.config)
    _refuse(card, fields.find_problems(kind, values, trusted))
    return values, generated


def _unknown_names(kind: MessengerKind, change: MessengerChange) -> Iterator[FieldProblem]:
    for name in sorted(set(change.values or ()) - {field.name for field in kind.fields}):
        yield FieldProblem(name, "unknown", "unknown field")
    for name in sorted(set(change.renew) - {one.name for one in kind.fields if one.random_chars}):
        yield FieldProblem(name, "unknown", "is not a generated secret")


def _identity_problems(
    database: Database, edit: SettingsEdit, kinds: Kinds, account_id: str, identity: str
) -> Iterator[FieldProblem]:
    """If there is no problem, this stores the identity."""
    others = resolve(edit.merged, kinds).identities
    others.pop(account_id, None)
    if identities.is_unique(identity) and identity in others.values():
        yield FieldProblem("kind", "duplicate", identities.DUPLICATE)
    elif not identities.bind(database, account_id, identity):
        yield FieldProblem("kind", "other_account", identities.OTHER_ACCOUNT)


def _card_changes(card: Card, change: MessengerChange) -> dict[str, object]:
    given = {key: value for key in _CARD_KEYS if (value := getattr(change, key)) is not UNSET}
    return parse_changes(card.id, given)


def _store(
    edit: SettingsEdit,
    kind: MessengerKind,
    card: Card,
    change: MessengerChange,
    values: Mapping[str, str],
) -> None:
    set_fields = [field for field in kind.fields if values[field.name] != field.default]
    options = {one.name: values[one.name] for one in set_fields if not one.is_secret}
    secret = format_secrets({one.name: values[one.name] for one in set_fields if one.is_secret})
    own_values = {} if card.in_file else {"kind": kind.name, "options": options}
    edit.change(card, _card_changes(card, change) | own_values)
    edit.reload()
    card = edit.card(card.id)
    if card.secret_state is not SecretState.FILE and secret.encode() != card.secret:
        edit.save(card, {})
        edit.set_secret(card, secret)
