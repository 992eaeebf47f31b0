"""The content of the demo's shop."""

import re
from datetime import UTC, datetime, timedelta

import pytest
from aiohttp import ClientSession

from zmqchat.cli.demo_cluster import running_demo
from zmqchat.demo.shop.content import DATA
from zmqchat.demo.shop.stories import closed_stories
from zmqchat.protocol.names import get_customer_channel


def test_the_history_is_in_the_past_at_any_hour_and_weekday():
    for hours in range(0, 7 * 24, 7):
        stories = list(closed_stories(datetime(2026, 6, 1, tzinfo=UTC) + timedelta(hours=hours)))
        ages = [step.minutes_ago for story in stories for step in story.steps]
        assert 0 < min(ages) < 60
        assert max(ages) > 20 * 24 * 60
        assert len({story.name for story in stories}) == len(stories)


def test_only_chats_are_rated():
    stories = closed_stories(datetime(2026, 6, 1, tzinfo=UTC))
    rated = [one for one in stories if any(step.kind in ("good", "bad") for step in one.steps)]
    assert {story.subject for story in rated} == {""}


def test_the_data_names_only_example_hosts():
    text = "".join(file.read_text(encoding="utf-8") for file in DATA.iterdir())
    assert set(re.findall(r"(?:\w@|//)[\w.-]+\.(\w+)", text)) == {"example"}


@pytest.mark.cluster
async def test_the_desk_is_filled_and_needs_no_setup(tmp_path):
    async with running_demo(tmp_path, print) as demo, ClientSession() as browser:

        async def get(path):
            async with browser.get(f"{demo.chat}/api/{path}") as response:
                return (await response.json())["data"]

        async with browser.get(demo.website) as home:  # the help centre links to it
            assert (home.status, home.url.path) == (200, "/shop")
            assert 'href="/own-chat/"' in await home.text()
        async with browser.get(f"{demo.website}/own-chat/chat.js") as example:
            assert f'url: "{demo.chat}", site: "alder"' in await example.text()
        (await browser.get(f"{demo.website}/desk")).close()
        assert all((await get("setup"))["steps"].values())
        assert await get("notifications") == []
        rows = await get("conversations?list=waiting")
        assert {get_customer_channel(row["conversation"]) for row in rows} == {"", "api", "email"}
        (thread,) = (row for row in rows if row.get("contact") == "ruth.calder@post.example")
        assert thread["lastSeq"] == 4  # the posted mail and its file continue the imported thread
        for name in (thread["conversation"], "alder:emma.lindqvist"):
            orders = await get(f"conversations/{name}/orders")
            assert (len(orders["items"]), orders["emailProof"]) == (2, "verified")
