"""What sites load: the widget's script, and the page that it puts into a frame."""

import contextlib
import json
import re
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from urllib.parse import quote

import pytest
from tornado.httpclient import AsyncHTTPClient, HTTPResponse

from tests.support.client import DESK, V1Client, answer, fetch
from tests.web.one_node import one_node
from zmqchat.config import Auth, Site
from zmqchat.web.rest.handler import ASSET_HEADERS, SECURITY_HEADERS

ACCOUNTS = Auth(
    mode="accounts",
    sites=[
        Site("shop", None, ["https://shop.example", "https://www.shop.example"]),
        Site("blog", None, ["https://blog.example"]),
    ],
)


@contextlib.asynccontextmanager
async def node_getter(
    folder: Path, auth: Auth
) -> AsyncIterator[Callable[..., Awaitable[HTTPResponse]]]:
    """Run a node, and yield a function that sends GET requests to it."""
    async with one_node(folder, auth=auth) as node:
        yield lambda path, **headers: fetch(node.record.url + path, **headers)


def framed_by(response: HTTPResponse) -> list[str]:
    """Return the origins that a page's policy lets frame it; check that the page agrees."""
    found = re.search(r"frame-ancestors ([^;]*)$", response.headers["Content-Security-Policy"])
    assert found is not None
    sources = found[1].split(" ")
    hosts = re.search(r'<meta name="zmqchat-hosts" content="([^"]*)">', response.body.decode())
    assert hosts is not None
    assert sources == ["'self'", *hosts[1].split()]
    return sources[1:]


@pytest.mark.parametrize(
    ("auth", "query", "hosts"),
    [
        (ACCOUNTS, "?site=shop", ["https://shop.example", "https://www.shop.example"]),
        (ACCOUNTS, "?site=blog", ["https://blog.example"]),
        (ACCOUNTS, "", []),
        (Auth(mode="open"), "?site=anything", ["https://shop.example"]),  # allowed origins
        (Auth(mode="open"), "", ["https://shop.example"]),
    ],
)
async def test_only_the_sites_own_origins_may_frame_its_chat(
    tmp_path: Path, auth: Auth, query: str, hosts: list[str]
) -> None:
    async with node_getter(tmp_path, auth) as get:
        page = await get(f"/chat{query}")
        assert (page.code, framed_by(page)) == (200, hosts)
        text = page.body.decode()
        assert "{{" not in text
        assert re.findall(r'<script type="module" src="/pages/\w+/(.+?)">', text) == [
            "page-framed.js"
        ]
        for name, value in SECURITY_HEADERS.items():
            assert name == "Content-Security-Policy" or page.headers[name] == value


async def test_unknown_site(tmp_path: Path) -> None:
    """The error page cannot be framed and echoes nothing from the URL."""
    async with node_getter(tmp_path, ACCOUNTS) as get:
        page = await get("/chat?site=" + quote("<b>none</b>"))
        assert page.code == 404
        assert page.headers["Content-Security-Policy"].endswith("frame-ancestors 'self'")
        text = page.body.decode()
        assert "There is no chat for a site with this name" in text
        assert "<b>none" not in text
        assert "{{" not in text


@pytest.mark.parametrize(
    ("host", "code"), [("https://shop.example", 200), ("https://blog.example", 404), ("*", 404)]
)
async def test_origin_named_by_the_widget(tmp_path: Path, host: str, code: int) -> None:
    """Any origin may frame the "not listed" notice, but only listed ones the chat."""
    async with node_getter(tmp_path, ACCOUNTS) as get:
        page = await get(f"/chat?site=shop&host={quote(host)}")
        assert page.code == code
        assert page.headers["Content-Security-Policy"].endswith(" *") is (code != 200)
        assert ("page-framed.js" in page.body.decode()) is (code == 200)


@pytest.mark.parametrize("accepted", ["gzip", "gzip, br"])
async def test_a_first_page_view_loads_about_11_kb(tmp_path: Path, accepted: str) -> None:
    """A closed widget loads two scripts. Their bodies count, compressed as the node sends them."""
    async with one_node(tmp_path, auth=ACCOUNTS) as node:
        widget = (await AsyncHTTPClient().fetch(f"{node.record.url}/widget.js")).body.decode()
        (checksum,) = re.findall(r'"checksum":"(\w+)"', widget)
        size = 0
        for path in ("/widget.js", f"/widget-look.js?site=shop&texts={checksum}"):
            response = await AsyncHTTPClient().fetch(
                node.record.url + path,
                headers={"Accept-Encoding": accepted},
                decompress_response=False,
            )
            size += len(response.body)
    assert size <= 11_500


@pytest.mark.parametrize("mode", ["open", "accounts"])
async def test_the_script_knows_the_mode(tmp_path: Path, mode: str) -> None:
    """Neither cluster has a site, but only in open mode may a tag leave it out."""
    async with node_getter(tmp_path, Auth(mode=mode)) as get:
        script = await get("/widget.js")
    assert re.findall(r',location\.origin,"(\w+)"\)', script.body.decode()) == [mode]


async def test_the_script_may_be_loaded_from_anywhere(tmp_path: Path) -> None:
    """No other file may; browsers cache it for a while and then revalidate."""
    async with node_getter(tmp_path, ACCOUNTS) as get:
        script = await get("/widget.js")
        assert script.code == 200
        headers = {**ASSET_HEADERS, "Cross-Origin-Resource-Policy": "cross-origin"}
        for name, value in headers.items():
            assert script.headers[name] == value
        assert re.match(r"(text|application)/javascript", script.headers["Content-Type"])
        assert re.search(rb'\["http://127\.0\.0\.1:\d+"\]', script.body)  # the nodes
        caching = script.headers["Cache-Control"]
        assert re.fullmatch(r"public, max-age=\d+, stale-while-revalidate=\d+", caching)
        assert (await get("/widget.js?site=other&token=x")).body == script.body
        again = await get("/widget.js", **{"If-None-Match": script.headers["Etag"]})
        assert (again.code, again.body) == (304, b"")
        assert again.headers["Cache-Control"] == caching
        module = await get("/pages/customer/host.js")
        assert "Access-Control-Allow-Origin" not in module.headers  # which a module would need


async def test_conversation_head_and_read_marks(tmp_path: Path) -> None:
    """All are zero for a conversation that has not started."""
    async with one_node(tmp_path) as node:
        url = f"{node.record.url}/api/conversations/ann"
        nothing = {"conversation": "ann", "lastSeq": 0, "customerReadSeq": 0, "deskReadSeq": 0}
        assert (await answer(url))["data"] == nothing
        ann = await V1Client("ann").start(node.record.url)
        desk = await V1Client(DESK).start(node.record.url)
        for text in ("one", "two"):
            await desk.say(text, to="ann")
        await ann.wait_for(3, 2)
        await ann.send({"key": 8, "data": {"conversation": "ann", "seq": 1}})
        await ann.wait_for(8)
        for client in (ann, desk):
            await client.close()
        assert (await answer(url))["data"] == {
            "conversation": "ann",
            "lastSeq": 2,
            "customerReadSeq": 1,
            "deskReadSeq": 2,  # writing marks as read
        }
        refused = await fetch(f"{url}%00")
        assert (refused.code, json.loads(refused.body)["error"]) == (400, "bad_name")
