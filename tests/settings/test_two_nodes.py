"""Every setting is changed on one node, and takes effect on another."""

from __future__ import annotations

import asyncio
import contextlib
import datetime
import time

import jwt

from tests.settings.admin import admin_node
from tests.support.accounts import ask, connected, visitor
from tests.support.client import until
from zmqchat.config import Node
from zmqchat.config.cards import DEFAULTS, CardId, shop_keys
from zmqchat.protocol.client_events import Key
from zmqchat.settings import editing, live


def hours(zone, shift, day_off):
    days = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
    closed = datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(days=day_off)
    return {
        "hours.weekdays": "9:00-17:00",
        "hours.time_zone": zone,
        **{f"hours.{day}": shift for day in days},
        "hours.closed": [closed.isoformat()],
    }


# Each of these changes the page that customers get.
VISIBLE = {
    "support/-": {"visits": False, **hours("Europe/Berlin", "8:00-12:00", 4)},
    "site/shop": {
        "origins": ["https://shop.example"],
        "look.name": "Tent Shop",
        "look.colour": "#2f6b3a",
        "look.logo": "https://shop.example/logo.png",
        "look.greeting": {"en": "Hello", "de": "Hallo"},
        "look.position": "left",
        "look.theme": "dark",
        "language": "de",
        "away_message": {"en": "Back soon"},
        "contact.ask": "required",
        "contact.when": "before",
        "contact.question": {"en": "Who are you?"},
        **hours("Asia/Shanghai", "10:00-14:00", 6),
    },
    "files/-": {"types": []},
    "auth/-": {"identity": "off"},
}
# Any node may do the work for these; the tests of outbound and retention check its results.
BACKGROUND = {
    "mail/-": {
        "server": "mail.invalid:465",
        "security": "tls",
        "sender": "chat@shop.example",
        "user": "chat",
        "name": "Tents",
        "colour": "#112233",
        "after_s": 60,
        "url": "https://chat.example",
    },
    "webhook/crm": {"url": "https://crm.invalid/hook", "events": ["done"], "paused": True},
    "retention/-": {"conversations_days": 90, "files_days": 30, "audit_days": 365},
}


@contextlib.asynccontextmanager
async def two_nodes(folder):
    async with (
        admin_node(folder) as first,
        admin_node(folder, nodes=[Node("n2", "127.0.0.1:0")]) as second,
    ):
        yield first, second


async def synchronized(first, second):
    await until(
        "equal settings",
        lambda: first.settings.merged.cards == second.settings.merged.cards,
        lambda: second.settings.config,
    )


def test_every_setting_has_an_example():
    examples = {card.split("/")[0]: set(values) for card, values in (VISIBLE | BACKGROUND).items()}
    assert examples == {section: set(shop_keys(section)) for section in DEFAULTS}


async def test_each_setting_reaches_the_other_node_over_the_mesh(tmp_path, monkeypatch):
    monkeypatch.setattr(live, "POLL_S", 3600)
    asyncio.get_running_loop().set_debug(False)  # too slow for this many requests
    async with two_nodes(tmp_path) as (first, second):
        client = await connected(second.url, await visitor(second.url))

        async def page_after(card, changes):
            await first.change(card, changes)
            await synchronized(first, second)
            response = await ask(f"{second.url}/chat?site=shop")
            assert response.code == 200
            return response.body

        page = await page_after("site/shop", {})
        assert await page_after("site/shop", {}) == page
        for card, values in VISIBLE.items():
            for path, value in values.items():
                before, page = page, await page_after(card, {path: value})
                assert page != before, (card, path)

        for card, values in BACKGROUND.items():
            await first.change(card, values)
        await first.secret("mail/-", value="password")
        await first.secret("webhook/crm")
        await synchronized(first, second)
        config, outbound = second.node.services.config, second.node.services.outbound
        parts = (config.mail, *config.webhooks, config.retention)
        for part, values in zip(parts, BACKGROUND.values(), strict=True):
            assert {name: getattr(part, name) for name in values} == values
        await until("two senders", lambda: len(outbound.senders) == 2, lambda: outbound.senders)

        await client.send({"key": Key.PING})
        await client.wait_for(Key.PING)
        await client.close()


async def test_site_secret_and_identity_policy_apply_on_the_other_node(tmp_path):
    async with two_nodes(tmp_path) as (first, second):
        url = f"{second.url}/api/identity"

        async def signs_in(secret):
            await synchronized(first, second)
            claims = {"iss": "shop", "sub": "42", "exp": int(time.time()) + 100}
            return (await ask(url, body={"token": jwt.encode(claims, secret)})).code == 200

        old = await first.secret("site/shop")
        assert await signs_in(old)
        assert await signs_in(await first.secret("site/shop"))
        assert not await signs_in(old)

        # Without a frame on the mesh, as from a command.
        changes = {CardId("auth"): {"identity": "required"}}
        await first.store.write(editing.change_all, editing.Editor(first.settings.sources), changes)
        await first.settings.reload()
        await synchronized(first, second)
        assert (await ask(url, body={"displayName": "Ann"})).code == 401
