"""The record that declares a section of the settings, the list of sections, and their cards.

A feature lists its sections as ``SECTIONS`` in its own ``settings.py``; see
docs/contributing/features.md.
"""

import dataclasses
import enum
import functools
import itertools
import operator
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import msgspec

from zmqchat.config import Auth, Config, Mail, Site, TeamConfig, Webhook
from zmqchat.config.cards import (
    GROUP_CHAT_SECTION,
    NO_ITEM_ID,
    CardId,
    Values,
    walk_editable_keys,
    webhook_id,
    with_values,
)
from zmqchat.config.days_off import expand_days_off
from zmqchat.config.feature_modules import find_declared
from zmqchat.config.formats import DAYS_OFF, IDENTIFIER, SHIFTS, SLUG, ValueFormat
from zmqchat.config.key_specs import KeySpec
from zmqchat.config.opening_hours import normalize_hours
from zmqchat.config.sections.alerts import Alerts
from zmqchat.config.sections.data import Files, Masking, Retention
from zmqchat.config.sections.desk import DeskConfig
from zmqchat.config.sections.group_chats import GroupChatConfig
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.config.sections.support import Support
from zmqchat.config.sections.teams import ReadLog, Routing
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.settings.stored_settings import CardRow

MAX_NAME_CHARS = 32  # the width of the column
Violation = tuple[str, str, str]  # the path, a stable reason code, and the text


class SecretState(enum.StrEnum):
    """Whether a card has a secret, and where it comes from."""

    NONE = "none"
    STORED = "stored"
    FILE = "file"
    UNREADABLE = "unreadable"


class SecretOrigin(enum.Enum):
    """Who chooses a card's secret."""

    ENTERED = enum.auto()  # another service issues it, and an admin enters it
    GENERATED = enum.auto()  # a node generates it, and shows it once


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
    def section(self) -> SettingsSection:
        return all_sections()[self.id.section]

    @property
    def exists(self) -> bool:
        """False without its required key, such as after its removal from nodes.yaml."""
        key = self.section.required_key
        return not key or bool(getattr(self.config, key))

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
        key = self.section.bound_to or self.section.server_key
        return f"{self.id} {getattr(self.config, key)}" if key else str(self.id)


Cards = Mapping[CardId, Card]


@dataclasses.dataclass(frozen=True, kw_only=True)
class ChannelRules:
    """For a section whose cards are channels, with the keys site, team and enabled."""

    max_cards: int
    describe: Callable[[Any], str]  # names a card's configuration in an error
    title: Callable[[Any], str]  # names it in the admins' notifications


@dataclasses.dataclass(frozen=True)
class SettingsSection:
    """One card, or a list of cards.

    ``name``, ``server_key`` and ``bound_to`` are part of the encryption of stored secrets,
    and must never change after a release.
    """

    name: str
    defaults: msgspec.Struct  # admins can set its `EDITABLE` keys
    _: dataclasses.KW_ONLY

    # Lists.
    list_key: str = ""  # the list's key in nodes.yaml and in exports; "" for a single card
    id_key: str = "id"
    id_format: ValueFormat = SLUG
    required_key: str = ""  # an item exists only with this value
    channel: ChannelRules | None = None
    is_active: Callable[[Card], bool] = lambda _: True  # whether the effective `Config` lists it

    # Validation.
    parsers: Mapping[str, Callable[[str], str]] = dataclasses.field(default_factory=dict)  # by path
    # Checks the effective values. A change that adds a violation is refused.
    check: Callable[[Card, Cards], Iterable[Violation]] = lambda *_: ()
    # Checks an admin's changes, before they are applied to the card.
    check_change: Callable[[Card, Values, Config], Iterable[Violation]] = lambda *_: ()
    always_locked: tuple[str, ...] = ()  # an item in nodes.yaml locks these even if it omits them
    own_route: str = ""  # the only REST path that may change ``own_keys``
    own_keys: tuple[str, ...] = ()

    # The secret. This says how /api/settings sets it; None if there is none, or ``own_route`` does.
    secret: SecretOrigin | None = None
    # The key with the address that receives the secret. Changing it deletes the secret, and an
    # internal address is refused unless the section's key ``internal`` is set.
    server_key: str = ""
    bound_to: str = ""  # any other attribute whose change deletes the secret
    # For a secret that the nodes renew: identifies the one that the admin gave.
    secret_id: Callable[[Card], str] | None = None
    secret_parts: Callable[[Card], Iterable[bytes]] = lambda _: ()  # also hidden in a bundle
    redact: Callable[[Values], Values] = lambda values: values  # for the audit log

    # What the pages of all staff may know about a single card; None while it is not connected.
    staff_facts: Callable[[Card], dict[str, str] | None] = lambda _: None

    # Deletes the feature's data for an item id, in a transaction. It must be repeatable.
    on_removal: Callable[[Database, str], None] = lambda *_: None
    # Lists the ids that have such data, if a release without ``on_removal`` may have left some.
    list_stored: Callable[[Database], Iterable[str]] = lambda _: ()

    @property
    def key(self) -> str:
        """Its dotted path in nodes.yaml and in exports."""
        return self.list_key or self.name

    @property
    def is_in_schema(self) -> bool:
        """Whether nodes.yaml has this section. Otherwise it is only stored."""
        return self.key.partition(".")[0] in Config.__struct_fields__

    def read_file(self, config: Config) -> dict[CardId, msgspec.Struct]:
        """Return its part of nodes.yaml, by card id."""
        value = operator.attrgetter(self.key)(config) if self.is_in_schema else None
        if not self.list_key:
            return {CardId(self.name): value or self.defaults}
        return {CardId(self.name, self._item_id(item)): item for item in value or ()}

    def _item_id(self, item: msgspec.Struct) -> str:
        return webhook_id(item.url) if isinstance(item, Webhook) else getattr(item, self.id_key)

    def is_valid_id(self, item_id: str) -> bool:
        return self.id_format.is_valid(item_id) if self.list_key else item_id == NO_ITEM_ID


