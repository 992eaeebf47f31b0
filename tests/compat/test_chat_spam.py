"""Spam for chats waits for the nodes of 0.10, which can still use the store after a rollback."""

import json

import pytest

from tests.support.accounts import PASSWORD, ask, data_of, sign_in, visitor
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import ADD_PEOPLE, V0_10, by_release, run, unpack

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SPAM, UNDO = {"act": "block", "spam": True}, {"act": "unblock", "spam": True}


async def test_spam_through_an_upgrade_and_a_rollback(tmp_path):
    unpack(V0_10, source := tmp_path / "source")
    upgraded = {"n2"}
    settings = {"own_argv": by_release(source, upgraded), "auth": {"mode": "accounts"}}
    with ClusterProcesses(tmp_path, **settings) as cluster:
        run(source, "-c", ADD_PEOPLE, f"sqlite:///{cluster.database}", PASSWORD)
        anna = await sign_in(cluster.urls[0], "anna")

        async def call(node, path, body=None, person=anna):
            url = f"{cluster.url_of[node]}/api/{path}"
            return await ask(url, person, body, **{"X-XSRF-Token": person.xsrf})

        async def act(node, customer, body):
            return await call(node, f"conversations/{customer.user}/case", body)

        async def write(node, customer):
            return await call(node, "messages", {"msg": "Hello"}, customer)

        async def list_cases(node, query=""):
            rows = data_of(await call(node, f"conversations?{query}"))
            return {row["conversation"]: row["case"] for row in rows}

        def run_released(*args):
            return run(source, "-m", "zmqchat", *args, f"--config={cluster.config_file}")

        ann, ben, cem = [await visitor(cluster.urls[0]) for _ in range(3)]
        for customer in (ann, ben, cem):
            data_of(await write("n1", customer))
        data_of(await act("n1", ben, {"act": "block"}))
        run_released("user", "disable", cem.user)
        assert (await list_cases("n2", "filter=status:blocked")).keys() == {ben.user, cem.user}
        waiting = await list_cases("n2")
        assert [waiting[one.user].get("blocked") for one in (ann, ben, cem)] == [None, True, True]
        assert json.loads((await call("n2", "team")).body)["canBlockSpam"] is False
        assert json.loads((await act("n2", ann, SPAM)).body)["error"] == "old_nodes"

        cluster.stop("n1")
        for customer in (ann, ben):
            assert data_of(await act("n2", customer, SPAM))["entry"]["reason"] == "spam"
        assert data_of(await act("n2", ben, UNDO))["case"]["blocked"]
        cluster.stop("n2")

        cluster.start("n1")
        assert (await list_cases("n1"))[ann.user]["status"] == "done"
        assert (await write("n1", ann)).code == 403
        assert '"block"' in run_released("export", "--user", ann.user)
        run_released("export", "--all", f"--output={tmp_path / 'all.zip'}")
        case = data_of(await act("n1", ann, {"act": "unblock"}))["case"]
        assert case["waitingSince"] == waiting[ann.user]["waitingSince"]
        data_of(await write("n1", ann))
