"""A site that embeds the chat, with a separate origin, users and server."""

import contextlib
import itertools
import json
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jwt
from playwright.sync_api import FrameLocator, Locator, Page, expect

from tests.support.accounts import PASSWORD, cheap_hashes
from tests.support.browser.contexts import DENY, NODE_HOST, SHOP_HOST
from tests.support.browser.pages import DeskPage, Windows, open_contact_form
from tests.support.browser.traffic import wait_for
from tests.support.cluster_processes import ClusterProcesses, OwnArgv
from tests.support.ports import group_ports
from tests.support.processes import Process
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

SECRET = "s" * 32
AGENT = "anna"
EVENTS = ("ready", "open", "close", "message", "unread", "status", "availability", "error")

# Only what the documentation requires, so that the tests prove it is sufficient.
POLICY = "default-src 'none'; script-src 'nonce-n' {chat}; frame-src {nodes}; img-src data:"
STUB = """window.zmqchat = window.zmqchat || function () {
      (zmqchat.q = zmqchat.q || []).push(arguments);
    };"""
PAGE = """<!doctype html>
<html lang="{lang}">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta http-equiv="Content-Security-Policy" content="{policy}">
  <title>The shop</title>
  <link rel="icon" href="data:,">
  <script nonce="n">
    {stub}
    window.said = [];
    for (const event of {events}) zmqchat("on", event, (detail) => said.push([event, detail]));
    {calls}
  </script>
  <script async src="{chat}/widget.js" {data}></script>
</head>
<body><main><h1>The shop</h1><button id="own">A button of the shop</button></main></body>
</html>
"""

DENY_FRAMES = f"if (window !== top) {{ {DENY} }}"
RECORD_CLOSE = """(root) => {
    delete root.dataset.closed;
    addEventListener("message", ({ data }) => {
        if (data.type === "close") root.dataset.closed = "";
    });
}"""

_page_numbers = itertools.count(1)  # the browser may have cached an earlier site on the same port


class Website:
    """A site served by a real HTTP server, and the cluster whose chat it embeds."""

    def __init__(self, folder: Path, port: int) -> None:
        self.origin = f"http://{SHOP_HOST}:{port}"
        self.foreign_origin = f"http://{NODE_HOST}:{port}"  # same pages, unlisted origin
        self.chat = ""
        self.nodes: list[str] = []
        self._folder = folder

    def settings(self, **auth: Any) -> dict[str, Any]:
        """This site's settings for a nodes.yaml in the same folder as its secret."""
        site = {"name": "shop", "secret_file": "shop.secret", "origins": [self.origin]}
        return {"mode": "accounts", "sites": [site], **auth}

    def put(self, text: str) -> str:
        path = f"/page{next(_page_numbers)}.html"
        (self._folder / path[1:]).write_text(text, encoding="utf-8")
        return path

    def page(self, calls: str = "", *, data: str = 'data-site="shop"', lang: str = "en") -> str:
        """Create a page that makes calls before the widget has loaded; return its path."""
        policy = POLICY.format(chat=self.chat, nodes=" ".join(self.nodes))
        filled = {"policy": policy, "stub": STUB, "chat": self.chat}
        events = json.dumps(EVENTS)
        return self.put(PAGE.format(**filled, events=events, calls=calls, data=data, lang=lang))


@contextlib.contextmanager
def shop_server(folder: Path, port_group: str | None = None) -> Iterator[Website]:
    """Serve a folder as a site's server would."""
    pages = folder / "pages"
    pages.mkdir()
    (port,) = group_ports(f"{port_group}/site", 1) if port_group else (0,)
    argv = (sys.executable, "-u", "-m", "http.server", str(port), "--bind", "127.0.0.1")
    with Process(folder / "shop.log", (*argv, "--directory", str(pages))) as process:
        yield Website(pages, int(process.expect(r"Serving HTTP on 127\.0\.0\.1 port (\d+) .*")[1]))


@contextlib.contextmanager
def shop_and_cluster(
    folder: Path,
    *,
    port_group: str | None = None,
    own_argv: OwnArgv | None = None,
    role: Role = Role.AGENT,
    **settings: object,
) -> Iterator[tuple[Website, ClusterProcesses]]:
    """Run a site's server and two nodes in accounts mode, with an agent."""
    (folder / "shop.secret").write_text(SECRET)
    with (
        shop_server(folder, port_group) as shop,
        ClusterProcesses(
            folder,
            nodes=2,
            port_group=port_group,
            own_argv=own_argv,
            auth=shop.settings(),
            **settings,
        ) as cluster,
    ):
        with cheap_hashes(), open_database(f"sqlite:///{cluster.database}") as transactions:
            accounts.add_user(
                transactions, AGENT, role=role, display_name="Anna", password=PASSWORD
            )
        shop.nodes = cluster.urls
        shop.chat = shop.nodes[0]
        yield shop, cluster


