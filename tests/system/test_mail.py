"""E-mail through real nodes and mail servers, without faults and with them."""

import pytest

from tests.support.accounts import connected
from tests.support.client import until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers import text_of
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.tools.faults.databases import ServerDatabase, SqliteFile
from tests.tools.faults.mail.run import MailPlan, run_mail
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.cluster

FEW_FAULTS = ("kill-reader", "kill-imap", "kill-smtp", "freeze-imap", "renumber")
SMALL = MailPlan(
    7, mails=40, seconds=7.5, every_s=1.5, faults=FEW_FAULTS, nodes=2, forwarders=1, letters=False
)
FULL = MailPlan(7, mails=2000, seconds=300)
SLOW = pytest.mark.timeout(1800)


async def event(desk, key, matches):
    def found():
        return [one["data"] for one in desk.of(key) if matches(one["data"])]

    await until(f"an event {key.name}", found, lambda: desk.of(key))
    return found()[0]


async def test_round_trip_and_bounce(tmp_path, mail_servers):
    mailbox, ann = mail_servers.account("support"), mail_servers.account("ann")
    settings = shop_settings(mailbox) | {"mailboxes": [mailbox.settings(since="2020-01-01")]}
    with ClusterProcesses(tmp_path, **settings) as cluster:
        shop = MailShop(lambda: cluster.urls)
        await shop.sign_in(f"sqlite:///{cluster.database}")
        desk = await connected(cluster.urls[0], shop.agent)

        question = ann.send(mailbox.address, "Where is it?", subject="My tent")
        name = (await event(desk, Key.MESSAGE, bool))["conversation"]
        await shop.answer(name, "It left today.")
        (answer,) = ann.await_mails()
        assert answer["Subject"] == "Re: My tent"
        assert answer["In-Reply-To"].strip() == question["Message-ID"]
        assert "It left today." in text_of(answer)
        ann.reply(answer, "With the pegs?")
        await event(desk, Key.MESSAGE, lambda one: one["seq"] == 3)
        texts = [one["msg"] for one in await shop.history(name)]
        assert texts == ["My tent\n\nWhere is it?", "It left today.", "With the pegs?"]

        ann.send(mailbox.address, "Do you sell stoves?", from_="mistyped@home.example")
        name = (await event(desk, Key.MESSAGE, lambda one: "stoves" in one["msg"]))["conversation"]
        await shop.answer(name, "We do.")
        report = await event(desk, Key.DELIVERY, lambda one: one["state"] == "failed")
        assert (report["conversation"], report["reason"]) == (name, "no_such_address")
        (row,) = (
            one for one in await shop.call("/api/conversations") if one["conversation"] == name
        )
        assert row["case"]["waitingSince"]
        assert len(await shop.history(name)) == 2
        await desk.close()


@pytest.mark.parametrize(
    "plan",
    [SMALL, pytest.param(FULL, marks=[pytest.mark.large, pytest.mark.alone, SLOW])],
    ids=["small", "full"],
)
async def test_faults_on_sqlite(tmp_path, mail_servers, plan):
    outcome = await run_mail(plan, mail_servers, SqliteFile(tmp_path, small_disk=False), tmp_path)
    assert not outcome.violations
    assert outcome.figures["mails"] >= plan.mails
    assert outcome.figures["faults"]["kill-reader"]


@SLOW
@pytest.mark.large
@pytest.mark.alone
async def test_faults_on_a_database_server(tmp_path, mail_servers, server_type):
    outcome = await run_mail(FULL, mail_servers, ServerDatabase(tmp_path, server_type), tmp_path)
    assert not outcome.violations
    assert all(outcome.figures["faults"].values())
