"""Combines the cards of the accounts with their kinds, and finds those that cannot be used."""

import dataclasses
from collections.abc import Collection, Mapping
from typing import NamedTuple

from zmqchat.features.messengers.accounts import fields, identities
from zmqchat.features.messengers.interface.context import AccountProblem, AccountSettings
from zmqchat.features.messengers.interface.kinds import MessengerKind
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.settings.merging import MergedSettings, SettingsSources
from zmqchat.settings.sections import Card, SecretState
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.settings import stored_settings
from zmqchat.web.monitoring.health_report import UNREADABLE_SECRET

Kinds = Mapping[str, type[Messenger]]
UNKNOWN_KIND = AccountProblem("this kind of messenger is not installed")


class ResolvedAccounts(NamedTuple):
    """The accounts of known kinds, by id."""

    settings: dict[str, AccountSettings]
    identities: dict[str, str]  # of those that are complete, and not duplicates


def resolve(
    merged: MergedSettings, kinds: Kinds, refused: Collection[tuple[str, str]] = ()
) -> ResolvedAccounts:
    """``refused`` is a result of `bind_identities`."""
    resolved = ResolvedAccounts({}, {})
    for account_id, card in merged.cards_in("messenger").items():
        if (class_ := kinds.get(card.config.kind)) is None:
            continue
        settings = _read_settings(merged, class_.kind, card)
        if (problem := settings.problem) is None:
            identity = identities.identify(class_, settings.values)
            if identities.is_unique(identity) and identity in resolved.identities.values():
                problem = AccountProblem(identities.DUPLICATE, "duplicate")
            else:
                resolved.identities[account_id] = identity
            if (account_id, identity) in refused:
                problem = AccountProblem(identities.OTHER_ACCOUNT, "other_account")
        resolved.settings[account_id] = dataclasses.replace(settings, problem=problem)
    return resolved


def bind_identities(
    transactions: Transactions, sources: SettingsSources, kinds: Kinds
) -> set[tuple[str, str]]:
    """Return the pairs of id and identity that `identities.bind` refuses."""
    database = transactions.database
    with transactions.serialized():
        # Read the settings again, so that a node that lags behind cannot undo an admin's change.
        current = resolve(MergedSettings(sources, stored_settings.read(database)), kinds).identities
        return {pair for pair in current.items() if not identities.bind(database, *pair)}


def _read_settings(merged: MergedSettings, kind: MessengerKind, card: Card) -> AccountSettings:
    values = fields.read_values(kind, card)
    trusted = fields.trusted_origins(kind, card, merged.config)
    invalid = {one.name: one.text for one in fields.find_problems(kind, values, trusted)}
    values |= {field.name: field.default or "" for field in kind.fields if field.name in invalid}
    problem = None
    if card.secret_state is SecretState.UNREADABLE:
        problem = AccountProblem(UNREADABLE_SECRET, "unreadable")
    elif card.id in merged.violations:
        problem = AccountProblem(merged.violations[card.id].message)
    elif invalid:
        problem = AccountProblem("; ".join(f"{name}: {text}" for name, text in invalid.items()))
    api_url = merged.config.messenger_urls.get(kind.name, kind.api_url).rstrip("/")
    return AccountSettings(kind, card.config, values, api_url, trusted, problem)
