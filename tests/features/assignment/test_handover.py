"""Handing over all of an agent's work, and what follows if she is disabled without that."""

import asyncio

from tests.features.privacy.persons import erase, left
from tests.support.accounts import ask, data_of
from tests.support.scoped_tokens import scoped
from tests.support.waits import StoredWait, store_waits
from tests.web.teams import call, request, two_teams
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import abandoned, case_entries
from zmqchat.store.models.channels import ChannelAddressTable

PATH = "/api/workload/share-out"
ALL_OF_ANNA = {"assignee": "anna", "scope": "open"}


async def give_anna(here, teams, name="u{}"):
    services = here.node.services
    since = services.clock.now_ms() - 60_000
    waits = [
        StoredWait(name.format(number), since, since, team=team, assignee="anna")
        for number, team in enumerate(teams)
    ]
    await services.store.write(store_waits, waits)
    return [wait.name for wait in waits]


async def read_cases(here, names):
    return [await here.node.services.store.read(case_entries.read_case, name) for name in names]


async def read_bell(here, who, kind):
    items = await call(here, who, "/api/notifications")
    return {item["conversation"] for item in items if item["kind"] == kind and not item["read"]}


def tomorrow(here):
    return iso_time(here.node.services.clock.now_ms() + 86_400_000)


async def test_only_the_assignee_of_open_cases_changes(tmp_path, db):
    async with two_teams(tmp_path, database=db.url) as here:
        names = await give_anna(here, [None] * 61)
        await call(here, "anna", "/api/conversations/u0/case", {"act": "done", "seq": 1})
        snooze = {"act": "snooze", "seq": 1, "until": tomorrow(here)}
        await call(here, "anna", "/api/conversations/u1/case", snooze)
        await call(here, "anna", "/api/messages", {"receiver": "u2", "msg": "I will ask."})
        later = {"receiver": "u3", "msg": "Shipped.", "delayMs": 86_400_000}
        await call(here, "anna", "/api/messages", later)
        before = await read_cases(here, names)

        body = ALL_OF_ANNA | {"to": ["lea", "sam"]}
        plan = await call(here, "root", PATH, body | {"dryRun": True})
        assert (plan["shares"], plan["scheduled"]) == ({"lea": 30, "sam": 30}, 1)
        assert plan["scheduledIn"] == [{"conversation": "u3", "name": "u3", "subject": ""}]
        assert await read_cases(here, names) == before
        assert await call(here, "root", PATH, body) == plan
        assert (await call(here, "root", PATH, body))["shares"] == {}

        after = await read_cases(here, names)
        assert after[0] == before[0]
        assert {case.assignee for case in after[1:]} == {"lea", "sam"}
        for field in ("status", "waiting_since", "snoozed", "snoozed_until"):
            assert [getattr(one, field) for one in after] == [getattr(one, field) for one in before]
        rung = await read_bell(here, "lea", "assigned") | await read_bell(here, "sam", "assigned")
        assert rung == set(names[2:])

        scheduled = "/api/conversations/u3/scheduled"
        assert "authorDisabled" not in (await call(here, "root", scheduled))[0]
        await call(here, "root", "/api/team/accounts/anna", {"disabled": True})
        assert (await call(here, "root", scheduled))[0]["authorDisabled"]


async def test_a_grouped_list_has_one_notification_per_handover(tmp_path, db):
    async def read_grouped():
        items = await call(here, "sam", "/api/notifications?grouped=1")
        return [item for item in items if not item["read"]]

    async with two_teams(tmp_path, database=db.url) as here:
        await give_anna(here, [None] * 103)  # more than one list holds
        give = {"act": "give", "to": "sam", "seen": "anna"}
        await call(here, "anna", "/api/conversations/u0/case", give)
        await call(here, "root", PATH, ALL_OF_ANNA | {"to": ["sam"]})
        plain = await call(here, "sam", "/api/notifications")
        assert ["handoverOf" in item for item in plain] == [False] * 100
        await call(here, "sam", "/api/notifications/read", {"entries": [plain[0]["entry"]]})

        handover, single = await read_grouped()
        assert handover["handoverOf"].lower() == "anna"
        assert "handoverOf" not in single
        body = {"entries": [handover["entry"]], "grouped": True}
        await call(here, "sam", "/api/notifications/read", body)
        assert await read_grouped() == [single]


