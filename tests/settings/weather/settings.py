"""One card that nodes.yaml can set too, and a list that is only stored."""

from typing import Annotated

import msgspec

from zmqchat.config.cards import CardId
from zmqchat.config.formats import TITLE
from zmqchat.config.key_specs import EDITABLE
from zmqchat.config.sections.weather import WeatherConfig
from zmqchat.settings.sections import SecretOrigin, SettingsSection
from zmqchat.settings.services import Service
from zmqchat.store.db import key_values
from zmqchat.store.db.health import ServiceId

WEATHER = CardId("weather")


class Station(msgspec.Struct, frozen=True):
    """A measuring station."""

    id: str
    name: Annotated[str, TITLE, EDITABLE]


def _check(card, _cards):
    if card.config.url and not card.config.city:
        yield "city", "required", "must be set with the address"


SECTIONS = [
    SettingsSection(
        "weather", WeatherConfig(), check=_check, secret=SecretOrigin.ENTERED, server_key="url"
    ),
    SettingsSection(
        "station",
        Station(id="", name=""),
        list_key="stations",
        required_key="name",
        secret=SecretOrigin.GENERATED,
        on_removal=lambda database, item_id: key_values.delete(database, f"reading {item_id}"),
    ),
]


def list_services(merged):
    card = merged.cards[WEATHER]

    async def probe():
        return f"no forecast for {card.config.city}"

    if card.config.url:
        yield Service(ServiceId("weather"), "weather", card=card, probe=probe)
