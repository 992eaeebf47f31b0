"""Sets up authentication and access control from the configuration.

In auth mode "accounts", users are authenticated. Mode "open" trusts the name that a client sends.
"""

from typing import NamedTuple

from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config
from zmqchat.protocol.tokens import SiteTokens, Tokens
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db.clock import StoreClock
from zmqchat.tasks import Tasks
from zmqchat.web.auth.audit_trail import AuditTrail
from zmqchat.web.auth.authentication import ClientAuthenticator, CustomerPolicy, OpenAuthenticator
from zmqchat.web.auth.origins import FrameAncestors, Origins
from zmqchat.web.auth.scoped_authentication import ScopedAuthenticator
from zmqchat.web.auth.second_factor.challenges import SecondFactors
from zmqchat.web.auth.sign_in import SignIns
from zmqchat.web.auth.token_authentication import TokenAuthenticator
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.limits.proxies import Operators, Proxies


class AccessControl(NamedTuple):
    """Authentication, allowed origins, and access to a node's monitoring routes."""

    authenticator: ClientAuthenticator
    sign_ins: SignIns | None  # None in open mode
    frame_ancestors: FrameAncestors  # origins that may embed the customer page
    origins: Origins  # origins that may use REST and WebSockets
    operators: Operators
    proxies: Proxies
    audit_trail: AuditTrail
    scoped: ScopedAuthenticator | None = None  # None in open mode


def make_access(
    settings: LiveSettings,
    store: Store,
    cluster: Cluster,
    proxies: Proxies,
    limiter: Limiter,
    tokens: Tokens,
    tasks: Tasks,
    clock: StoreClock,
) -> AccessControl:
    config = settings.config
    auth, desk = config.auth, config.support.account
    audit_trail = AuditTrail(store, proxies, tasks)
    listed_urls = [
        config.node_url(node)
        for node in config.nodes
        if node.name != cluster.peers.own.name
        and (node.url or (node.http_address.port and not node.http_address.is_wildcard))
    ]
    origins = Origins(cluster.peers.all_urls, settings, proxies, listed_urls)
    operators = Operators(
        config.operator_networks, proxies, cluster.peers.all_urls, tokens, clock.now_ms
    )
    if auth.mode == "open":
        frame_ancestors = FrameAncestors(None, config.allowed_origins)
        return AccessControl(
            OpenAuthenticator(desk), None, frame_ancestors, origins, operators, proxies, audit_trail
        )
    customers = CustomerPolicy(auth.identity, settings.site_secrets)
    site_tokens = SiteTokens(settings.site_secrets)
    authenticator = TokenAuthenticator(
        tokens,
        store,
        desk,
        cluster.peers.own,
        now_ms=clock.now_ms,
        customers=customers,
        settings=settings,
        is_secure=proxies.is_secure,
    )
    factors = SecondFactors(
        authenticator, tokens, store, settings, audit_trail, limiter, now_ms=clock.now_ms
    )
    sign_ins = SignIns(
        authenticator,
        store,
        customers,
        site_tokens,
        audit_trail,
        limiter,
        factors=factors,
        now_ms=clock.now_ms,
    )
    frame_ancestors = FrameAncestors(_origins_by_site(config))

    def apply_settings() -> None:
        customers.update(settings.config.auth.identity, settings.site_secrets)
        site_tokens.update(settings.site_secrets)
        frame_ancestors.update(_origins_by_site(settings.config))

    settings.on_change(apply_settings)
    scoped = ScopedAuthenticator(authenticator, store, settings, clock.now_ms)
    return AccessControl(
        authenticator, sign_ins, frame_ancestors, origins, operators, proxies, audit_trail, scoped
    )


def _origins_by_site(config: Config) -> dict[str, list[str]]:
    return {site.name: site.origins for site in config.auth.sites}