def token_of(user: str, name: str, *, secret: str = SECRET) -> str:
    claims = {"iss": "shop", "sub": user, "name": name, "exp": int(time.time()) + 120}
    return jwt.encode(claims, jwt.Key.load(secret, "HS256"))


def who(user: str, name: str, **options: str) -> str:
    """Build the argument that a host page passes to ``identify``."""
    return json.dumps({"id": user, "name": name, "token": token_of(user, name, **options)})


def signed_in_desk(windows: Windows, url: str) -> DeskPage:
    def sign_in(page: Page) -> None:
        credentials = {"name": AGENT, "password": PASSWORD}
        response = page.request.post(f"{url}/api/sign-in", data=credentials)
        assert response.ok, response.text()

    desk = windows.desk(url, prepare=sign_in)
    expect(desk.total).to_contain_text("online")
    return desk


class Widget:
    """The widget on a page of the site."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.launcher = page.locator("zmqchat-widget button[aria-expanded]")
        self.cover = page.locator("zmqchat-widget section")  # shown while the chat loads
        self.card = page.locator("zmqchat-widget aside")  # previews an unread answer
        self.iframe = page.locator("zmqchat-widget iframe")
        self.frame: FrameLocator = page.frame_locator("zmqchat-widget iframe")
        self.name = self.frame.locator("#reach-name")
        self.box = self.frame.locator("#text")
        self.status = self.frame.locator("#status")

    @property
    def user(self) -> str:
        """The customer's account, from the identity that the host page stores."""
        (key,) = (key for key in self.kept() if key.endswith("zmqchat-identity"))
        return str(self.page.evaluate("(key) => JSON.parse(localStorage[key]).user", key))

    def call(self, *call: object) -> None:
        """Call the widget, as a script of the page does."""
        self.page.evaluate("(call) => zmqchat(...call)", list(call))

    def enter(self, name: str) -> None:
        """Open the chat, and give a name."""
        self.launcher.click()
        open_contact_form(self.frame)
        self.name.fill(name)
        self.name.press("Enter")
        expect(self.name).to_be_hidden()

    def close(self) -> None:
        """Close the chat, and wait until its frame has been notified."""
        root = self.frame.locator("html")
        root.evaluate(RECORD_CLOSE)
        self.launcher.click()
        expect(root).to_have_attribute("data-closed", "")

    def is_new(self) -> None:
        """Wait for the empty chat of a new visitor."""
        expect(self.box).to_be_visible()
        expect(self.frame.locator(".message")).to_have_count(0)

    def say(self, text: str) -> None:
        """Write a message, and wait until it is stored."""
        expect(self.box).to_be_visible()  # unlike `fill`, this survives the retry of a slow frame
        self.box.fill(text)
        self.box.press("Enter")
        self.sees(text)

    def bubble(self, text: str) -> Locator:
        return self.frame.locator(".message", has_text=text)

    def sees(self, text: str) -> None:
        expect(self.bubble(text)).to_have_count(1)
        expect(self.bubble(text)).to_have_attribute("data-state", "stored")

    def said(self, event: str) -> list[Any]:
        found: list[Any] = self.page.evaluate(
            "(event) => said.filter(([name]) => name === event).map(([, detail]) => detail)", event
        )
        return found

    def wait_for(self, event: str, count: int = 1) -> list[Any]:
        """Wait until the page has received this many events, and return them."""
        wait_for(self.page, count, lambda: self.said(event))
        return self.said(event)

    def is_labelled(self, label: str) -> None:
        expect(self.launcher).to_have_attribute("aria-label", label)

    def kept(self) -> list[str]:
        keys: list[str] = self.page.evaluate(
            "() => [...Object.keys(localStorage), ...Object.keys(sessionStorage)]"
            ".filter((key) => key.startsWith('zmqchat'))"
        )
        return keys


def open_page(windows: Windows, address: str, *, script: str = DENY_FRAMES) -> Widget:
    """Open a page of the site, where frames of other sites are denied storage."""
    return Widget(windows.page(address, prepare=lambda page: page.add_init_script(script)))
