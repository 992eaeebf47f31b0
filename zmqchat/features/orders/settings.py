"""The settings card, and the shop as a monitored service."""

from collections.abc import Iterator

from zmqchat.config.cards import CardId
from zmqchat.config.secrets import MIN_SECRET_BYTES
from zmqchat.config.sections.orders import OrdersConfig
from zmqchat.settings.merging import MergedSettings
from zmqchat.settings.sections import (
    Card,
    Cards,
    SecretOrigin,
    SecretState,
    SettingsSection,
    Violation,
    redact_url,
)
from zmqchat.settings.services import Service
from zmqchat.store.db.health import ServiceId

ORDERS = CardId("orders")
SERVICE = ServiceId("orders")


def _check(card: Card, _: Cards) -> Iterator[Violation]:
    if card.config.url and not (card.config.url.startswith("https:") or card.config.internal):
        yield (
            "url",
            "https_required",
            "expected https://, or orders: {internal: true} in nodes.yaml",
        )
    if card.secret is not None and len(card.secret) < MIN_SECRET_BYTES:
        yield "secret_file", "too_short", f"must contain at least {MIN_SECRET_BYTES} bytes"


SECTIONS = [
    SettingsSection(
        ORDERS.section,
        OrdersConfig(),
        check=_check,
        secret=SecretOrigin.GENERATED,
        server_key="url",
        redact=redact_url,
        staff_facts=lambda card: {} if card.config.url and card.secret else None,
    )
]


def find_problem(merged: MergedSettings) -> str:
    if merged.config.auth.mode == "open":
        return "not available with auth.mode open, where anyone can act as an agent"
    violations = _check(merged.cards[ORDERS], merged.cards)
    return next((f"{path}: {text}" for path, _, text in violations), "")


def find_card(merged: MergedSettings) -> Card | None:
    """Return the card if a shop is connected."""
    card = merged.cards[ORDERS]
    return card if card.config.url and card.secret and not find_problem(merged) else None


def list_services(merged: MergedSettings) -> Iterator[Service]:
    card = merged.cards[ORDERS]
    if card.config.url and card.secret_state is not SecretState.NONE:
        yield Service(
            SERVICE,
            "order lookup",
            settings=(card.config.url,),
            card=card,
            problem=find_problem(merged),
            probes_url=True,
        )
