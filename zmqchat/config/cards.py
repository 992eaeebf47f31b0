"""Cards: the groups of configuration keys that admins can set in the browser.

A card is a section of nodes.yaml, or one item of a list in it. Its values are addressed by dotted
paths such as ``look.colour``. To add a setting, mark its key as `EDITABLE`; to add a card,
list it here.
"""

from __future__ import annotations

import functools
import hashlib
import operator
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, TypeVar

import msgspec

from zmqchat.config.key_specs import EDITABLE, KeySpec, section_keys
from zmqchat.config.schema import Config
from zmqchat.config.sections.alerts import Alerts
from zmqchat.config.sections.auth import Auth
from zmqchat.config.sections.data import Files, Masking, Retention
from zmqchat.config.sections.desk import DeskConfig
from zmqchat.config.sections.group_chats import GroupChatConfig
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.config.sections.messengers import MessengerConfig
from zmqchat.config.sections.outbound import Mail, Webhook
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.config.sections.support import Support
from zmqchat.config.sections.teams import ReadLog, Routing, TeamConfig

NO_ITEM_ID = "-"  # the `CardId.item_id` of a section that is not a list
# Group chats have their old name in stored cards and secrets, the audit log and REST responses.
GROUP_CHAT_SECTION = "channel"
GROUP_CHAT_LABEL = "group_chat"  # the section's name in messages; requests may use either

# The default values for each section's card.
DEFAULTS: dict[str, msgspec.Struct] = {
    "site": Site(name=""),
    "webhook": Webhook(url="", secret_file=""),  # nosec B106
    GROUP_CHAT_SECTION: GroupChatConfig(id="", secret_file=""),  # nosec B106
    "support": Support(),
    "auth": Auth(),
    "sso": SsoConfig(),
    "files": Files(),
    "mail": Mail(),
    "mailbox": MailboxConfig(id="", address=""),
    "messenger": MessengerConfig(id="", kind=""),
    "retention": Retention(),
    "team": TeamConfig(id="", name=""),
    "routing": Routing(),
    "read_log": ReadLog(),
    "alerts": Alerts(),
    "desk": DeskConfig(),
    "masking": Masking(),
    "suggestions": SuggestionsConfig(),
}
CHANNEL_SECTIONS = ("mailbox", "messenger")  # each card is a channel, with a site and a team
LIST_SECTIONS = ("site", "webhook", "team", GROUP_CHAT_SECTION, *CHANNEL_SECTIONS)
SINGLETON_SECTIONS = tuple(section for section in DEFAULTS if section not in LIST_SECTIONS)

Values = dict[str, Any]  # keyed by dotted path
_Section = TypeVar("_Section", bound=msgspec.Struct)


class CardId(NamedTuple):
    """Identifies a card by its section and, in a list section, by the item's name or id."""

    section: str
    item_id: str = NO_ITEM_ID

    def __str__(self) -> str:
        """The stored form, which names the card's secret and is part of its encryption."""
        return self.section if self.item_id == NO_ITEM_ID else f"{self.section}/{self.item_id}"

    @property
    def label(self) -> str:
        """The card's name in errors and in the log."""
        is_group_chat = self.section == GROUP_CHAT_SECTION
        return str(self._replace(section=GROUP_CHAT_LABEL) if is_group_chat else self)


@functools.cache
def editable_keys(section: str) -> dict[str, KeySpec]:
    """Return a section's editable keys, by dotted path."""
    return dict(_walk_editable_keys(type(DEFAULTS[section]), ""))


def _walk_editable_keys(
    section_type: type[msgspec.Struct], prefix: str
) -> Iterator[tuple[str, KeySpec]]:
    for name, key in section_keys(section_type).items():
        if prefix or key.scope is EDITABLE:
            if key.is_section:
                yield from _walk_editable_keys(key.value_type, f"{prefix}{name}.")
            else:
                yield prefix + name, key


def get_card_values(section: str, config: msgspec.Struct) -> Values:
    return {path: operator.attrgetter(path)(config) for path in editable_keys(section)}


def without_defaults(section: str, values: Mapping[str, Any]) -> Values:
    defaults = get_card_values(section, DEFAULTS[section])
    return {path: value for path, value in values.items() if value != defaults[path]}


def with_values(config: _Section, values: Mapping[str, Any]) -> _Section:
    """Return a copy of a section with some values replaced."""
    for path, value in values.items():
        name, _, rest = path.partition(".")
        new = with_values(getattr(config, name), {rest: value}) if rest else value
        config = msgspec.structs.replace(config, **{name: new})
    return config


def webhook_id(url: str) -> str:
    """Return the `CardId.item_id` of a webhook defined in nodes.yaml."""
    return hashlib.blake2b(url.encode(), digest_size=8).hexdigest()


def config_by_card_id(config: Config) -> dict[CardId, msgspec.Struct]:
    """Return the sections and list items of nodes.yaml, keyed by card id."""
    return {
        **{CardId("site", site.name): site for site in config.auth.sites},
        **{CardId("webhook", webhook_id(hook.url)): hook for hook in config.webhooks},
        **{CardId("team", team.id): team for team in config.teams},
        **{CardId(GROUP_CHAT_SECTION, chat.id): chat for chat in config.group_chats},
        **{CardId("mailbox", mailbox.id): mailbox for mailbox in config.mailboxes},
        **{CardId("messenger", account.id): account for account in config.messengers},
        **{CardId(section): getattr(config, section) for section in SINGLETON_SECTIONS},
    }
