"""The preview is true, and costs few statements."""

import contextvars
import functools

import peewee
import pytest
from msgspec.structs import replace

from tests.features.email.intake import shop as intake
from tests.features.email.intake.shop import ANN, verified
from tests.features.notices.requests import TEXT, preview, send
from tests.store.stores import draft, store_draft
from zmqchat.features.notices import candidates, sending
from zmqchat.features.notices.recipients import Notice
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.protocol.names import DESK
from zmqchat.store.channels import routes
from zmqchat.store.db.records import Draft
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import customer_profile
from zmqchat.store.outbound import notice_addresses
from zmqchat.store.outbound.notice_addresses import NoticeObstacle

# It is paused, so nothing connects to its server.
MAILBOX = replace(intake.SUPPORT, smtp_server="127.0.0.1:1", enabled=False)


def open_shop(folder, **settings):
    return intake.open_shop(folder, [MAILBOX], **settings)


async def sign_in(shop, user, address, plan):
    proven = CustomerAttributes(address, {"Plan": plan}, is_email_verified=True)
    await shop.store.write(customer_profile.update, user, {"proven": proven})


async def test_a_blank_takes_the_fields_that_route_an_e_mail(tmp_path, db):
    async def read_plan(name):
        await shop.node.jobs.run("index messages")
        body = {"clientId": "n1", "conversations": [name], "blanks": ["PLAN"]}
        (found,) = await shop.call("/api/notices/preview", body)
        return found["skipped"] or found["values"]["PLAN"]

    async with open_shop(tmp_path, database=db.url) as shop:
        await sign_in(shop, "shop:1", ANN, "Enterprise")
        await shop.receive(Subject="Export", **verified())
        await shop.receive(Subject="Forged", From=ANN)
        checked, forged = await shop.customers()
        assert [await read_plan(checked), await read_plan(forged)] == [
            *("Enterprise", "missing_value")
        ]
        await sign_in(shop, "shop:2", ANN, "enterprise")
        assert await read_plan(checked) == "Enterprise"
        await sign_in(shop, "shop:2", ANN, "Free")
        assert await read_plan(checked) == "missing_value"
        await shop.call(f"/api/customers/{checked}", {"fields": {"plan": "Gold"}})
        assert [await read_plan(checked), await read_plan(forged)] == ["Gold", "Gold"]


async def test_the_preview_counts_one_e_mail_per_address(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive(From=ANN)
        mail, chat = await shop.customer(), await shop.chat(ANN.title())
        assert await preview(shop, [chat]) == ["email"]
        assert await preview(shop, [chat, mail]) == ["chat", "email"]
        assert await send(shop, [mail]) == [2]
        assert await preview(shop, [chat]) == ["chat"]
        assert await send(shop, [chat, mail]) == [2, 2]


async def test_a_chat_that_is_answered_by_e_mail_shares_its_address(tmp_path, db):
    def answer_by_mail(transactions):
        with transactions.write() as now_ms:
            routes.add(transactions.database, now_ms, chat, 1, ReplyRoute(MAILBOX.channel, ANN))

    async def is_mailed(name, seq):
        return bool(await shop.store.read(routes.find_for_answers, name, [seq]))

    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive(From=ANN)
        mail, chat = await shop.customer(), await shop.chat()
        await shop.store.write(answer_by_mail)
        assert await preview(shop, [chat, mail]) == ["email", "same_address"]
        assert await send(shop, [chat]) == [2]
        assert await send(shop, [mail]) == ["same_address"]
        assert await is_mailed(chat, 2)

        assert await send(shop, [mail, chat], client_id="n2") == [2, 3]
        assert [await is_mailed(mail, 2), await is_mailed(chat, 3)] == [True, False]

        # Another node has chosen its recipients before the first one has stored anything.
        late = Draft(mail, "root", True, DESK, mail, "Root", TEXT, "n1")
        notice = Notice(UNRESTRICTED, "root", "n1")
        outcomes = await shop.store.write(sending.send, shop.store, notice, [late])
        assert outcomes == {mail: "same_address"}


@pytest.mark.parametrize("obstacle", NoticeObstacle)
async def test_only_the_chat_of_a_barred_address_gets_it(tmp_path, obstacle):
    async with open_shop(tmp_path) as shop:
        await shop.receive(From=ANN)
        names = [await shop.customer(), await shop.chat()]
        await shop.store.write(notice_addresses.record, ANN, obstacle)
        assert await preview(shop, names) == [obstacle, "chat"]
        assert await send(shop, names) == [obstacle, 2]


def count_statements(monkeypatch):
    """Count only those of notices, since the node's jobs run meanwhile."""
    statements, is_counted = [], contextvars.ContextVar("is_counted", default=False)
    execute = peewee.Database.execute_sql

    def counting(database, sql, params=None):
        if is_counted.get():
            statements.append(sql)
        return execute(database, sql, params)

    def watched(function, *args):
        with is_counted.set(True):
            return function(*args)

    monkeypatch.setattr(peewee.Database, "execute_sql", counting)
    for module, name in ((candidates, "read"), (sending, "send")):
        monkeypatch.setattr(module, name, functools.partial(watched, getattr(module, name)))
    return statements


@pytest.mark.long
async def test_a_mixed_selection_costs_few_statements(tmp_path, db, monkeypatch):
    async with open_shop(tmp_path, database=db.url) as shop:
        names = []
        for number in range(25):
            own, other = f"own{number}@home.example", f"other{number}@home.example"
            await shop.receive(**verified(own))
            await shop.receive(From=other)
            chats = [f"shop:{number}", f"v-{number:016x}"]
            await sign_in(shop, chats[0], own, "Pro")
            for name in chats:
                await store_draft(shop.store, draft(name, "The export fails."))
            names += [*chats, await shop.customer(own), await shop.customer(other)]
        await shop.node.jobs.run("index messages")
        statements = count_statements(monkeypatch)
        found = await preview(shop, names, blanks=["Plan"])
        assert sorted(found[:4]) == ["email", "missing_value", "missing_value", "same_person"]
        assert found == found[:4] * 25
        assert len(statements) <= 2 * len(names)
        statements.clear()
        assert sorted((await send(shop, names)), key=str) == [2] * 75 + ["same_person"] * 25
        assert len(statements) <= 15 * 75
