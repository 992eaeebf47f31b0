"""Agents with individual accounts, on nodes in accounts mode."""

import itertools
from collections.abc import Iterator
from contextlib import contextmanager
from urllib.parse import urlsplit

from msgspec.structs import replace
from playwright.sync_api import Page, Route

from tests.support.accounts import PASSWORD, cheap_hashes
from tests.support.browser.pages import ADDRESSES, DeskPage, Prepare, Windows
from tests.support.browser.peers import Peer
from tests.support.client import DESK
from tests.support.cluster_processes import DEFAULTS, ClusterProcesses
from zmqchat.config.sections.data import Masking
from zmqchat.features.announcements import queries as announcements
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Recipients, Role
from zmqchat.protocol.tokens import Purpose, Ticket, Tokens
from zmqchat.store.accounts import accounts
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import Transactions, open_database


class Staff:
    """The agents of a cluster."""

    def __init__(self, cluster: ClusterProcesses) -> None:
        self.cluster = cluster
        self._numbers = itertools.count(1)

    @property
    def urls(self) -> list[str]:
        return self.cluster.urls

    def hire(
        self, display_name: str, password: str | None = PASSWORD, role: Role = Role.AGENT
    ) -> str:
        """Create an account and return its name."""
        name = f"{display_name.lower()}-{next(self._numbers)}"
        with cheap_hashes(), self.transactions() as transactions:
            accounts.add_user(
                transactions, name, role=role, display_name=display_name, password=password
            )
        return name

    def link(self, name: str) -> str:
        with self.transactions() as transactions:
            return accounts.create_link(transactions, name)

    def sign_in(self, page: Page, name: str, *, node: int = 0) -> None:
        """Give a page an agent's cookie, without loading anything."""
        url = f"{self.urls[node]}/api/sign-in"
        response = page.request.post(url, data={"link": self.link(name)})
        assert response.ok, response.text()

    def desk(
        self, windows: Windows, name: str, *, node: int = 0, prepare: Prepare | None = None
    ) -> DeskPage:
        """Sign an agent in at a node and open the desk."""
        return windows.desk(self.urls[node], prepare=self._signing_in(name, node, prepare))

    def page(
        self, windows: Windows, name: str, path: str, *, prepare: Prepare | None = None
    ) -> Page:
        """Sign an agent in at the first node and open a page there."""
        return windows.page(self.urls[0] + path, prepare=self._signing_in(name, 0, prepare))

    def _signing_in(self, name: str, node: int, prepare: Prepare | None) -> Prepare:
        def sign_in_and_prepare(page: Page) -> None:
            self.sign_in(page, name, node=node)
            if prepare is not None:
                prepare(page)

        return sign_in_and_prepare

    def steer(self, page: Page, node: str) -> None:
        """Send a page's WebSocket to the node with this URL, until `unpin`.

        A node offers only the less loaded one, so its ticket is signed again for this one.
        """
        with self.transactions() as transactions:
            tokens = Tokens(nodes.cluster_secret(transactions), DEFAULTS["cluster"])
            (record,) = (r for r in nodes.list_registered(transactions.database) if r.url == node)

        def answer(route: Route) -> None:
            response = route.fetch()
            body = response.json()
            if body["data"] is not None:
                address = urlsplit(body["data"])
                offered = tokens.read(Purpose.TICKET, Ticket, address.query.partition("=")[2], 0)
                ticket = replace(offered, node=record.number, inc=record.incarnation)
                query = f"ticket={tokens.make(Purpose.TICKET, ticket)}"
                body["data"] = address._replace(netloc=urlsplit(node).netloc, query=query).geturl()
            route.fulfill(response=response, json=body)

        page.route(ADDRESSES, answer)

    def peer(self, windows: Windows, name: str) -> Peer:
        """Sign an agent in and connect without a page."""
        return windows.peers.agent(self.urls[0], self.link(name))

    def set_password(self, name: str, password: str) -> None:
        with self.transactions() as transactions:
            accounts.set_password(transactions, name, password)

    def disable(self, name: str) -> None:
        with self.transactions() as transactions:
            accounts.disable_user(transactions, name)

    def enable(self, name: str) -> None:
        with self.transactions() as transactions:
            accounts.enable_user(transactions, name)

    def announce(self, text: str, to: Recipients) -> None:
        with self.transactions() as transactions:
            announcements.add(transactions, text, to)

    def erase(self, name: str) -> None:
        with self.transactions() as transactions:
            privacy.erase(transactions, DATA, name, desk=DESK)

    def execute(self, statement: str, *values: object) -> None:
        """Run an SQL statement behind the nodes' back."""
        with self.transactions() as transactions:
            transactions.database.execute_sql(statement, values)

    @contextmanager
    def transactions(self) -> Iterator[Transactions]:
        with open_database(f"sqlite:///{self.cluster.database}", masking=Masking()) as transactions:
            yield transactions


def fill_in(page: Page, name: str, password: str = PASSWORD) -> None:
    page.get_by_label("User name or e-mail address", exact=True).fill(name)
    page.get_by_label("Password", exact=True).fill(password)
    page.keyboard.press("Enter")


def click_sign_out(page: Page) -> None:
    """Choose "Sign out" in the header's menu."""
    page.locator("#settings-button .avatar").wait_for()
    button = page.get_by_role("button", name="Sign out", exact=True)
    if not button.is_visible():
        page.get_by_role("button", name="Personal settings").click()
    button.click()