_WEBHOOK_ID = ValueFormat(
    "1 to 32 lower-case letters or digits",
    lambda text: re.fullmatch(r"[a-z0-9]{1,32}", text) is not None,
)


def redact_url(values: Values) -> Values:
    return values | {"url": without_url_path(values["url"])} if values.get("url") else values


def without_url_path(text: str) -> str:
    """Remove the path from a URL, since it may contain a token."""
    return re.sub(r"(://[^/?#]*).*", r"\1/…", text)


_CORE_SECTIONS = (
    SettingsSection(
        "site",
        Site(name=""),
        list_key="auth.sites",
        id_key="name",
        id_format=IDENTIFIER,
        secret=SecretOrigin.GENERATED,
    ),
    SettingsSection(
        "webhook",
        Webhook(url="", secret_file=""),
        list_key="webhooks",
        id_key="",
        id_format=_WEBHOOK_ID,
        secret=SecretOrigin.GENERATED,
        redact=redact_url,
    ),
    SettingsSection("team", TeamConfig(id="", name=""), list_key="teams"),
    SettingsSection(
        GROUP_CHAT_SECTION,
        GroupChatConfig(id="", secret_file=""),
        list_key="group_chats",
        secret=SecretOrigin.ENTERED,
    ),
    SettingsSection("support", Support()),
    SettingsSection("auth", Auth()),
    SettingsSection(
        "sso",
        SsoConfig(),
        check=lambda card, _: card.config.violations(),
        secret=SecretOrigin.ENTERED,
        server_key="issuer",
    ),
    SettingsSection("files", Files()),
    SettingsSection("mail", Mail(), secret=SecretOrigin.ENTERED, server_key="server"),
    SettingsSection("retention", Retention()),
    SettingsSection("routing", Routing()),
    SettingsSection("read_log", ReadLog()),
    SettingsSection("alerts", Alerts()),
    SettingsSection("desk", DeskConfig()),
    SettingsSection("masking", Masking()),
    SettingsSection("suggestions", SuggestionsConfig()),
)


@functools.cache
def feature_sections() -> tuple[SettingsSection, ...]:
    return tuple(itertools.chain(*find_declared("settings", "SECTIONS")))


@functools.cache
def all_sections() -> Mapping[str, SettingsSection]:
    """Return the sections by name, lists first. Do not call this while a module is imported."""
    sections: dict[str, SettingsSection] = {}
    for section in sorted((*_CORE_SECTIONS, *feature_sections()), key=lambda one: not one.list_key):
        if sections.setdefault(section.name, section) is not section:
            raise ValueError(f"the settings section {section.name!r} is declared twice")
        if len(section.name) > MAX_NAME_CHARS:
            raise ValueError(f"{section.name!r}: expected at most {MAX_NAME_CHARS} characters")
    return sections


@functools.cache
def editable_keys(section: str) -> dict[str, KeySpec]:
    """Return a section's editable keys, by dotted path."""
    return dict(walk_editable_keys(type(all_sections()[section].defaults), ""))


def get_card_values(section: str, config: msgspec.Struct) -> Values:
    return {path: operator.attrgetter(path)(config) for path in editable_keys(section)}


def without_defaults(section: str, values: Mapping[str, Any]) -> Values:
    defaults = get_card_values(section, all_sections()[section].defaults)
    return {path: value for path, value in values.items() if value != defaults[path]}


def new_card(card_id: CardId) -> Card:
    section = all_sections()[card_id.section]
    values = {section.id_key: card_id.item_id} if section.list_key and section.id_key else {}
    return Card(card_id, with_values(section.defaults, values))


def _as_in_forms(value: Any, key: KeySpec) -> Any:
    """Spell a value from nodes.yaml as `parsing` would store it."""
    if key.value_format is SHIFTS and value:
        return normalize_hours(value)
    return expand_days_off(value) if (key.item_spec or key).value_format is DAYS_OFF else value
