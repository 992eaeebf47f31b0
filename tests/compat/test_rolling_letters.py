"""Letters and their programs, while the nodes of release 0.5 are upgraded one by one."""

import json
import re
import time

import pytest

from tests.compat.differences import differences
from tests.compat.letters import HELD, RECIPIENTS, SCHEDULED, await_mails, check_mails
from tests.compat.releases import V0_5, by_release
from tests.compat.write_stores import restore
from tests.features.email.model.sink import Sink
from tests.store.stores import TempSqlite
from tests.support.accounts import address_for, ask, connected_at, data_of, error_of, sign_in
from tests.support.cluster_processes import ClusterProcesses
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.cluster, pytest.mark.long]

FILE = {"auth": {"mode": "accounts"}, "mail": {"internal": True}}
NEW = {"mailbox": "trade", "to": "zoe@home.example", "subject": "From a program", "msg": "Hello"}
DRAFT = {"version": "page.1", "replaces": [], "content": NEW | {"kind": "new"}}
TIMES_AND_IDS = re.compile(r"\d{4}-\d\d-\d\d[T ][\d:.]+|[0-9a-f]{16,}|(?<=\"id\":\")\w+")


class Agent:
    """The author of the letters, who chooses a node for each request."""

    def __init__(self, cluster, person):
        self._cluster = cluster
        self._person = person

    async def ask(self, node, path, body=None):
        xsrf = {"X-XSRF-Token": self._person.xsrf}
        return await ask(self._cluster.url_of[node] + path, self._person, body, **xsrf)

    async def call(self, node, path, body=None):
        return data_of(await self.ask(node, path, body))


async def run_program(agent, prefix, writing, acting):
    """Send two mails and cancel a third; return the responses without their times and ids."""
    later = NEW | {"deliverAt": int(time.time() + 3600) * 1000, "bcc": ["boss@home.example"]}
    requests = [
        (writing, "/api/letters", later | {"clientId": f"{prefix}a"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}b"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}c", "to": "zoe"}),
        (acting, f"{SCHEDULED}?after={prefix}", None),
        (acting, f"{SCHEDULED}/{prefix}a", {"act": "deliver"}),
        (acting, f"{SCHEDULED}/{prefix}a", {"act": "cancel"}),
        (acting, f"{SCHEDULED}/{prefix}b", {"act": "cancel"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}a"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}b"}),
        (acting, f"{SCHEDULED}?after={prefix}", None),
        (writing, "/api/mails", NEW | {"clientId": f"{prefix}d"}),
    ]
    responses = []
    for request in requests:
        for _ in ("first", "repeated"):
            response = await agent.ask(*request)
            text = TIMES_AND_IDS.sub("0", response.body.decode()).replace(prefix, "")
            body = json.loads(text) | {"status": response.code, "node": None}
            if body.get("reason") is None:  # giving a refusal a reason is an addition
                body.pop("reason", None)
            responses.append(body)
    return responses


async def check_drafts_reach_the_other_node(cluster, agent, conversation):
    person = await sign_in(cluster.url_of["n2"], "anna")
    desk = await connected_at(await address_for(cluster.url_of["n2"], person) + "&batch=1", person)
    content = {"kind": "answer", "conversation": conversation, "msg": "Soon"}
    await agent.call("n1", "/api/drafts/b", DRAFT | {"content": content})
    await agent.call("n1", "/api/drafts/b/discard", {"version": "page.2"})
    events = await desk.wait_for(Key.DRAFTS, 2)
    assert [len(one["data"]["drafts"]) for one in events] == [1, 0]
    await desk.close()


def upgrade(cluster, upgraded, node):
    cluster.stop(node)
    upgraded.add(node)
    cluster.start(node)


async def test_letters_arrive_whole_and_programs_get_the_same_responses(tmp_path, last_release):
    restore(db := TempSqlite(tmp_path), V0_5)
    # The mailbox is the only outside service here.
    db.run("DELETE FROM shop_setting WHERE section IN ('mail', 'sso', 'assist', 'orders')")
    db.run("DELETE FROM device")
    upgraded = set()
    own_argv = by_release(last_release, upgraded)
    cluster = ClusterProcesses(tmp_path, own_argv=own_argv, database=db.url, **FILE)
    with Sink() as sink, cluster:
        anna = Agent(cluster, await sign_in(cluster.urls[0], "anna"))
        mailbox = {"enabled": True, "imap_server": None, "smtp_security": "none"}
        mailbox["smtp_server"] = f"127.0.0.1:{sink.port}"
        await anna.call("n1", "/api/settings/mailbox/trade", {"changes": mailbox})
        listed = await anna.call("n1", SCHEDULED)
        expected = await run_program(anna, "zz1", "n1", "n1")
        await await_mails(db, sink, 2)

        upgrade(cluster, upgraded, "n1")
        assert list(differences(listed, await anna.call("n1", SCHEDULED))) == []
        assert list(differences(expected, await run_program(anna, "zz2", "n1", "n2"))) == []
        assert list(differences(expected, await run_program(anna, "zz3", "n2", "n1"))) == []
        await anna.call("n1", f"{SCHEDULED}/later-forward", {"act": "deliver"})
        await anna.call("n1", f"{SCHEDULED}/later-new", {"act": "deliver"})
        await anna.call("n2", f"{SCHEDULED}/later-answer", {"act": "deliver"})
        await await_mails(db, sink, 9)
        # The old node would neither erase a stored draft, nor keep its files.
        assert error_of(await anna.ask("n1", "/api/drafts/a", DRAFT))[1] == "old_nodes"
        assert not db.run("SELECT id FROM letter WHERE content IS NOT NULL")

        upgrade(cluster, upgraded, "n2")
        assert (await anna.call("n1", "/api/drafts/a", DRAFT))["state"] == "draft"
        assert list(differences(expected, await run_program(anna, "zz4", "n1", "n2"))) == []
        customer = next(one["receiver"] for one in listed if one["clientId"] == HELD)
        await check_drafts_reach_the_other_node(cluster, anna, customer)
        await anna.call("n2", f"{SCHEDULED}/{HELD}", {"act": "deliver"})
        db.run("UPDATE scheduled_message SET due_at = 1 WHERE letter IS NOT NULL")
        await await_mails(db, sink, 8 + len(RECIPIENTS))

        # After a rollback, 0.5 sends a letter of this version, which does not return as a draft.
        send = DRAFT | {"version": "page.2", "deliverAt": int(time.time() + 3600) * 1000}
        await anna.call("n1", "/api/drafts/a/send", send)
        cluster.stop("n2")
        upgraded.remove("n2")
        cluster.start("n2")
        await anna.call("n2", f"{SCHEDULED}/a", {"act": "deliver"})
        await await_mails(db, sink, 9 + len(RECIPIENTS))
        assert (await anna.call("n1", "/api/drafts/a"))["state"] == "sent"
    letters = [one for one in sink.sent if one.mail["Subject"] != NEW["subject"]]
    check_mails(letters, RECIPIENTS)
    assert len(sink.sent) - len(letters) == 9
