"""Sightings of the widget, and the origins of a site that was created in the browser."""

import asyncio

from tests.settings.admin import admin_node
from tests.support.accounts import ask
from zmqchat.store.settings import sightings

SHOP, OUTLET = "https://shop.example", "https://outlet.example"


def test_sightings_are_limited_to_listed_origins_and_throttled(tmp_path):
    async def check(admin):
        url = admin.url

        async def save(*origins):
            await admin.change("site/shop", {"origins": origins})

        async def wait_for(origin):  # bounded by the test timeout
            while origin not in (seen := await admin.store.read(sightings.read, "shop")):
                pass
            return seen

        await save(SHOP, OUTLET)
        await ask(f"{url}/widget-look.js?site=Shop&host=https://www.shop.example")
        first = await wait_for(SHOP)
        for host in (SHOP, "https://other.example"):
            response = await ask(f"{url}/widget-look.js?site=shop&host={host}")
            assert response.headers["Cache-Control"] == "no-store"
        assert (await ask(f"{url}/chat?site=shop&host=https://a.outlet.example")).code == 404
        assert (await ask(f"{url}/chat?site=shop&host=https://www.outlet.example")).code == 200
        second = await wait_for(OUTLET)
        assert (second.keys(), second[SHOP]) == ({SHOP, OUTLET}, first[SHOP])

        await save("https://new.example")
        await ask(f"{url}/widget-look.js?site=shop&host=https://new.example")
        assert len(await wait_for("https://new.example")) == 1

    async def main():
        async with admin_node(tmp_path) as admin:
            await check(admin)

    asyncio.run(main())
