"""Browser settings, saved replies and the restore hold, beside a node of release 0.2."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.compat.releases import by_release, run
from tests.store.stores import TempSqlite, opened
from tests.support.accounts import (
    PASSWORD,
    Person,
    address_for,
    ask,
    connected_at,
    data_of,
    error_of,
    sign_in,
    visitor,
)
from tests.support.client import V1Client, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import PATIENCE_S
from tests.web.admin_requests import as_admin
from tests.web.world import add_people
from zmqchat.config import Config
from zmqchat.config.cards import CardId
from zmqchat.protocol.client_events import Key, Role
from zmqchat.settings import editing
from zmqchat.settings.merging import read_sources
from zmqchat.store.accounts import accounts
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs import leases, restore_hold

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture(scope="module")
def cluster(
    tmp_path_factory: pytest.TempPathFactory, release_0_2: Path
) -> Iterator[ClusterProcesses]:
    """n1 runs release 0.2, and n2 this version."""
    with ClusterProcesses(
        tmp_path_factory.mktemp("mixed"),
        nodes=2,
        own_argv=by_release(release_0_2, {"n2"}),
        auth={"mode": "accounts"},
    ) as started:
        add_people(f"sqlite:///{started.database}")
        yield started


async def connected_to(url: str, person: Person) -> V1Client:
    """Connect to one particular node; nodes hand out the addresses of all."""
    async with asyncio.timeout(PATIENCE_S):
        while url.removeprefix("http") not in (address := await address_for(url, person)):
            pass
    return await connected_at(address, person)


async def receives(client: V1Client, text: str) -> None:
    await until(text, lambda: text in str(client.of(Key.MESSAGE)), lambda: client.events)


async def test_people_are_served_while_settings_change(cluster: ClusterProcesses) -> None:
    old, new = cluster.urls
    admin, ann = await as_admin(new), await visitor(new)
    customer = await connected_to(old, ann)
    agent = await connected_to(new, await sign_in(old, "anna"))
    for card, changes in {
        "site/shop": {"origins": ["https://shop.example"], "look.greeting": {"de": "Hallo"}},
        "support/-": {"hours.mon": "9am-5pm"},
        "retention/-": {"conversations_days": 30},
    }.items():
        data_of(await ask(f"{new}/api/settings/{card}", admin, {"changes": changes}))
        await customer.say(f"question {card}")
        await receives(agent, f"question {card}")
        await agent.say(f"answer {card}", ann.user)
        await receives(customer, f"answer {card}")
    assert data_of(await ask(f"{new}/api/setup", admin))["oldNodes"] == ["n1"]
    problems = data_of(await ask(f"{new}/api/cluster", admin))["troubles"]
    assert ("outdated", "n1") in {(one["kind"], one["subject"]) for one in problems}
    assert "config" not in {one["kind"] for one in problems}
    assert len(data_of(await ask(f"{old}/api/cluster", admin))["nodes"]) == 2
    assert (await ask(f"{old}/readyz")).code == 200
    await customer.close()
    await agent.close()


async def test_old_nodes_and_programs_keep_other_languages(cluster: ClusterProcesses) -> None:
    old, new = (f"{url}/api/replies" for url in cluster.urls)
    admin = await as_admin(cluster.urls[1])

    async def save(url: str, name: str, **fields: Any) -> dict[str, dict[str, str]]:
        data_of(await ask(url, admin, {"name": name, **fields}))
        return {one["name"]: one["texts"] for one in data_of(await ask(new, admin))}

    german = {"de-ch": "Grüezi"}
    await save(new, "a", texts={"en": "Hi", "de_CH": " Grüezi "})
    assert data_of(await ask(old, admin)) == [{"name": "a", "en": "Hi", "zh": ""}]
    assert await save(old, "a", insteadOf="a", zh="你好") == {"a": {"zh": "你好", **german}}
    assert await save(new, "b", insteadOf="a", en="Hey") == {"b": {"en": "Hey", **german}}
    assert await save(old, "c", insteadOf="b", en="Hey") == {"c": {"en": "Hey", **german}}
    french = {"fr": "Salut"}
    assert await save(new, "b", texts=french) == {"b": french, "c": {"en": "Hey", **german}}
    assert await save(old, "c") == {"b": french}
    assert await save(new, "b", insteadOf="b", texts=german) == {"b": german}
    for body in ({"name": "b", "en": "taken"}, {"name": "d", "texts": {"no tag!": "x"}}):
        assert error_of(await ask(new, admin, body)) == (400, "bad_argument")
    assert error_of(await ask(new, admin, {"name": "b", "public": True})) == (409, "old_nodes")
    assert await save(new, "b", en="", zh="") == {}


async def test_restriction_and_auditors_need_upgraded_nodes(cluster: ClusterProcesses) -> None:
    new = cluster.urls[1]
    admin = await as_admin(new)
    refused = await ask(
        f"{new}/api/settings/routing/-", admin, {"changes": {"visibility": "teams"}}
    )
    assert json.loads(refused.body)["data"]["problems"][0]["reason"] == "old_nodes"
    invitation = {"user": "ida", "displayName": "Ida", "auditor": True}
    for path, body in (("accounts", invitation), ("accounts/anna", {"auditor": True})):
        assert error_of(await ask(f"{new}/api/team/{path}", admin, body)) == (409, "old_nodes")
    people = data_of(await ask(f"{new}/api/team/accounts", admin))
    assert "ida" not in {person["user"] for person in people}


async def test_old_node_that_joins_later_is_reported_and_rejects_auditors(
    cluster: ClusterProcesses, monkeypatch: pytest.MonkeyPatch
) -> None:
    old, new = cluster.urls
    admin = await as_admin(new)
    monkeypatch.setattr(nodes, "list_outdated", lambda _: [])  # as if n1 had not started yet
    cards = {CardId("routing"): {"visibility": "teams"}, CardId("team", "a"): {"name": "A"}}
    with open_database(f"sqlite:///{cluster.database}") as transactions:
        accounts.add_user(transactions, "otto", role=Role.AGENT, auditor=True, password=PASSWORD)
        editor = editing.Editor(read_sources(transactions, Config([])))
        editing.change_all(transactions, editor, cards)
    try:
        auditor = await sign_in(new, "otto")
        assert data_of(await ask(f"{new}/api/teams", auditor))["restricted"]
        assert error_of(await ask(f"{old}/api/me", auditor)) == (403, "disabled")
        problem = data_of(await ask(f"{new}/api/cluster", admin))["troubles"][0]
        assert (problem["kind"], problem["subject"]) == ("visibility", "n1")
    finally:
        for section, item in cards:
            data_of(await ask(f"{new}/api/settings/{section}/{item}/delete", admin, {}))


OLD_NODE = """
import asyncio, sys
from zmqchat.store import event_queue
from zmqchat.store.database import Store

