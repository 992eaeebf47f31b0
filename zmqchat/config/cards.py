"""Cards: the groups of configuration keys that admins can set in the browser.

A card is a section of nodes.yaml, or one item of a list in it. Its values are addressed by dotted
paths such as ``look.colour``. To add a setting, mark its key as `EDITABLE`; to add a card,
see `settings.sections`.
"""

import hashlib
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

import msgspec

from zmqchat.config.key_specs import EDITABLE, KeySpec, section_keys

NO_ITEM_ID = "-"  # the `CardId.item_id` of a section that is not a list
GROUP_CHAT_SECTION = "channel"  # as stored; it is part of each secret's encryption
GROUP_CHAT_LABEL = "group_chat"  # in requests, responses and messages

Values = dict[str, Any]  # keyed by dotted path


class CardId(NamedTuple):
    """Identifies a card by its section and, in a list section, by the item's name or id."""

    section: str
    item_id: str = NO_ITEM_ID

    def __str__(self) -> str:
        """The stored form, which names the card's secret and is part of its encryption."""
        return self.section if self.item_id == NO_ITEM_ID else f"{self.section}/{self.item_id}"

    @property
    def section_label(self) -> str:
        """The section's name in requests and responses."""
        return GROUP_CHAT_LABEL if self.section == GROUP_CHAT_SECTION else self.section

    @property
    def label(self) -> str:
        """The card's name in errors and in the log."""
        return str(self._replace(section=self.section_label))


def walk_editable_keys(
    section_type: type[msgspec.Struct], prefix: str
) -> Iterator[tuple[str, KeySpec]]:
    for name, key in section_keys(section_type).items():
        if prefix or key.scope is EDITABLE:
            if key.is_section:
                yield from walk_editable_keys(key.value_type, f"{prefix}{name}.")
            else:
                yield prefix + name, key


def with_values[Section: msgspec.Struct](config: Section, values: Mapping[str, Any]) -> Section:
    """Return a copy of a section with some values replaced."""
    for path, value in values.items():
        name, _, rest = path.partition(".")
        new = with_values(getattr(config, name), {rest: value}) if rest else value
        config = msgspec.structs.replace(config, **{name: new})
    return config


def webhook_id(url: str) -> str:
    """Return the `CardId.item_id` of a webhook defined in nodes.yaml."""
    return hashlib.blake2b(url.encode(), digest_size=8).hexdigest()
