"""Released features stay on during later upgrades, and while the nodes' levels are unknown."""

import pytest

from tests.features.email.intake.shop import ANN, SUPPORT, open_shop
from tests.support.accounts import connected
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.client_events import Key
from zmqchat.store.db import nodes

LETTER = {"kind": "new", "mailbox": SUPPORT.id, "to": ANN, "subject": "Yarn", "msg": "Hello"}


def fail(*_args):
    raise StoreUnavailable("the database is slow")


@pytest.mark.parametrize(
    ("name", "value"),
    [("FEATURE_LEVEL", nodes.FEATURE_LEVEL + 1), ("list_outdated", fail)],
    ids=["next level", "unknown level"],
)
async def test_desks_keep_their_drafts(tmp_path, monkeypatch, name, value):
    async with open_shop(tmp_path) as shop:
        monkeypatch.setattr(nodes, name, value)  # the node has registered today's level
        desk = await connected(shop.url, shop.here["anna"])
        (welcome,) = desk.of(Key.WELCOME)
        await desk.close()
        assert welcome["data"]["upgraded"]
        assert (await shop.call("/api/me"))["upgraded"]

        draft = {"version": "a.1", "content": LETTER | {"signature": False}}
        assert (await shop.call("/api/drafts/x", draft, "anna"))["state"] == "draft"
        sent = await shop.call("/api/drafts/x/send", draft | {"version": "a.2"}, "anna")
        assert sent["state"] == "held"
