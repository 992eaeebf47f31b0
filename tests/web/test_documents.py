"""Pages and the files they name, as browsers may keep them."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path

import msgspec
import pytest

from tests.support.client import fetch, until
from tests.web.one_node import config_of, one_node
from zmqchat.config import Node
from zmqchat.node import running
from zmqchat.web import static
from zmqchat.web.other_versions import OtherVersions, PageFile
from zmqchat.web.server.http import compressed


async def test_files_are_kept_until_there_is_another_version(tmp_path: Path) -> None:
    """A page names all its files by their version; by any other address they are asked for anew."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        text = (await fetch(f"{url}/desk")).body.decode()
        files = re.findall(r'"(/pages/[^"]+)"', text)
        assert len(files) > 10
        (version,) = {path.split("/")[2] for path in files}
        for path in files:
            file = await fetch(url + path)
            assert (file.code, file.headers["Cache-Control"].split(", ")[-1]) == (
                200,
                "immutable",
            )
        for other in (files[0].replace(version, "v" + 12 * "0"), "/pages/desk.js"):
            file = await fetch(url + other)
            assert (file.code, file.headers["Cache-Control"]) == (200, "no-cache")
        gone = await fetch(f"{url}/pages/v{12 * '0'}/page-desk.js")
        assert b"location.reload()" in gone.body  # for a page that has them


async def test_nodes_that_change_their_version_do_not_ask_each_other_without_end(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As when their installation is upgraded while they run: each takes the other for old."""
    old, new = ("v" + 12 * digit for digit in "12")
    asked: list[str] = []
    find_file = OtherVersions.file

    async def file(self: OtherVersions, version: str, path: str) -> PageFile | None:
        asked.append(path)
        return await find_file(self, version, path)

    monkeypatch.setattr(OtherVersions, "file", file)
    monkeypatch.setattr(static, "version", lambda: old)
    config = config_of(tmp_path)
    config = msgspec.structs.replace(
        config, nodes=[*config.nodes, Node(name="n2", http="127.0.0.1:0")]
    )
    one, two = config.nodes
    async with running(config, one) as first, running(config, two) as second:
        await asyncio.gather(first.join(), second.join())
        for node in (first, second):
            peers = node.services.cluster.peers
            await until("both", lambda peers=peers: "alive" in peers.heard().values(), str)
            await fetch(f"{node.record.url}/pages/{new}/desk.js")
        monkeypatch.setattr(static, "version", lambda: new)
        asked.clear()
        await fetch(f"{first.record.url}/pages/{old}/desk.js")
        assert len(asked) == 1


async def test_pages_and_files_are_compressed_once(tmp_path: Path) -> None:
    """Not at each request: that would be most of what a node does for it."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        desk = (await fetch(f"{url}/desk")).body.decode()
        paths = ["/desk", "/widget.js", *re.findall(r'"(/pages/[^"]+\.(?:js|css))"', desk)]
        first = [await fetch(url + path) for path in paths]
        before = compressed.cache_info()
        again = [await fetch(url + path) for path in paths]
        after = compressed.cache_info()
        assert [file.body for file in again] == [file.body for file in first]
        shorter = [file for file in again if "X-Consumed-Content-Encoding" in file.headers]
        assert len(shorter) > 10
        assert (after.misses - before.misses, after.hits - before.hits) == (0, len(shorter))


async def test_words_are_named_in_one_language(tmp_path: Path) -> None:
    """In that of the browser, if the pages speak it."""
    async with one_node(tmp_path) as node:
        for accepted, language in (("zh-TW,en;q=0.5", "zh"), ("de, EN-gb", "en"), ("x", "en")):
            headers = {"Accept-Language": accepted}
            page = await fetch(f"{node.record.url}/desk", **headers)
            assert re.findall(r"/i18n/(.*?)\.js", page.body.decode()) == [language]
