"""The kinds of messengers on a node, and a `Messenger` for each account in the settings."""

import asyncio
import dataclasses
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from zmqchat.config.cards import CardId
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.accounts import causes, identities
from zmqchat.features.messengers.accounts.resolving import UNKNOWN_KIND, bind_identities, resolve
from zmqchat.features.messengers.interface.context import (
    AccountSettings,
    MessengerContext,
    NodeAccess,
)
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.shared import SharedValues
from zmqchat.features.record import Feature
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import SendResult
from zmqchat.settings.merging import MergedSettings
from zmqchat.store.db.health import ServiceId, ServiceKind
from zmqchat.store.db.health_causes import (
    CodedCause,
)
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

RETRY_S = 5.0
IDLE_S = 86_400.0  # each change of the settings wakes the task


class Messengers:
    """An account's `Messenger` is replaced only when its own settings change."""

    def __init__(self, services: Services) -> None:
        self.kinds: dict[str, type[Messenger]] = {}
        self.verify_task: PeriodicTask = PeriodicTask(
            "verify the messenger accounts",
            self.verify,
            lambda: RETRY_S if self.verify_task.is_failing else IDLE_S,
        )
        self._services = services
        proxy = services.config.outgoing_proxy
        self._node = NodeAccess(
            CheckedHttpClient(internal=False, proxy=proxy),
            CheckedHttpClient(internal=True, proxy=proxy),
            lambda: services.outbound.mailer.base_url,
            services.clock.now_ms,
        )
        self._merged: MergedSettings | None = None  # what the next three were built from
        self._configured: dict[str, Messenger] = {}
        self._active: dict[str, Messenger] = {}
        self._identities: dict[str, str] = {}
        self._refused: set[tuple[str, str]] = set()
        self._verify_lock = asyncio.Lock()
        self._change_callbacks: list[Callable[[], object]] = []
        self._test_callbacks: list[Callable[[str], object]] = []
        self._reporter = Reporter()
        services.settings.on_change(self._announce_change)
        services.monitor.health.add_probe(ServiceKind.MESSENGER_OUT, self._probe)
        services.monitor.health.add_polled(self._list_polled)

    def add_kind(self, class_: type[Messenger]) -> None:
        self.kinds[class_.kind.name] = class_
        self._announce_change()

    async def close(self) -> None:
        await self._node.public_client.close()
        await self._node.internal_client.close()

    # Accounts.

    @property
    def accounts(self) -> Mapping[str, Messenger]:
        """The accounts that are enabled and usable, by id."""
        self._update()
        return self._active

    @property
    def configured(self) -> Mapping[str, Messenger]:
        """Also the paused and unusable accounts, whose secrets may be empty."""
        self._update()
        return self._configured

    def require(self, account_id: str) -> Messenger:
        """Return the account that a request is for, or raise `Refused`."""
        if messenger := self.accounts.get(account_id):
            return messenger
        if account_id in self._services.settings.merged.cards_in("messenger"):
            raise Refused(ErrorCode.UNAVAILABLE, "the channel is paused or not fully set up")
        raise Refused(ErrorCode.NOT_FOUND, "unknown messenger account")

    def on_change(self, callback: Callable[[], object]) -> None:
        """Call a function whenever the kinds or the accounts may have changed."""
        self._change_callbacks.append(callback)

    async def verify(self) -> None:
        """Stop each account that nodes.yaml or an import has turned into another one."""
        async with self._verify_lock:
            if not self.configured:
                return
            store, sources = self._services.store, self._services.settings.sources
            stored, refused = await store.read(identities.read), set()
            if self._identities.items() - stored.items():
                refused = await store.write(bind_identities, sources, self.kinds)
            if refused != self._refused:
                self._refused = refused
                self._announce_change()

    def _announce_change(self) -> None:
        self._merged = None
        if self.configured:
            self.verify_task.run_soon()
        for callback in self._change_callbacks:
            callback()

    def _update(self) -> None:
        """Runs on each use, since other components may learn of new settings before this one."""
        if (merged := self._services.settings.merged) is self._merged:
            return
        settings, self._identities = resolve(merged, self.kinds, self._refused)
        self._configured = {key: self._keep_or_create(one) for key, one in settings.items()}
        self._active = {
            key: self._configured[key]
            for key, one in settings.items()
            if one.config.enabled and not one.problem
        }
        self._merged = merged

    def _keep_or_create(self, settings: AccountSettings) -> Messenger:
        existing = self._configured.get(settings.config.id)
        if existing is not None and existing.context.settings == settings:
            return existing
        shared = SharedValues(
            self._services.store,
            self._services.settings.sources.cipher,
            self._node.now_ms,
            CardId("messenger", settings.config.id),
            repr(sorted(settings.values.items())),
        )
        return self.kinds[settings.kind.name](MessengerContext(settings, self._node, shared))

    # Health.

    def on_tested(self, callback: Callable[[str], object]) -> None:
        """Call a function with an account's id when it passes an admin's test on this node."""
        self._test_callbacks.append(callback)

    def note_tested(self, account_id: str) -> None:
        for callback in self._test_callbacks:
            callback(account_id)

    def note_receiving(self, account_id: str, error: Exception | None) -> None:
        """Record and log a result. A polled account fails if it has none for three minutes."""
        if (messenger := self.configured.get(account_id)) is None:
            return
        cause = CodedCause("", "")
        if error is not None:
            cause = causes.to_cause(causes.describe(messenger.context, error))
        self._reporter.report(
            self._services.store.health.begin(ServiceKind.MESSENGER, account_id),
            f"messenger {account_id} (receiving)",
            SendResult(ok=error is None, status=None, response=cause.text),
            cause.code,
        )

    def _list_polled(self) -> list[ServiceId]:
        accounts = self.accounts.items()
        return [
            ServiceId(ServiceKind.MESSENGER, key) for key, one in accounts if one.kind.is_polled
        ]

    async def _probe(self, account_id: str) -> CodedCause | None:
        if (messenger := self.configured.get(account_id)) is None:
            return causes.to_cause(UNKNOWN_KIND)
        problem = await causes.run_check(messenger.context, messenger.probe)
        return None if problem is None else causes.to_cause(problem)


@dataclasses.dataclass(frozen=True, kw_only=True)
class MessengerFeature(Feature):
    """The feature of one messenger. Commands find its class here, without a node."""

    messenger: type[Messenger]


def messenger_feature(class_: type[Messenger], **additions: Any) -> Feature:
    """Return the ``FEATURE`` of a messenger's folder; ``additions`` are fields of `Feature`."""
    feature = MessengerFeature(messenger=class_, **additions)

    def components(services: Services) -> Iterator[object]:
        services.component(Messengers).add_kind(class_)
        yield from feature.components(services)

    return dataclasses.replace(feature, components=components)
