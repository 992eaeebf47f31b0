"""Converts stored settings to and from YAML in the layout of nodes.yaml, without secrets."""

import math
import secrets
from collections.abc import Iterator
from typing import Any

from zmqchat.config import Retention
from zmqchat.config.cards import GROUP_CHAT_LABEL, NO_ITEM_ID, CardId, Values
from zmqchat.config.printing import dump_yaml
from zmqchat.config.sections import group_chats
from zmqchat.errors import ConfigError
from zmqchat.settings.merging import MergedSettings
from zmqchat.settings.parsing import parse_card_id, parse_changes
from zmqchat.settings.sections import editable_keys, feature_sections
from zmqchat.settings.stored_values import from_stored

_HEADER = (
    "# Settings made in the browser, without secrets. Load them with zmqchat settings import.\n"
)


def to_yaml(settings: MergedSettings, appended: dict[str, Any] | None = None) -> str:
    """Write the settings with sorted keys, and then ``appended`` in its own order."""
    document: dict[str, Any] = {}
    for (section, item_id), card in settings.cards.items():
        if not card.exists:
            continue
        values = _nest(card.stored)
        if section == "site" and card.row.version:
            document.setdefault("auth", {}).setdefault("sites", []).append(
                {"name": item_id} | values
            )
        elif section == "webhook":
            if values and card.config.url:
                document.setdefault("webhooks", []).append({"url": card.config.url} | values)
        elif card.section.list_key and card.row.version:
            key = card.section.list_key
            document.setdefault(key, []).append({card.section.id_key: item_id} | values)
        elif values:
            document.setdefault(section, {}).update(values)
    text = dump_yaml(document, sort_keys=True) if document or not appended else ""
    if appended:
        text += dump_yaml(appended)
    return _HEADER + text


def _nest(values: Values) -> dict[str, Any]:
    nested: dict[str, Any] = {}
    for path, value in values.items():
        *parents, name = path.split(".")
        target = nested
        for parent in parents:
            target = target.setdefault(parent, {})
        target[name] = value
    return nested


def from_document(document: object, settings: MergedSettings) -> dict[CardId, Values]:
    """Return the unvalidated values of each card.

    Raises `ConfigError` or `Refused` if the document is malformed.
    """
    sections = _expect_mapping("the file", document)
    hooks = _expect_list("webhooks", sections.pop("webhooks", []))
    teams = _expect_list("teams", sections.pop("teams", []))
    items: dict[CardId, Values] = {}
    for section in feature_sections():
        if key := section.list_key:
            entries = _expect_list(key, sections.pop(key, []))
            items |= _index_cards(key, section.name, section.id_key, entries)
    chats_key = group_chats.KEY if group_chats.KEY in sections else group_chats.KEY_IN_OLD_EXPORTS
    chats = _expect_list(chats_key, sections.pop(chats_key, []))
    sections["auth"] = _expect_mapping("auth", sections.get("auth", {}))
    sites = _expect_list("auth.sites", sections["auth"].pop("sites", []))
    cards = {
        parse_card_id(name, NO_ITEM_ID): from_stored(_expect_mapping(name, entry))
        for name, entry in sections.items()
    }
    cards |= _index_cards("auth.sites", "site", "name", sites) | _index_cards(
        "teams", "team", "id", teams
    )
    cards |= _index_cards(chats_key, GROUP_CHAT_LABEL, "id", chats)
    cards |= items
    ids_by_url = {hook.url: item_id for item_id, hook in settings.webhooks.items()}
    for index, hook in enumerate(hooks):
        url = parse_changes(CardId("webhook"), {"url": hook.get("url")})["url"]
        card_id = CardId("webhook", ids_by_url.setdefault(url, secrets.token_hex(8)))
        if cards.setdefault(card_id, hook) is not hook:
            raise ConfigError(f"webhooks[{index}]: duplicate url")
    return {card_id: dict(_flatten(card_id.section, entry)) for card_id, entry in cards.items()}


def _index_cards(path: str, section: str, key: str, entries: list[Values]) -> dict[CardId, Values]:
    cards: dict[CardId, Values] = {}
    for entry in entries:
        if not isinstance(item_id := entry.pop(key, None), str):
            raise ConfigError(f"{path}: each {section} must have the key {key}")
        if cards.setdefault(parse_card_id(section, item_id), entry) is not entry:
            raise ConfigError(f"{path}: duplicate {key} {item_id}")
    return cards


def shortened_retention(cards: dict[CardId, Values], settings: MergedSettings) -> Retention:
    """Return the retention periods that importing these cards would set or shorten.

    Raises `Refused` if a period is invalid.
    """
    card = settings.cards[CardId("retention")]
    shortened = {
        path: days
        for path, days in parse_changes(card.id, cards.get(card.id, {})).items()
        if days and path not in card.locked and days < (card.values[path] or math.inf)
    }
    return Retention(**shortened)


def _flatten(section: str, entry: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    for name, value in entry.items():
        path = f"{prefix}{name}"
        if isinstance(value, dict) and any(
            key.startswith(f"{path}.") for key in editable_keys(section)
        ):
            yield from _flatten(section, value, f"{path}.")
        else:
            yield path, value


def _expect_mapping(path: str, value: object) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise ConfigError(f"{path}: expected a mapping (key: value pairs)")
    return {str(name): item for name, item in value.items()}


def _expect_list(path: str, value: object) -> list[dict[str, Any]]:
    if not isinstance(value, list):
        raise ConfigError(f"{path}: expected a list")
    return [_expect_mapping(f"{path}[{index}]", item) for index, item in enumerate(value)]
