"""Lists the outside services that the settings and the agents' devices make a cluster use.

A feature adds its own with ``list_services`` in its ``settings.py``, and records their results with
``store.health``. Status, doctor, metrics and the bell then include them. A new kind also
needs an entry in `problem_entries`.
"""

import collections
from collections.abc import Awaitable, Callable, Iterable
from typing import NamedTuple
from urllib.parse import urlsplit

from zmqchat.config.cards import GROUP_CHAT_SECTION
from zmqchat.config.feature_modules import find_declared
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.merging import MergedSettings
from zmqchat.settings.sections import Card, SecretState
from zmqchat.store.accounts.devices import Device
from zmqchat.store.db.health import (
    MAX_ITEM_CHARS,
    ServiceId,
    ServiceKind,
)
from zmqchat.store.notifications import notifications
from zmqchat.store.notifications.notifications import Medium
from zmqchat.store.outbound import deliveries

# The core has a probe for these.
_PROBED_KINDS = (
    ServiceKind.MAIL,
    ServiceKind.WEBHOOK,
    ServiceKind.PUSH,
    ServiceKind.GROUP_CHAT,
    ServiceKind.SSO,
)


class Queue(NamedTuple):
    """A part of the event queue. For alerts, it has a medium, and optionally one target."""

    receiver: str
    medium: str | None = None
    target: str | None = None
    delay_ms: int = 0  # how long its events wait by design


class Service(NamedTuple):
    """An outside service that is set up."""

    id: ServiceId
    name: str  # for operators; unique, and without secrets
    queues: tuple[Queue, ...] = ()
    settings: tuple[object, ...] = ()  # when these change, its earlier results no longer count
    is_paused: bool = False
    card: Card | None = None
    origin: str = ""  # the scheme and host of a service that has no card
    problem: str = ""  # why its settings cannot be used
    note: str = ""  # a finding that ordinary life can cause, and that is therefore no problem
    notifies_admins: bool = False  # the admins' bell shows the note
    is_polled: bool = False  # a node reads it continuously, and records a result every minute
    # Connects without sending anything, and returns the cause of a failure, or None.
    probe: Callable[[], Awaitable[str | None]] | None = None
    probes_url: bool = False  # the core probes its card's ``url``, as ``internal`` allows
    needs_node: bool = False  # its probe is registered with `HealthMonitor.add_probe` instead
    may_be_slow: bool = False  # slow responses are normal, and are not reported

    @property
    def can_be_probed(self) -> bool:
        core_probes = self.probes_url or self.id.kind in _PROBED_KINDS
        has_probe = core_probes or self.probe is not None or self.needs_node
        return has_probe and not (self.is_paused or self.has_unreadable_secret or self.problem)

    @property
    def channel_card(self) -> Card | None:
        """Its card, if it is the receiving or the sending of a channel."""
        return self.card if self.card and self.card.section.channel else None

    @property
    def has_unreadable_secret(self) -> bool:
        return self.card is not None and self.card.secret_state is SecretState.UNREADABLE

    def fingerprint(self, cipher: SecretCipher) -> str:
        if self.card is None:
            return ""
        # If the nodes renew the secret, ``settings`` must identify it.
        secret = None if self.card.section.secret_id else self.card.secret
        return cipher.fingerprint(repr((*self.settings, secret)).encode())


def _mail(merged: MergedSettings, card: Card) -> Service | None:
    mail = card.config
    is_locked_out = mail.server and mail.user and card.secret_state is SecretState.UNREADABLE
    if merged.default_mail_account or not (merged.config.mail.server or is_locked_out):
        return None
    settings = (mail.server, mail.security, mail.user, mail.sender)
    return Service(ServiceId(ServiceKind.MAIL), "mail", mail_queues(merged), settings)


def mail_queues(merged: MergedSettings) -> tuple[Queue, ...]:
    return (
        Queue("mail", delay_ms=int(merged.config.mail.after_s * 1000)),
        Queue(notifications.RECEIVER, Medium.MAIL),
    )


def _webhook(merged: MergedSettings, card: Card) -> Service | None:
    hook, item = card.config, card.id.item_id
    if item not in merged.webhooks or card.secret_state is SecretState.NONE:
        return None
    if hook.secret_file:
        receiver = deliveries.yaml_receiver_name(hook.url)
    else:
        receiver = deliveries.stored_receiver_name(item)
    name = f"webhook {_host(hook.url)}"
    service = ServiceId(ServiceKind.WEBHOOK, receiver)
    return Service(service, name, (Queue(receiver),), (hook.url,), hook.paused)


def _group_chat(merged: MergedSettings, card: Card) -> Service | None:
    item = card.id.item_id
    if item not in merged.group_chat_secrets and card.secret_state is not SecretState.UNREADABLE:
        return None
    name = f"group chat {card.config.name or item}"
    queues = (Queue(notifications.RECEIVER, Medium.GROUP_CHAT, item),)
    return Service(
        ServiceId(ServiceKind.GROUP_CHAT, item), name, queues, (), not card.config.enabled
    )


def _identity_provider(_: MergedSettings, card: Card) -> Service | None:
    sso = card.config
    if sso.active_issuer is None:
        return None
    return Service(ServiceId(ServiceKind.SSO), "single sign-on", (), (sso.issuer, sso.client_id))


_BY_SECTION: dict[str, Callable[[MergedSettings, Card], Service | None]] = {
    "mail": _mail,
    "webhook": _webhook,
    GROUP_CHAT_SECTION: _group_chat,
    "sso": _identity_provider,
}


def list_services(merged: MergedSettings, devices: Iterable[Device] = ()) -> list[Service]:
    """List the services in the settings, and the push service of each of the ``devices``."""
    services = [
        service._replace(card=card)
        for card in merged.cards.values()
        if card.id.section in _BY_SECTION
        and (service := _BY_SECTION[card.id.section](merged, card))
    ]
    counts = collections.Counter(service.name for service in services)
    services = [
        service._replace(name=f"{service.name} ({service.card.id.item_id})")
        if service.card is not None and counts[service.name] > 1
        else service
        for service in services
    ]
    if merged.config.files.store:
        file_store = ServiceId(ServiceKind.FILE_STORE)
        services.append(Service(file_store, "file store", needs_node=True))
    for list_own in find_declared("settings", "list_services"):
        services += list_own(merged)
    return services + _list_push_services(devices)


def _list_push_services(devices: Iterable[Device]) -> list[Service]:
    services: dict[str, Service] = {}
    for device in devices:
        if device.subscription is not None:
            url = urlsplit(device.subscription.endpoint)
            service = services.get(url.netloc) or Service(
                ServiceId(ServiceKind.PUSH, url.netloc[:MAX_ITEM_CHARS]),
                f"push {_host(url.geturl())}",
                origin=f"{url.scheme}://{url.netloc}",
            )
            queue = Queue(notifications.RECEIVER, Medium.PUSH, device.id)
            services[url.netloc] = service._replace(queues=(*service.queues, queue))
    return [service for _, service in sorted(services.items())]


def _host(url: str) -> str:
    return urlsplit(url).netloc.rpartition("@")[2]
