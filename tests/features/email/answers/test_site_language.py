"""The language of the answers of a mailbox without a site."""

import pytest

from tests.features.email.intake.shop import IntakeShop
from tests.web.world import world
from zmqchat.config import MailboxConfig, Site

MAILBOX = MailboxConfig("support", "support@shop.example")
SHOP = Site("shop", language="zh")


@pytest.mark.parametrize(("sites", "word"), [([SHOP], "写道"), ([SHOP, Site("blog")], "wrote on")])
async def test_it_is_that_of_the_only_site(tmp_path, sites, word):
    async with world(tmp_path, {"mailboxes": [MAILBOX]}, sites=sites) as here:
        shop = IntakeShop(here)
        await shop.receive(mailbox=MAILBOX)
        shown = await shop.call(f"/api/letter-defaults?conversation={await shop.customer()}")
        assert word in shown["quote"]["heading"]
