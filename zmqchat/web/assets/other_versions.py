"""Page files of other versions, for rolling upgrades behind a load balancer.

A load balancer may route a page request to one node, and the requests for its scripts and styles to
a node running a different version. The second node then fetches the files from a peer with the
requested version. A node finds out a peer's version by requesting ``/favicon.ico``, which redirects
to a versioned URL. It repeats this only after the peer has restarted.
"""

import asyncio
import logging
import re
import time
from typing import NamedTuple, cast

from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.members import Health
from zmqchat.config import Tls
from zmqchat.store.db.records import NodeRecord
from zmqchat.timeouts import scaled
from zmqchat.web.monitoring.node_client import HttpResponse, send_to_all

VERSION_TIMEOUT_S = scaled(1.0)  # short, since the lookup delays a page response
FILE_TIMEOUT_S = scaled(5.0)
# Marks a request from another node. Such requests are served from local files only.
PEER_HEADER = "X-Zmqchat-Node"
RETRY_AFTER_S = 60.0
MAX_FILES = 500  # a version has about a hundred files

log = logging.getLogger(__name__)

_ICON = re.compile(r"/pages/(v[0-9a-f]{12})/icon\.svg")  # redirect target of /favicon.ico

_Incarnation = tuple[int, int]  # one run of a node: its number and start time


class PageFile(NamedTuple):
    """A file received from another node."""

    content_type: str
    body: bytes


class OtherVersions:
    """The page files of a node's live peers."""

    def __init__(self, cluster: Cluster, tls: Tls) -> None:
        self._peers = cluster.peers
        self._tls = tls
        self._versions: dict[_Incarnation, str] = {}
        self._retry_at: dict[_Incarnation, float] = {}  # when to retry unresponsive peers
        self._files: dict[str, PageFile] = {}
        self._lock = asyncio.Lock()

    async def any_peer_differs_from(self, own_version: str) -> bool:
        """Whether any live peer has a different version of the pages."""
        return any(version != own_version for version, _ in await self._peer_versions())

    async def file(self, version: str, path: str) -> PageFile | None:
        """Fetch a file by its full path from a peer running ``version``, or return None."""
        if path in self._files:
            return self._files[path]
        for peer_version, node in await self._peer_versions():
            if (
                peer_version == version
                and (file := await _fetch(node, path, self._tls)) is not None
            ):
                if len(self._files) >= MAX_FILES:
                    del self._files[next(iter(self._files))]
                self._files[path] = file
                return file
        return None

    async def _peer_versions(self) -> list[tuple[str, NodeRecord]]:
        """Return the live peers with their versions, fetching any version not yet known."""
        health = self._peers.health_by_name()
        live = {
            (record.number, record.incarnation): record
            for record in self._peers.live_records()
            if health.get(record.name) == Health.ALIVE.value
        }
        async with self._lock:
            now = time.monotonic()
            unknown = [
                incarnation
                for incarnation in live
                if incarnation not in self._versions and now >= self._retry_at.get(incarnation, 0)
            ]
            versions = await asyncio.gather(
                *(_fetch_version(live[key], self._tls) for key in unknown)
            )
            for key, version in zip(unknown, versions, strict=True):
                if version is None:
                    self._retry_at[key] = now + RETRY_AFTER_S
                else:
                    self._versions[key] = version
        return [(self._versions[key], live[key]) for key in live if key in self._versions]


async def _fetch_version(node: NodeRecord, tls: Tls) -> str | None:
    response = await _get(node, "/favicon.ico", VERSION_TIMEOUT_S, tls)
    match = _ICON.fullmatch("" if response is None else response.headers.get("Location", ""))
    return None if match is None else match[1]


async def _fetch(node: NodeRecord, path: str, tls: Tls) -> PageFile | None:
    response = await _get(node, path, FILE_TIMEOUT_S, tls)
    # A file is marked as immutable only if it belongs to the version that the peer runs.
    if response is None or "immutable" not in response.headers.get("Cache-Control", ""):
        return None
    return PageFile(response.headers["Content-Type"], response.body)


async def _get(node: NodeRecord, path: str, timeout_s: float, tls: Tls) -> HttpResponse | None:
    """Send a GET request to a node; return None if it does not respond."""
    headers = {PEER_HEADER: "1", "Accept-Encoding": "identity"}  # compressing would delay a page
    (response,) = await send_to_all(
        [node], path, headers, timeout_s=timeout_s, tls=tls, follow_redirects=False
    )
    if response.problem:
        log.info("cannot fetch static files from %s: %s", node.name, response.problem)
    return cast("HttpResponse | None", response.data)
