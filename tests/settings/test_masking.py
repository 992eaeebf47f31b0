"""With masking on, no card number is stored, sent on or indexed, whichever way it comes in."""

import io
import json
import logging
import re
import time
from urllib.parse import quote

import jwt
import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.outbound.smtp_server import text_of
from tests.settings.admin import admin_node
from tests.settings.receivers import receivers
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, connected, data_of, error_of, visitor
from tests.support.client import DESK, OriginalClient, until
from tests.web.one_node import one_node
from zmqchat.client import Client, Name
from zmqchat.config import ReadLog
from zmqchat.config.sections.data import Masking
from zmqchat.features.search.service import Search
from zmqchat.log import configure_logging
from zmqchat.mesh.parcel import pack
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, Key
from zmqchat.protocol.ngrams import tokenize
from zmqchat.store.models import tables

CARD, MASKED = "4000 0566 5566 5556", "•••• 5556"  # a published test number
TRACES = re.compile(r"0566(?:\W|%20)*5566")
ON = {"card_numbers": True}


def columns_with(db, pattern):
    found = set()
    for model in tables():
        table, columns = model._meta.table_name, list(model._meta.columns)
        for row in db.run(f"SELECT `{'`, `'.join(columns)}` FROM `{table}`"):
            cells = zip(columns, row, strict=True)
            found |= {f"{table}.{name}" for name, cell in cells if re.search(pattern, str(cell))}
    return found


async def post(admin, path, person=None, **body):
    return data_of(await ask(f"{admin.url}/api/{path}", person or admin.person, body))


async def write_as_customer(admin, customer, client):
    name = customer.user
    await client.say(f"socket {CARD}", client_id="first")
    await client.say(f"socket {CARD}", client_id="first")
    acks = [ack["data"] for ack in await client.wait_for(Key.ACK, 2)]
    assert [ack["duplicate"] for ack in acks] == [False, True]
    assert {ack["msg"] for ack in acks} == {f"socket {MASKED}"}
    await post(admin, f"conversations/{name}/messages/1", customer, act="edit", msg=f"edit {CARD}")
    await post(admin, "messages", customer, msg=f"held {CARD}", holdMs=600_000)
    upload = await AsyncHTTPClient().fetch(
        f"{admin.url}/api/files/{name}",
        method="POST",
        body=b"a receipt",
        headers={**customer.headers, "X-File-Name": quote(f"{CARD}.txt")},
    )
    await post(admin, "messages", customer, msg=f"caption {CARD}", file=data_of(upload)["id"])
    await post(
        admin,
        f"customers/{name}",
        customer,
        email="zoe@example.com",
        visit={"title": CARD, "address": f"https://shop.example/pay/{quote(CARD)}"},
        said={"fields": {CARD: "name", "Text": CARD, "Number": int(CARD.replace(" ", ""))}},
    )
    claims = {"iss": "shop", "sub": "42", "name": CARD, "exp": int(time.time()) + 240}
    token = jwt.encode(claims, jwt.Key.load(await admin.secret("site/shop"), "HS256"))
    granted = data_of(await ask(f"{admin.url}/api/identity", body={"token": token}))
    assert granted["displayName"] == MASKED


async def write_as_agent(admin, name):
    case = f"conversations/{name}/case"
    await post(admin, "messages", msg=f"answer {CARD}", receiver=name)
    await post(admin, f"conversations/{name}/entries", msg=f"note {CARD}")
    await post(admin, f"customers/{name}/note", text=f"record {CARD}")
    await post(admin, f"customers/{name}", fields={CARD: "name", "Card": CARD})
    await post(admin, case, act="give", to=DESK, seen=DESK, msg=f"handover {CARD}")
    await post(admin, case, act="snooze", msg=f"reminder {CARD}")
    await post(admin, case, act="done")
    await post(admin, "replies", name="card", texts={"en": CARD})
    await post(admin, "announcements", text=CARD, to="agents")
    data_of(await ask(f"{admin.url}/api/search?q={quote(CARD)}", admin.person))


