"""The check of `zmqchat doctor` that asks a node what the proxy at a public URL has reported."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import suppress

import aiohttp

from zmqchat.cli.diagnosis.checks import Finding, warning_finding
from zmqchat.config import Tls
from zmqchat.timeouts import scaled
from zmqchat.web.limits.proxies import PROBLEMS, PROBLEMS_HEADER
from zmqchat.web.server.tls import client_ssl

TIMEOUT_S = scaled(5.0)


def check_proxy_headers(url: str, tls: Tls) -> Iterator[Finding]:
    """Check a URL that answers HTTP. Silence is no proof: a proxy may remove the node's header."""
    reported = asyncio.run(_fetch_problems(url, tls))
    for key, problem in PROBLEMS.items():
        if key in reported:
            yield warning_finding("proxy", f"{url}: {problem.text}", problem.advice)


async def _fetch_problems(url: str, tls: Tls) -> list[str]:
    ssl_context = await client_ssl([url], tls)
    with suppress(aiohttp.ClientError, OSError):
        async with (
            aiohttp.ClientSession(headers={"Origin": url}) as session,
            asyncio.timeout(TIMEOUT_S),
            session.get(f"{url}/livez", ssl=ssl_context, allow_redirects=False) as response,
        ):
            return response.headers.get(PROBLEMS_HEADER, "").split()
    return []
