"""Dependencies of the request handlers."""

import asyncio
from typing import Any, NamedTuple, cast

from prometheus_client import CollectorRegistry

from zmqchat.chat.chat import Chat
from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config
from zmqchat.outbound.outbound import Outbound
from zmqchat.protocol.tokens import Tokens
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.database import Store
from zmqchat.store.db.clock import StoreClock
from zmqchat.tasks import Tasks
from zmqchat.web.auth.access import AccessControl
from zmqchat.web.auth.sso.service import SingleSignOn
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.monitoring.node_status import NodeMonitor


class Services(NamedTuple):
    """The components that the node passes to every handler and feature."""

    settings: LiveSettings
    store: Store
    database_epoch: str  # when it changes, clients must discard their stored data
    clock: StoreClock
    cluster: Cluster
    chat: Chat
    outbound: Outbound
    access: AccessControl
    sso: SingleSignOn
    limiter: Limiter
    registry: CollectorRegistry
    tasks: Tasks
    monitor: NodeMonitor
    tokens: Tokens
    stopping: asyncio.Event  # setting it stops the node, just like SIGTERM
    components: dict[type, Any]  # those of the features, and their joined `FeatureData`, by class

    def component[Component](self, class_: type[Component]) -> Component:
        """Return an object that a feature has declared in its ``components``."""
        return cast("Component", self.components[class_])

    @property
    def config(self) -> Config:
        """The effective configuration. Do not cache the result, since it changes at runtime."""
        return self.settings.config

    @property
    def teams(self) -> TeamDirectory:
        return self.settings.teams
