"""Cleans up after the items of features that were removed from nodes.yaml.

An id can be used again, and its next owner must not inherit secrets or tokens. No process sees the
file change, so each starting node compares its file with the database.
"""

import logging

from zmqchat.config.cards import CardId
from zmqchat.settings.editing import Editor, edit_transaction
from zmqchat.settings.merging import MergedSettings, SettingsSources, is_leftover
from zmqchat.settings.sections import SecretState, feature_sections
from zmqchat.store.db import nodes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.settings import file_cards, shared_values, stored_settings

log = logging.getLogger(__name__)


def clean_up_removed(transactions: Transactions, sources: SettingsSources, node: int) -> None:
    config, reader, database = sources.file_config, transactions.reader, transactions.database
    # A restored copy may not have its final nodes.yaml yet.
    if config.auth.mode != "accounts" or restore_hold.is_held(reader):
        return
    in_file = {card for one in feature_sections() if one.list_key for card in one.read_file(config)}
    merged = MergedSettings(sources, stored_settings.read(reader))
    if file_cards.read(reader, node) == in_file and not _find_removed(reader, merged, node):
        return
    with edit_transaction(transactions, Editor(sources)) as edit:
        for card in map(edit.card, sorted(_find_removed(database, edit.merged, node))):
            log.warning("%s is no longer in nodes.yaml, deleting its stored secrets", card.id.label)
            if card.secret_state is not SecretState.NONE:
                edit.set_secret(card, "")
            shared_values.delete_all(database, card.id)
            card.section.on_removal(database, card.id.item_id)
        file_cards.replace(database, node, in_file)


def _find_removed(database: Database, merged: MergedSettings, node: int) -> set[CardId]:
    sections = {one.name: one for one in feature_sections() if one.list_key}
    cards = merged.cards.values()
    with_data = {card.id for card in cards if card.secret_state is not SecretState.NONE}
    for name, section in sections.items():
        with_data |= {CardId(name, item_id) for item_id in section.list_stored(database)}
    candidates = with_data | (file_cards.read(database, node) or set())
    # Files can differ, by mistake or during a rollout, and a listed node may return.
    for other in nodes.list_registered(database):
        if candidates and other.number != node:
            if not other.http and nodes.get_unlisted(database, other.number, other.incarnation):
                continue
            in_its_file = file_cards.read(database, other.number)
            if in_its_file is None and other.http:  # it has not stored its list yet
                return set()
            candidates -= in_its_file or set()
    present = {card.id for card in cards if not is_leftover(card)}
    return {card_id for card_id in candidates - present if card_id.section in sections}