async def main():
    store = Store.open(sys.argv[1], asyncio.get_running_loop())
    await store.register("n1", http="h:1", url="http://h:1", mesh="")
    print(await store.write(event_queue.hold, "mail", "n1"))
    await store.close()

asyncio.run(main())
"""


async def test_restore_hold_stops_a_downgraded_node(tmp_path: Path, release_0_2: Path) -> None:
    db = TempSqlite(tmp_path)

    async def old_node_may_send() -> str:
        return (await asyncio.to_thread(run, release_0_2, "-c", OLD_NODE, db.url)).strip()

    async with opened(db) as store:
        for change in (leases.acquire, leases.release):
            await store.write(change, f"{leases.RECEIVER_PREFIX}mail", "n1")
        await store.write(restore_hold.begin)
        assert await store.read(nodes.list_outdated) == []
        assert await old_node_may_send() == "False"
        assert await store.read(nodes.list_outdated) == ["n1"]
        await store.write(restore_hold.confirm, "anna")
        assert await old_node_may_send() == "True"
    async with opened(db) as store:
        assert await store.read(nodes.list_outdated) == []


async def test_snooze_ends_by_time_and_by_a_message_on_the_old_node(cluster) -> None:
    old, new = cluster.urls
    ann, anna = await visitor(old), await sign_in(new, "anna")
    path, xsrf = f"{new}/api/conversations/{ann.user}", {"X-XSRF-Token": anna.xsrf}
    data_of(await ask(f"{old}/api/messages", ann, {"msg": "Where is it?"}))
    data_of(await ask(f"{path}/case", anna, {"act": "snooze", "msg": "call"}, **xsrf))
    data_of(await ask(f"{old}/api/messages", ann, {"msg": "Any news?"}))
    case = json.loads((await ask(f"{path}/entries", anna)).body)["case"]
    assert (case["snoozed"], case["reminder"]) == (False, "call")

    data_of(await ask(f"{path}/case", anna, {"act": "snooze"}, **xsrf))
    db, where = TempSqlite(cluster.database.parent), f"WHERE customer = '{ann.user}'"
    db.path = cluster.database
    db.run(f"UPDATE conversation SET snoozed_until = 1 {where}")
    query = f"SELECT waiting_since FROM conversation {where}"
    await until("the case is back", lambda: db.run(query) != [(None,)], lambda: cluster.log("n2"))
    entries = data_of(await ask(f"{path.replace(new, old)}/entries", anna))
    assert [entry["kind"] for entry in entries] == ["note", "note", "wait"]


async def test_old_release_reads_and_erases_edited_messages(
    cluster: ClusterProcesses, release_0_2: Path
) -> None:
    old, new = cluster.urls
    ann, db = await visitor(new), TempSqlite(cluster.database.parent)
    db.path = cluster.database
    data_of(await ask(f"{old}/api/messages", ann, {"msg": "typo"}))
    edit = {"act": "edit", "msg": "fixed"}
    data_of(await ask(f"{new}/api/conversations/{ann.user}/messages/1", ann, edit))
    (message,) = data_of(await ask(f"{old}/chatMsg/getHistoryChat/{ann.user}", ann))
    assert message["msg"] == "fixed"
    assert db.run("SELECT msg FROM message_edit") == [("typo",)]
    erase = ("erase", "--config", str(cluster.config_file), "--user", ann.user, "--yes")
    await asyncio.to_thread(run, release_0_2, "-m", "zmqchat", *erase)
    assert db.run("SELECT msg FROM message_edit") == []