@pytest.mark.long
async def test_the_number_is_nowhere(tmp_path, monkeypatch):
    db, frames = TempSqlite(tmp_path), []
    file = {"database": db.url, "read_log": ReadLog(enabled=True)}
    monkeypatch.setattr("zmqchat.mesh.zeromq.pack", lambda some: frames.extend(some) or pack(some))
    async with receivers(tmp_path, monkeypatch) as outside, admin_node(tmp_path, **file) as admin:
        await outside.enter_settings(admin)
        await admin.change("webhook/crm", {"events": ["message", "rated"]})
        await admin.change("masking/-", ON)
        customer = await visitor(admin.url, f"Zoe {CARD}")
        client = await connected(admin.url, customer)
        await write_as_customer(admin, customer, client)
        await write_as_agent(admin, customer.user)
        await client.send({"key": Key.RATE, "data": {"rating": "good", "msg": f"rating {CARD}"}})
        hook, mails = outside.hook, outside.smtp.mails
        await until("the rating", lambda: "rating •" in str(hook.taken), lambda: hook.taken)
        await client.close()
        await until("a mail", lambda: mails, lambda: hook.taken)
        await post(admin, "messages", msg=f"later {CARD}", receiver=customer.user, delayMs=600_000)
        for _ in range(3):
            await admin.node.services.component(Search).index_batch()

    sent = (
        b"".join(frames).decode(errors="replace"),
        json.dumps(hook.taken, ensure_ascii=False),
        json.dumps(client.events, ensure_ascii=False),
        text_of(mails[0]) + text_of(mails[0], "html"),
    )
    for text in sent:
        assert f"answer {MASKED}" in text
        assert not TRACES.search(text)
    assert columns_with(db, TRACES) == set()
    assert columns_with(db, "••••") >= {
        *("message.msg", "message.file", "message_edit.msg", "scheduled_message.msg", "file.name"),
        *("case_entry.msg", "user.display_name", "customer_details.told"),
        *("reply_translation.texts", "announcement.msg", "audit.detail", "read_log.detail"),
    }
    indexed = {
        token for (row,) in db.run("SELECT tokens FROM search_text") for token in row.split()
    }
    assert set(tokenize("5556").split()) <= indexed
    assert not set(tokenize("0566").split()) <= indexed
    assert columns_with(db, "^0566$") == set()


@pytest.mark.parametrize("later", [{}, {"holdMs": 600_000}])
async def test_a_retry_is_a_duplicate_even_if_the_setting_changes(tmp_path, later):
    async with admin_node(tmp_path) as admin:
        customer = await visitor(admin.url)

        async def send(client_id, msg=CARD):
            body = {"msg": msg, "clientId": client_id, **later}
            return await ask(f"{admin.url}/api/messages", customer, body)

        assert not data_of(await send("off")).get("duplicate")
        await admin.change("masking/-", ON)
        assert not data_of(await send("on")).get("duplicate")
        for is_on in (True, False):
            await admin.change("masking/-", {"card_numbers": is_on})
            assert data_of(await send("on"))["duplicate"]
            assert data_of(await send("off"))["duplicate"]
            assert error_of(await send("on", "4242 " * 4))[1] == "client_id_reused"


async def test_it_is_off_by_default_and_a_masked_message_may_exceed_the_limit(tmp_path):
    async with admin_node(tmp_path) as admin:
        customer = await visitor(admin.url)
        assert (await post(admin, "messages", customer, msg=CARD))["message"]["msg"] == CARD
        await admin.change("masking/-", ON)
        count = MAX_MESSAGE_BYTES // 15
        receipt = await post(admin, "messages", customer, msg="36227206271667," * count)
        assert receipt["message"]["msg"] == "•••• 1667," * count


async def test_the_file_masks_legacy_messages_and_the_log(tmp_path, monkeypatch):
    root, stream = logging.getLogger(), io.StringIO()
    monkeypatch.setattr(root, "handlers", [])
    configure_logging(stream, root.level)
    async with one_node(tmp_path, masking=Masking(card_numbers=True)) as node:
        client = await OriginalClient("zoe", node.record.url).start()
        await client.say(CARD)
        await until("the message", client.texts, client.texts)
        assert client.texts() == [MASKED]
        await client.close()
        logging.getLogger("tornado.application").error("failed", exc_info=ValueError(CARD))
    assert f"ValueError: {MASKED}" in stream.getvalue()


async def test_the_client_library_returns_the_masked_text(tmp_path):
    async with (
        one_node(tmp_path, masking=Masking(card_numbers=True)) as node,
        Client.connect(node.record.url, Name("zoe")) as client,
    ):
        assert (await client.send(CARD)).msg == MASKED
