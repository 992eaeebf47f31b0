"""Two nodes that browsers reach through proxies, and the faults of both."""

import random
import re
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.support.cluster_processes import ClusterProcesses, Config
from tests.support.smtp_sink import Sink
from tests.tools.faults.browsers.database import MARK
from tests.tools.faults.browsers.post_office import make_mailbox
from tests.tools.faults.links import HOST, Link, Network, RequestFault, Way

REQUEST_FAULTS = ("delay-request", "delay-response", "lose-request", "lose-response")
BROWSER_FAULTS = (*REQUEST_FAULTS, "refuse-request", "reload", "kill-node", "smtp-outage")
DELAYS_S = (0.7, 1.5, 5.0)  # the last exceeds the pages' timeout
# Pages and scripts are spared: without them, there is only the browser's error page to test.
CHANCES = {
    re.compile(rb"POST [^ ?]+"): 0.4,
    re.compile(rb"GET /(api|chatMsg)/[^ ?]+"): 0.1,
    re.compile(rb"(?=[\x81\xc1])"): 0.05,  # a WebSocket text frame, plain or compressed
}
REFUSAL = b"HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Length: 7\r\n\r\nBlocked"


class Journal:
    """The steps and faults of a run, in order."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.faults: Counter[str] = Counter()
        self._began = time.monotonic()

    def add(self, text: str) -> None:
        self.lines.append(f"{time.monotonic() - self._began:6.1f} {text}")

    def add_fault(self, name: str, target: str) -> None:
        self.faults[name] += 1
        self.add(f"    {name}: {target}")


class FaultyCluster:
    """Each node's public URL is that of its proxy, so a failover bypasses no fault."""

    def __init__(
        self, folder: Path, network: Network, mail_server: Sink, journal: Journal, seed: int
    ) -> None:
        self.mail_server = mail_server
        self._smtp = network.link(f"{HOST}:{mail_server.port}")
        self._is_smtp_down = False
        self._direct_urls: dict[str, str] = {}
        self.processes = ClusterProcesses(
            folder,
            keep_ports=True,
            own_config=self._behind_proxies,
            auth={"mode": "accounts"},
            mail={"internal": True},
            mailboxes=[make_mailbox(self._smtp.address)],
        )
        self.dead_node: str | None = None
        self.refused_marks: set[str] = set()  # for good, even after the other faults have stopped
        self._stalled_mark: str | None = None
        self._network = network
        self._journal = journal
        self._links: dict[str, Link] = {}
        self._faults: Sequence[str] = ()
        self._chance = random.Random(f"requests {seed}")

    def disturb(self, faults: Sequence[str]) -> None:
        """From now on, requests suffer these faults."""
        self._faults = [name for name in faults if name in REQUEST_FAULTS]

    @contextmanager
    def stall(self, mark: str) -> Iterator[None]:
        """Lose every request that contains a mark."""
        self._stalled_mark = mark
        try:
            yield
        finally:
            self._stalled_mark = None

    def kill(self, node: str) -> None:
        self.processes.kill(node)
        self.dead_node = node
        self._journal.add_fault("kill-node", node)

    def restart(self) -> None:
        if self.dead_node is not None:
            self.processes.start(self.dead_node)
            self._journal.add(f"    {self.dead_node} is back")
            self.dead_node = None

    def set_smtp(self, *, is_down: bool) -> None:
        if is_down == self._is_smtp_down:
            return
        self._is_smtp_down = is_down
        if is_down:
            self._smtp.cut()
            self._journal.add_fault("smtp-outage", "the mail server")
        else:
            self._smtp.heal()
            self._journal.add("    the mail server is back")

    @property
    def direct_url(self) -> str:
        """A running node, without its proxy."""
        return next(url for name, url in self._direct_urls.items() if name != self.dead_node)

    def serves(self, url: str) -> bool:
        return self.dead_node is None or self._links[self.dead_node].address not in url

    def _behind_proxies(self, _name: str, config: Config) -> Config:
        for node in config["nodes"]:
            name = node["name"]
            if name not in self._links:
                self._direct_urls[name] = f"http://{node['http']}"
                self._links[name] = self._network.link(node["http"])
                self._links[name].choose_fault = self._choose_fault
            node["url"] = f"http://{self._links[name].address}"
        return config

    def _choose_fault(self, data: bytes) -> RequestFault | None:
        marks = MARK.findall(data.decode("latin-1"))
        if self._stalled_mark in marks:
            return RequestFault(Way.OUT)
        # Only the newest mark counts, so a text passes once its author has changed it.
        newest = max(marks, key=lambda mark: (len(mark), mark), default="")
        if newest in self.refused_marks:
            self._journal.add_fault("refuse-request", newest)
            return RequestFault(Way.OUT, refusal=REFUSAL)
        return self._choose_random_fault(data)

    def _choose_random_fault(self, data: bytes) -> RequestFault | None:
        faults = self._faults  # the main thread may replace them
        for pattern, chance in CHANCES.items():
            request = pattern.match(data)
            if faults and request and self._chance.random() < chance:
                name = self._chance.choice(faults)
                delay_s = self._chance.choice(DELAYS_S) if name.startswith("delay") else None
                target = request[0].decode() or "WebSocket frame"
                self._journal.add_fault(name, f"{target}, {delay_s} s" if delay_s else target)
                return RequestFault(Way.OUT if name.endswith("request") else Way.IN, delay_s)
        return None
