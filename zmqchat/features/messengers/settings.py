"""The cards of the messenger accounts, and their outside services."""

from collections.abc import Iterator
from urllib.parse import urlsplit

from zmqchat.config import Config, MessengerConfig
from zmqchat.config.cards import Values
from zmqchat.config.formats import HTTP_URL
from zmqchat.config.sections.messengers import MAX_MESSENGERS, MESSENGER_ID, parse_secrets
from zmqchat.settings.merging import MergedSettings
from zmqchat.settings.sections import (
    Card,
    ChannelRules,
    SettingsSection,
    Violation,
    without_url_path,
)
from zmqchat.settings.services import Queue, Service
from zmqchat.store.db.health import ServiceId, ServiceKind


def _check_change(card: Card, changes: Values, _: Config) -> Iterator[Violation]:
    if card.config.kind and "kind" in changes:
        yield "kind", "other_account", "cannot be changed"


def _secret_parts(card: Card) -> Iterator[bytes]:
    for url in filter(HTTP_URL.is_valid, card.config.options.values()):
        yield urlsplit(url)._replace(scheme="", netloc="").geturl().encode()
    yield from (secret.encode() for secret in parse_secrets(card.secret or b"").values())


def _redact(values: Values) -> Values:
    if "options" not in values:
        return values
    options = values["options"].items()
    return values | {"options": {name: without_url_path(one) for name, one in options}}


SECTIONS = [
    SettingsSection(
        "messenger",
        MessengerConfig(id="", kind=""),
        list_key="messengers",
        id_format=MESSENGER_ID,
        required_key="kind",
        channel=ChannelRules(
            max_cards=MAX_MESSENGERS,
            describe=lambda account: f"messenger account {account.id}",
            title=lambda account: account.name or account.id,
        ),
        is_active=lambda card: card.config.enabled,
        check_change=_check_change,
        # Otherwise an admin could redirect the file's secrets, or reach the internal network.
        always_locked=("options",),
        own_route="/api/messengers",
        own_keys=("kind", "options"),
        bound_to="kind",
        secret_parts=_secret_parts,
        redact=_redact,
    )
]


def list_services(merged: MergedSettings) -> Iterator[Service]:
    for card in merged.cards_in("messenger").values():
        yield from _messenger_services(merged, card)


def _messenger_services(merged: MergedSettings, card: Card) -> list[Service]:
    """Return a messenger account's receiving and its sending, which fail separately."""
    account, violation = card.config, merged.violations.get(card.id)
    receiving = Service(
        ServiceId(ServiceKind.MESSENGER, account.id),
        f"messenger {account.id} (receiving)",
        settings=(account.kind, *sorted(account.options.items())),
        is_paused=not account.enabled,
        card=card,
        problem=violation.message if violation else "",
    )
    sending = receiving._replace(
        id=ServiceId(ServiceKind.MESSENGER_OUT, account.id),
        name=f"messenger {account.id} (sending)",
        queues=(Queue(account.channel),),
        needs_node=True,  # the nodes share its access token
    )
    return [receiving, sending]
