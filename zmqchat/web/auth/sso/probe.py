"""Tests the identity provider without a user, for the health check and for `zmqchat doctor`."""

import asyncio
import time

from zmqchat.outbound.outbound import CheckedHttpClient
from zmqchat.settings.merging import SSO, MergedSettings
from zmqchat.timeouts import scaled
from zmqchat.web.auth.sso.provider import IdentityProvider
from zmqchat.web.auth.sso.tokens import SsoError

TIMEOUT_S = scaled(10.0)


async def probe(merged: MergedSettings) -> str | None:
    """Try the discovery document, the keys and the token endpoint. Return the cause of a failure.

    Nothing is cached between probes.
    """
    config, proxy = merged.config.sso, merged.config.outgoing_proxy
    async with CheckedHttpClient(internal=config.internal, proxy=proxy) as http:
        provider = IdentityProvider(config, merged.cards[SSO].secret, http, time.time)
        try:
            async with asyncio.timeout(TIMEOUT_S):
                await provider.check_client()
        except SsoError as error:
            return error.detail
        except TimeoutError:
            return f"timeout: no response from {config.issuer} within {TIMEOUT_S:g} s"
    return None
