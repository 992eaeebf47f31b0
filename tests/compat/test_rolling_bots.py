"""Bots and first answers on an upgraded node, beside a node of the last release."""

import uuid

import pytest

from tests.compat.staff import add_staff
from tests.features.first_answers.answering import ARTICLES, good_model
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, bearer, connected_at, data_of, error_of, visitor
from tests.support.client import DESK, eventually, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import by_release, run
from zmqchat.features.first_answers.attempts import UNREAD_MS

pytestmark = [pytest.mark.cluster, pytest.mark.long]

FILE = {"auth": {"mode": "accounts"}, "assist": {"internal": True}}


async def call(url, person, path, body=None):
    return await ask(url + path, person, body, **{"X-XSRF-Token": person.xsrf})


async def say(url, person, text, to=DESK, **more):
    body = {"msg": text, "receiver": to, "clientId": uuid.uuid4().hex}
    return await call(url, person, "/api/messages", body | more)


async def list_waiting(url, agent):
    rows = data_of(await call(url, agent, "/api/conversations?list=waiting"))
    return {row["conversation"] for row in rows}


async def check_bot_leaves_an_answered_topic(old, new, anna, bot):
    zoe = await visitor(new)
    data_of(await say(new, zoe, "Where is my order?"))
    data_of(await call(new, bot, f"/api/conversations/{zoe.user}/case", {"act": "take"}))
    assert zoe.user in await list_waiting(old, anna)
    data_of(await say(old, anna, "Which one?", zoe.user))
    assert error_of(await say(new, bot, "See our FAQ.", zoe.user, seq=1)) == (403, "forbidden")
    data_of(await say(new, zoe, "Number 5"))
    assert error_of(await say(new, bot, "See our FAQ.", zoe.user, seq=3)) == (403, "forbidden")
    assert zoe.user in await list_waiting(old, anna)


async def switch_on_first_answers(url, root, model):
    article = {"name": "returns", "texts": {"en": ARTICLES["returns"]}, "public": True}
    data_of(await call(url, root, "/api/replies", article))
    changes = {"url": model.url, "model": "mock", "first_answers": "always"}
    data_of(await call(url, root, "/api/settings/assist/-", {"changes": changes}))

    async def has_passed():
        return data_of(await call(url, root, "/api/first-answers/status"))["hasPassed"]

    await eventually(has_passed)


async def ask_and_leave(url):
    customer = await visitor(url)
    path = f"/chatMsg/getWebSocketAddress/{customer.user}?via=1"
    chat = await connected_at(data_of(await call(url, customer, path)), customer)
    await chat.say("What about returns?", client_id="a")
    await until("an answer", lambda: ARTICLES["returns"] in str(chat.events), lambda: chat.events)
    await chat.close()
    return customer.user


async def test_no_customer_is_forgotten_in_an_upgrade_or_a_rollback(tmp_path, last_release):
    db, upgraded = TempSqlite(tmp_path), set()
    options = {"own_argv": by_release(last_release, upgraded), "database": db.url}
    cluster = ClusterProcesses(tmp_path, keep_ports=True, **options, **FILE)
    with good_model() as model, cluster:
        root, anna = (await add_staff(last_release, cluster)).values()
        command = ("-m", "zmqchat", "token", "create", "faq", f"--config={cluster.config_file}")
        bot = bearer("faq", run(last_release, *command).strip())
        cluster.stop("n2")
        upgraded.add("n2")
        cluster.start("n2")
        old, new = cluster.urls
        await check_bot_leaves_an_answered_topic(old, new, anna, bot)

        await switch_on_first_answers(new, root, model)
        erased, unread = await ask_and_leave(new), await ask_and_leave(new)
        cluster.stop("n2")  # the old node alone, as after a rollback
        data_of(await call(old, root, f"/api/customers/{erased}/erasure", {"confirm": "erase"}))
        assert db.run("SELECT outcome FROM first_answer") == [("sent",)]
        assert unread not in await list_waiting(old, anna)

        db.run(f"UPDATE first_answer SET at = at - {UNREAD_MS}, check_at = check_at - {UNREAD_MS}")
        cluster.start("n2")
        await eventually(lambda: list_waiting(old, anna), lambda waiting: unread in waiting)
        entries = data_of(await call(old, anna, f"/api/conversations/{unread}/entries"))
        assert [entry["reason"] for entry in entries] == ["unread"]
    for node in cluster.nodes:
        assert " ERROR " not in cluster.log(node)