async def test_erasing_the_colleague_keeps_the_notifications_of_her_handover(tmp_path, db):
    async with two_teams(tmp_path, database=db.url) as here:
        names = await give_anna(here, [None, None])
        await call(here, "anna", "/api/messages", {"receiver": "u0", "msg": "I will ask."})
        await call(here, "root", PATH, ALL_OF_ANNA | {"to": ["sam"]})
        await asyncio.to_thread(erase, db, "anna")
        assert await read_bell(here, "sam", "assigned") == set(names)
        grouped = await call(here, "sam", "/api/notifications?grouped=1")
        assert ["handoverOf" in item for item in grouped] == [False, False]
        assert "notification" not in left(db, "anna")


def store_threads(transactions, names, contacts):
    with transactions.write() as now_ms:
        for name, contact in zip(names, contacts, strict=True):
            thread = {"customer": name, "thread": name, "address": f"{contact}@acme.example"}
            row = {"channel": "mailbox-support", "is_verified": True, "created_at": now_ms}
            ChannelAddressTable.insert(row | thread).execute(transactions.database)


async def test_a_contact_stays_with_one_agent_if_the_teams_allow_it(tmp_path):
    async with two_teams(tmp_path) as here:
        teams = [None, None, None, None, "sales", "sales", "support", None]
        names = await give_anna(here, teams, "v-email-{:016x}")
        await here.node.services.store.write(store_threads, names, "aaabbccd")
        await call(here, "root", PATH, ALL_OF_ANNA | {"to": ["lea", "sam"]})
        assignees = [case.assignee for case in await read_cases(here, names)]
        assert assignees == ["sam", "sam", "sam", "lea", "lea", "lea", "sam", "lea"]


async def test_a_token_that_cannot_read_gets_no_names_or_subjects(tmp_path):
    async with two_teams(tmp_path) as here:
        token = await scoped(here.node, "rota", "organise", user="root")
        plan = data_of(await ask(here.node.record.url + PATH, token, ALL_OF_ANNA))
        assert "scheduledIn" not in plan


async def test_recipients_and_teams(tmp_path):
    async with two_teams(tmp_path) as here:
        await give_anna(here, ["sales", "sales", "sales", "support"])
        for who, fields, shares, skipped in (
            ("root", {"to": ["lea", "sam"]}, {"lea": 3, "sam": 1}, 0),
            ("root", {"to": ["sam"]}, {"sam": 4}, 0),
            ("root", {"to": ["sam"], "scope": "waiting"}, {"sam": 1}, 3),
            ("root", {"to": []}, {}, 4),
            ("lea", {"to": ["lea"]}, {"lea": 3}, 0),
        ):
            plan = await call(here, who, PATH, ALL_OF_ANNA | fields | {"dryRun": True})
            assert (plan["shares"], plan["skipped"]) == (shares, skipped)
            assert plan.get("restricted", False) == (who == "lea")

        await call(here, "root", "/api/team/accounts/sam", {"disabled": True})
        for name in ("anna", "audrey", "sam", "unknown"):
            response = await request(here, "root", PATH, ALL_OF_ANNA | {"to": [name]})
            assert f"to: expected other enabled agents, not '{name}'" in response.body.decode()
        response = await request(here, "root", PATH, {"scope": "open"})
        assert "assignee: expected an account" in response.body.decode()


async def test_disabling_notifies_the_leads_or_else_the_admins(tmp_path, db):
    async with two_teams(tmp_path, database=db.url) as here:
        await give_anna(here, ["sales", "support", None, None])
        await call(here, "anna", "/api/conversations/u3/case", {"act": "done", "seq": 1})
        await here.node.services.store.write(accounts.disable_user, "anna")
        await here.node.services.store.write(abandoned.release_abandoned)
        assert await read_bell(here, "lea", "abandoned") == {"u0"}
        assert await read_bell(here, "root", "abandoned") == {"u1", "u2"}
        assert await read_bell(here, "sam", "abandoned") == set()

        await call(here, "sam", "/api/conversations/u1/case", {"act": "take"})
        await call(here, "sam", "/api/conversations/u2/case", {"act": "done", "seq": 1})
        assert await read_bell(here, "root", "abandoned") == set()
