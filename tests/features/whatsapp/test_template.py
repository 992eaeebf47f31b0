"""An agent asks a customer to write again, after the reply window has closed."""

import asyncio
import contextlib

import pytest

from tests.features.messengers.served import served
from tests.support.accounts import ask
from tests.support.client import eventually
from tests.support.messengers.service import Fault
from tests.support.messengers.whatsapp import MockWhatsApp
from tests.web.world import world
from zmqchat.store.cases import topics
from zmqchat.store.channels.templates import find_template_time

TEXT = "Sorry that we missed you. Reply to this message and we will carry on."


class LateCustomer:
    """The only conversation of a shop."""

    def __init__(self, shop, name):
        self.shop, self.name = shop, name
        self.path = f"/api/conversations/{name}"

    async def send(self):
        return await self.shop.ask(f"{self.path}/template", {})

    async def row(self):
        return await self.shop.store.read(topics.find_conversation, self.name)

    async def waiting_since(self):
        return (await self.row()).waiting_since


@contextlib.asynccontextmanager
async def late_customer(folder):
    with MockWhatsApp() as meta:
        meta.approve_template(TEXT)
        async with served(folder, meta) as shop:
            meta.write_two_days_ago(1, "Do you have Moss?")
            [head] = await shop.poll("/api/conversations")
            yield meta, shop, LateCustomer(shop, head["conversation"])


async def test_it_is_sent_once_and_snoozes_until_any_reply(tmp_path):
    async with late_customer(tmp_path) as (meta, shop, juan):
        responses = await asyncio.gather(juan.send(), juan.send())
        assert sorted(one.code for one in responses) == [200, 400]
        await shop.wait_for_states(juan.name, "delivered")
        assert meta.texts(1) == [TEXT]
        row = await juan.row()
        assert (row.waiting_since, row.snoozed_until - row.snoozed_at) == (None, 72 * 3_600_000)
        assert (await shop.delivery(juan.name))["channel"]["templateTime"]
        assert not await shop.store.read(find_template_time, juan.name, row.snoozed_until)
        meta.write(1, "OK, thanks")
        await eventually(juan.waiting_since, bool)
        assert b"window_open" in (await juan.send()).body


@pytest.mark.parametrize("failure", ["unapproved", "undeliverable", "unconfirmed"])
@pytest.mark.long
async def test_a_failure_resumes_the_wait(tmp_path, failure):
    async with late_customer(tmp_path) as (meta, shop, juan):
        since, meta.statuses = await juan.waiting_since(), ()
        if failure == "unapproved":
            meta.templates.clear()
        else:
            meta.faults.append(Fault.REJECTED if failure == "undeliverable" else Fault.NO_RESPONSE)
        assert (await juan.send()).code == 200
        await shop.wait_for_states(juan.name, "unknown" if failure == "unconfirmed" else "refused")
        assert await juan.waiting_since() == since
        meta.approve_template(TEXT)
        assert (await juan.send()).code == 200
        assert await juan.waiting_since() is None


async def test_a_retry_does_not_send_a_second_one(tmp_path):
    async with late_customer(tmp_path) as (meta, shop, juan):
        meta.faults.append(Fault.REJECTED)
        await juan.send()
        await shop.wait_for_states(juan.name, "refused")
        await juan.send()
        await shop.call(f"{juan.path}/delivery", {"again": True})
        await shop.wait_for_states(juan.name, "refused", "delivered")
        assert meta.texts(1) == [TEXT]
        assert await juan.waiting_since() is None


async def test_it_reopens_a_closed_case_but_not_a_blocked_one(tmp_path):
    async with late_customer(tmp_path) as (_, shop, juan):
        await shop.call(f"{juan.path}/case", {"act": "block"})
        assert b"blocked" in (await juan.send()).body
        for act in ("unblock", "done"):
            await shop.call(f"{juan.path}/case", {"act": act, "seq": 1})
        assert (await juan.send()).code == 200
        assert (await juan.row()).snoozed_until


async def test_an_answer_cannot_pose_as_the_template(tmp_path):
    async with late_customer(tmp_path) as (_, shop, juan):
        answer = {"receiver": juan.name, "msg": TEXT, "clientId": "template:1"}
        await shop.call("/api/messages", answer)
        await shop.wait_for_states(juan.name, "window_closed")


async def test_a_bot_cannot_send_it(tmp_path):
    async with world(tmp_path, {}) as here:
        url = f"{here.url}/api/conversations/{here['ann'].user}/template"
        assert b"only a person" in (await ask(url, here["faq"], {})).body


async def test_its_settings_are_complete_or_empty(tmp_path):
    async with late_customer(tmp_path) as (_, shop, juan):
        wrong = {"template_name": "", "template_language": "German", "template_text": "Hi {{1}}"}
        for name, value in wrong.items():
            response = await shop.request(f"/{shop.id}", {"values": {name: value}})
            assert (response.code, name in response.body.decode()) == (400, True)
        await shop.save(values=dict.fromkeys(wrong, ""))
        assert b"no_template" in (await juan.send()).body


async def test_a_template_that_arrived_after_all_snoozes_again(tmp_path):
    async with late_customer(tmp_path) as (meta, shop, juan):
        meta.statuses = ()
        meta.faults.append(Fault.NO_RESPONSE)
        await juan.send()
        await shop.wait_for_states(juan.name, "unknown")
        assert await juan.waiting_since()
        await shop.call(f"{juan.path}/delivery", {"arrived": [2]})
        row = await juan.row()
        assert (row.waiting_since, bool(row.snoozed_until)) == (None, True)
