"""The settings card of the language model, and its entry in the health report."""

from collections.abc import Iterator
from urllib.parse import urlsplit

from zmqchat.config.cards import CardId
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.settings.merging import MergedSettings
from zmqchat.settings.sections import (
    Card,
    Cards,
    SecretOrigin,
    SettingsSection,
    Violation,
    redact_url,
)
from zmqchat.settings.services import Service
from zmqchat.store.db.health import ServiceId

ASSIST = CardId("assist")
HEALTH_KIND = "assist"


def _check(card: Card, _: Cards) -> Iterator[Violation]:
    config: AssistConfig = card.config
    if config.url and config.url.startswith("http:") and not config.internal:
        yield (
            "url",
            "https_required",
            "expected https://, or assist: {internal: true} in nodes.yaml",
        )


def _is_complete(card: Card) -> bool:
    return bool(card.config.url and card.config.model)


def _staff_facts(card: Card) -> dict[str, str] | None:
    return {"host": urlsplit(card.config.url).hostname} if _is_complete(card) else None


SECTIONS = [
    SettingsSection(
        ASSIST.section,
        AssistConfig(),
        check=_check,
        secret=SecretOrigin.ENTERED,
        server_key="url",
        redact=redact_url,
        staff_facts=_staff_facts,
    )
]


def is_connected(merged: MergedSettings) -> bool:
    return _is_complete(merged.cards[ASSIST]) and ASSIST not in merged.violations


def list_services(merged: MergedSettings) -> Iterator[Service]:
    card, violation = merged.cards[ASSIST], merged.violations.get(ASSIST)
    if _is_complete(card):
        yield Service(
            ServiceId(HEALTH_KIND),
            "language model",
            settings=(card.config.url, card.config.model),
            card=card,
            problem=violation.message if violation else "",
            probes_url=True,
            may_be_slow=True,
        )
