"""A node of the last release and one of this version, on a database that uses every feature."""

import asyncio
import json

import pytest

from tests.compat.differences import differences
from tests.compat.intended import upgraded_config, upgraded_response
from tests.compat.reads import released_reads
from tests.compat.write_stores import NO_MESSENGERS, restore
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, data_of, sign_in, visitor
from tests.support.cluster_processes import ClusterProcesses
from tests.support.dates import believe
from tests.support.processes import PATIENCE_S, ROOT
from tests.support.releases import LAST, by_release, run
from zmqchat.store.db.transactions import open_database

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, last_release, stored_files, garage_server):
    """n1 runs the last release, and n2 this version."""
    folder = tmp_path_factory.mktemp("mixed")
    db = TempSqlite(folder)
    restore(db, LAST)
    with open_database(db.url, may_create=True) as transactions:
        believe(transactions)  # or the store's age would be a doubted jump of the clock
    file = {"auth": {"mode": "accounts"}, "mail": {"internal": True}, "sso": {"internal": True}}
    file |= {"assist": {"internal": True}, "orders": {"internal": True}}
    file["messenger_urls"] = NO_MESSENGERS
    file["files"] = stored_files
    own_argv = by_release(last_release, {"n2"}, **garage_server.variables)
    with ClusterProcesses(folder, own_argv=own_argv, database=db.url, **file) as started:
        yield started


async def test_every_read_gives_the_same_answer(cluster):
    admin = await sign_in(cluster.urls[0], "anna")
    listed = data_of(await ask(f"{cluster.urls[0]}/api/conversations?list=all", admin))
    assert len(listed) > 10

    async def read(url, path):
        text = (await ask(url + path, admin)).body.decode()
        if path.startswith("/api/messengers"):  # each node names its own URL
            text = text.replace(url, "")
        return json.loads(text) | {"node": None}

    async def compare(path):
        old, new = [await read(url, path) for url in cluster.urls]
        return list(differences(upgraded_response(path, old), new, path))

    # Timed jobs change the data between two requests, so a difference must be repeatable.
    found = dict.fromkeys(released_reads([one["conversation"] for one in listed]))
    for _ in range(5):
        found = {path: places for path in found if (places := await compare(path))}
    assert not found, "\n".join(place for places in found.values() for place in places)


async def test_both_versions_serve_a_moved_file(cluster):
    admin = await sign_in(cluster.urls[0], "anna")
    found = data_of(
        await ask(
            f"{cluster.urls[0]}/api/conversation-search",
            admin,
            {"q": "Wes"},
            **{"X-XSRF-Token": admin.xsrf},
        )
    )
    (wes,) = (one["conversation"] for one in found["matches"])
    for url in cluster.urls:
        file = data_of(await ask(f"{url}/chatMsg/getHistoryChat/{wes}", admin))[1]["file"]
        assert (
            await ask(f"{url}/api/files/{wes}/{file['id']}", admin)
        ).body == b"a file in the bucket"


@pytest.mark.parametrize("command", ["config show", "db status", "user list", "token list"])
async def test_commands_print_the_same_json(cluster, last_release, command):
    argv = ("-m", "zmqchat", *command.split(), "--json", "--config", str(cluster.config_file))
    old, new = [await asyncio.to_thread(run, source, *argv) for source in (last_release, ROOT)]
    expected = upgraded_config(json.loads(old)) if command == "config show" else json.loads(old)
    assert [one for one in differences(expected, json.loads(new)) if ".rows" not in one] == []


@pytest.mark.parametrize("acting", [0, 1], ids=["old", "new"])
async def test_each_version_reads_the_cases_of_the_other(cluster, acting):
    here, there = cluster.urls[acting], cluster.urls[1 - acting]
    ann, anna = await visitor(there), await sign_in(here, "anna")
    xsrf, path = {"X-XSRF-Token": anna.xsrf}, f"/api/conversations/{ann.user}"

    async def case():
        assert data_of(await ask(f"{there}/api/notifications", anna)) is not None
        return json.loads((await ask(f"{there}{path}/entries", anna)).body)["case"]

    async def act(**body):
        data_of(await ask(f"{here}{path}/case", anna, body, **xsrf))
        return await case()

    async with asyncio.timeout(PATIENCE_S):
        data_of(await ask(f"{there}/api/messages", ann, {"msg": "Where is it?"}))
        assert (await act(act="snooze", seq=1))["snoozed"]
        assert (await act(act="unsnooze"))["waitingSince"] is not None
        answer = {"msg": "In Rome.", "receiver": ann.user}
        data_of(await ask(f"{here}/api/messages", anna, answer, **xsrf))
        assert (await case())["waitingSince"] is None
        assert (await act(act="done"))["status"] == "done"
        data_of(await ask(f"{there}/api/messages", ann, {"msg": "Why Rome?"}))
        assert (await case())["waitingSince"] is not None
