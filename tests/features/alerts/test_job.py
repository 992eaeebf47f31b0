"""Escalation and throttling of alerts."""

from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from tests.features.alerts.shop import alert_shop, to_agents, to_team
from tests.store.stores import TempSqlite, draft, send
from tests.support.waiting import waiting_cases
from zmqchat.features.alerts import content, unattended
from zmqchat.features.alerts.job import MANY_AGENTS
from zmqchat.features.assignment import queries as assignment
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge
from zmqchat.protocol.cases import AssignmentReason, CaseAction
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts, api_tokens, bots, teams
from zmqchat.store.cases.case_state import Author
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import DeviceTable
from zmqchat.store.notifications import alert_preferences, looking


async def test_alert_escalates_from_the_assignee_to_the_team(db):
    async with alert_shop(db) as shop:
        await shop.store.write(alert_preferences.update, "cleo", email=False)
        await shop.store.write(alert_preferences.update, "anna", language="zh")
        await shop.write("zoe", agent="anna")
        await shop.write("zoe", text="Where is\nmy order?")
        assert await shop.after(1) == {"push anna": "zoe"}
        await shop.write("zoe", text="Hello?")
        assert await shop.after(1) == {}
        await shop.write("zoe", text="x" * 300)
        assert await shop.after(58) == {}
        assert await shop.after(1) == {"push anna": "zoe"}
        _, alert = shop.arrived[-1]
        assert alert.customers[0].excerpt == "Where is my order? Hello? ".ljust(199, "x") + "…"
        assert (alert.email, alert.language) == ("anna@a.example", "zh")
        assert await shop.after(59) == {}
        mails = to_agents("mail", "zoe", ["anna", "ben"])
        assert await shop.after(1) == to_agents("push", "zoe") | mails
        assert await shop.after(479) == {}
        assert await shop.after(1) == to_team("zoe")
        assert await shop.after(3600) == {}


@pytest.mark.parametrize("medium", ["push", "mail", "group chat", None])
async def test_alerts_are_planned_only_while_a_case_waits_and_a_medium_exists(db, medium):
    unused = {} if medium == "mail" else {"mail": {}, "alerts": {}}
    unused |= {} if medium == "group chat" else {"group_chats": []}
    async with alert_shop(db, **unused) as shop:
        if medium != "push":
            await shop.store.write(lambda writing: DeviceTable.delete().execute(writing.database))
        assert not await shop.store.poll(shop.job.may_be_due)
        await shop.write("zoe")
        assert await shop.store.poll(shop.job.may_be_due) is (medium is not None)


async def test_a_bot_that_takes_a_case_suspends_its_alert_while_it_repeats_that(db):
    async with alert_shop(db) as shop:
        await shop.store.write(bots.renew, "faq", None)
        await shop.write("zoe")
        await shop.act("zoe", CaseAction.TAKE, "faq")
        for _ in range(4):
            assert await shop.after(29) == {}
            await shop.act("zoe", CaseAction.TAKE, "faq")
        assert await shop.after(3) == {}
        assert await shop.after(1) == to_agents("push", "zoe")


async def test_a_bot_that_dies_suspends_an_alert_for_half_a_minute(db):
    async with alert_shop(db) as shop:
        await shop.store.write(bots.renew, "faq", None)
        await shop.write("zoe")
        await shop.act("zoe", CaseAction.TAKE, "faq")
        assert await shop.after(29) == {}
        assert await shop.after(1) == to_agents("push", "zoe")


@pytest.mark.parametrize(
    ("scopes", "waits"),
    [((Scope.READ,), False), ((Scope.SEND,), False), ((Scope.READ, Scope.SEND), True)],
)
async def test_an_alert_waits_only_for_a_bot_that_can_answer(db, scopes, waits):
    async with alert_shop(db) as shop:
        await shop.store.write(api_tokens.create, api_tokens.NewApiToken("program", scopes))
        await shop.settings.reload()
        await shop.write("zoe")
        if waits:
            assert await shop.after(2) == {}
        assert await shop.after(1) == to_agents("push", "zoe")


async def test_a_notice_neither_repeats_nor_restarts_an_alert(db):
    notice = replace(draft("zoe", "It has shipped.", agent="orders"), is_interim=True)
    async with alert_shop(db) as shop:
        await shop.store.write(bots.renew, "orders", None)
        await shop.write("zoe")
        assert await shop.after(3) == to_agents("push", "zoe")
        shop.now_ms += 1000
        await send(shop.store, notice)
        assert await shop.after(70) == {}
        await shop.act("zoe", CaseAction.TAKE, "anna")
        shop.now_ms += 1000
        await send(shop.store, notice)
        assert await shop.after(700) == {}
        await shop.write("zoe")
        assert await shop.after(3) == {"push anna": "zoe"}


async def test_alert_starts_when_nobody_responsible_is_looking(db):
    async with alert_shop(db) as shop:
        await shop.write("zoe")
        shop.now_ms += 3_600_000
        await shop.store.write(looking.replace, 1, ["ben"])
        assert await shop.after(1) == {}
        assert await shop.after(30) == to_agents("push", "zoe")  # Ben's node has died
        await shop.write("zoe", agent="anna")
        await shop.write("zoe")
        await shop.store.write(looking.replace, 1, ["ben"])
        assert await shop.after(1) == {"push anna": "zoe"}
        shop.now_ms += 120_000
        await shop.store.write(looking.replace, 1, ["ben"])
        assert set(await shop.after(1)) == {"push anna", "push cleo", "mail anna", "mail cleo"}


async def test_only_an_agent_ends_an_alert_by_taking_the_case(db):
    async with alert_shop(db) as shop:
        await shop.write("zoe")
        (case,) = await shop.store.read(waiting_cases)
        automatic = assignment.Assignment(case, "ben", AssignmentReason.AVAILABLE)
        await shop.store.write(assignment.assign, [automatic], None)
        assert await shop.after(1) == {"push ben": "zoe"}
        await shop.act("zoe", CaseAction.TAKE, "anna", seen="ben")
        assert await shop.after(700) == {}
        await shop.write("zoe")
        assert await shop.after(1) == {"push anna": "zoe"}
        await shop.act("zoe", CaseAction.ASSIGN, "anna", seen="anna", to="cleo")
        assert await shop.after(1) == {"push cleo": "assigned zoe"}
        assert await shop.after(0) == {"push cleo": "zoe"}
        shop.now_ms += 700_000
        await shop.decide()
        await shop.act("zoe", CaseAction.DONE, "cleo")  # after the deliveries were queued
        assert await shop.after(1) == {}


async def test_a_handover_pushes_one_customer_and_then_a_summary(db):
    async with alert_shop(db) as shop:
        await shop.write("zoe", "yan", "max")
        for seconds in 1, 700, 3600:
            await shop.after(seconds)
        plan = [assignment.Assignment(case, "ben") for case in await shop.store.read(waiting_cases)]
        await shop.store.write(assignment.assign, plan, None, Author("anna", "Anna"))
        assert await shop.after(1) == {"push ben": "max"}
        assert await shop.after(1) == {}
        assert await shop.after(65) == {"push ben": "summary 3"}


async def test_agents_who_are_off_duty_are_skipped(db):
    async with alert_shop(db) as shop:
        await shop.store.write(bots.renew, "faq", None)
        await shop.store.write(accounts.disable_user, "cleo")
        await shop.store.write(alert_preferences.update, "anna", paused_until=shop.now_ms + 60_000)
        await shop.settings.reload()
        await shop.write("zoe", agent="anna")
        await shop.write("zoe")
        assert await shop.after(1) == {"push ben": "zoe"}  # no grace: Anna has answered
        assert await shop.after(62) == {"push anna": "zoe"}


async def test_push_after_a_pause_covers_all_waiting_customers(db):
    async with alert_shop(db) as shop:
        await shop.write("earlier")
        await shop.after(1)
        await shop.after(120)
        await shop.store.write(alert_preferences.update, "anna", paused_until=shop.now_ms + 200_000)
        await shop.write("later")
        assert await shop.after(100) == to_agents("push", "later", ["ben", "cleo"])
        assert await shop.after(100) == {"push anna": "summary 2"}


async def test_morning_email_is_exempt_from_the_mail_interval(db):
    hours = {"time_zone": "UTC", "sat": "0:00-0:12, 0:14-9:00"}
    async with alert_shop(db, support={"hours": hours}) as shop:
        await shop.write("early")
        await shop.after(1)
        assert {"mail anna", "mail team"} <= set(await shop.after(600))
        await shop.write("early", agent="anna")
        shop.now_ms += 180_000
        await shop.write("zoe")
        assert await shop.after(58) == {}
        mails = to_agents("mail", "morning 1") | {"mail team": "morning 1"}
        assert await shop.after(1) == to_agents("push", "zoe") | mails
        assert not any(to.startswith("mail") for to in await shop.after(1000))


async def test_desk_account_is_alerted_without_a_password(db):
    async with alert_shop(db, support={"account": "anna"}) as shop:
        await shop.write("zoe")
        assert await shop.after(1) == to_agents("push", "zoe")


async def test_alerts_stay_within_their_team(db):
    sections = {
        "teams": [{"id": "a", "name": "A", "email": "a@shop.example"}, {"id": "b", "name": "B"}],
        "routing": {"visibility": "teams"},
        "group_chats": [{"id": "chat", "secret_file": "unused", "teams": ["a"]}],
    }
    async with alert_shop(db, **sections) as shop:
        for team, agent in (("a", "anna"), ("b", "ben")):
            await shop.store.write(teams.set_member, team, agent)
        for customer in ("a1", "a2", "b1"):
            await shop.write(customer)
            await shop.act(customer, CaseAction.ASSIGN, "cleo", team=customer[0])
        await shop.settings.reload()
        assert await shop.after(1) == {"push anna": "a1", "push ben": "b1"}
        first = dict(shop.arrived)["push ben"]
        expected = dict.fromkeys(("push anna", "mail anna", "mail a", "channel chat"), "summary 2")
        expected |= dict.fromkeys(("push ben", "mail ben", "mail team"), "b1")
        assert await shop.after(600) == expected
        await shop.store.write(teams.set_member, "b", "cleo")
        await shop.store.write(teams.set_member, "b", "ben", member=False)
        await shop.settings.reload()
        assert await shop.store.read(content.load, first.id, shop.alert_context()) is None


async def test_admins_get_the_alerts_of_empty_and_deleted_teams(db):
    sections = {"teams": [{"id": "empty", "name": "Empty"}], "routing": {"visibility": "teams"}}
    async with alert_shop(db, **sections) as shop:
        await shop.store.write(accounts.set_role, "cleo", Role.ADMIN)
        for team, mailbox in (("empty", {"mail team"}), ("deleted", set())):
            await shop.write(team)
            await shop.act(team, CaseAction.ASSIGN, "cleo", team=team)
            await shop.settings.reload(is_staff_stale=True)
            assert await shop.after(1) == {"push cleo": team}
            assert (await shop.after(600)).keys() - {"channel chat"} == {
                "push cleo",
                "mail cleo",
                *mailbox,
            }
            await shop.act(team, CaseAction.DONE, "cleo")
            await shop.after(3600)


async def test_open_mode_alerts_only_the_team(db):
    async with alert_shop(db, auth={"mode": "open"}) as shop:
        await shop.write("zoe")
        assert await shop.after(1) == {}
        assert await shop.after(600) == to_team("zoe")


async def test_backlog_causes_one_summary_after_a_restore_is_confirmed(db):
    async with alert_shop(db) as shop:
        await shop.write("a", "b", "c", "forgotten")
        db.run("UPDATE conversation SET waiting_since = 1 WHERE customer = 'forgotten'")
        await shop.store.write(restore_hold.begin)
        assert await shop.after(86_400) == {}
        shop.now_ms += 3_600_000
        await shop.store.write(restore_hold.confirm, "anna")
        assert await shop.after(1) == to_agents("push", "summary 3")


async def test_erasure_and_purge(db):
    async with alert_shop(db) as shop:
        await shop.write("zoe")
        await shop.after(1)
        for name, count in (("anna", 1), ("zoe", 2)):
            records = await shop.store.write(
                lambda tx, name=name: list(privacy.export(tx, DATA, name))
            )
            assert [record["kind"] for record in records].count("notification") == count
            shop.now_ms += 120_000
            assert await shop.job.is_due()
            assert (await shop.store.write(privacy.erase, DATA, name, desk=""))[
                "notification"
            ] == count
            await shop.job.step()  # planned before the erasure
        assert db.run("SELECT id FROM notification UNION SELECT id FROM alert_step") == []
        await shop.write("answered", "waiting")
        await shop.after(1)
        await shop.write("answered", agent="ben")
        shop.now_ms += 2 * purge.DAY_MS
        rows = await shop.store.write(purge.purge, DATA, days=1)
        assert (rows["notifications"], rows["alert steps"]) == (2, 1)


@pytest.mark.parametrize("answered", [[], ["a"]])
async def test_customers_who_arrive_together_cause_one_notification_and_one_summary(db, answered):
    async with alert_shop(db) as shop:
        for customer in "abc":
            await shop.write(customer)
        assert await shop.after(1) == to_agents("push", "a")
        await shop.write(*answered, agent="anna")
        assert await shop.after(63) == {}
        assert await shop.after(2) == to_agents("push", f"summary {3 - len(answered)}")
        assert not any(to.startswith("push") for to in await shop.after(120))


async def test_waiting_cases_are_reread_only_after_a_change(db, monkeypatch):
    async with alert_shop(db) as shop:
        await shop.write("zoe")
        await shop.after(1)
        await shop.after(10)
        monkeypatch.setattr(unattended, "read", read := Mock(wraps=unattended.read))
        await shop.after(10)
        read.assert_not_called()
        await shop.act("zoe", CaseAction.ASSIGN, "anna", to="cleo")
        assert await shop.after(1) == {"push cleo": "assigned zoe"}
        assert await shop.after(0) == {"push cleo": "zoe"}


@pytest.mark.long
async def test_thousand_customers_cause_one_notification_and_one_summary(tmp_path):
    db = TempSqlite(tmp_path)
    async with alert_shop(db) as shop:
        await shop.write("first")
        assert await shop.after(1) == to_agents("push", "first")
        for part in range(3):
            await shop.write("first", *(f"c{part}-{number}" for number in range(333)))
            assert await shop.after(20) == {}
        assert await shop.after(5) == to_agents("push", "summary 1000")
        assert await shop.after(55) == to_agents("mail", "first")
        await shop.write("c0-0")
        assert await shop.after(480) == to_team("first")
        assert await shop.after(65) == {"channel chat": "summary 1000"}
        assert await shop.after(355) == to_agents("mail", "summary 1000")
        assert await shop.after(480) == {"mail team": "summary 1000"}
        assert await shop.after(3600) == {}
        assert db.run("SELECT COUNT(*) FROM alert_step") == [(3000,)]


async def test_only_one_node_plans_for_many_agents(db):
    async with alert_shop(db) as shop:
        assert not shop.job.is_costly()
        for number in range(MANY_AGENTS):
            await shop.store.write(accounts.add_user, f"a{number}", role=Role.AGENT, password=None)
        await shop.settings.reload()
        assert shop.job.is_costly()


async def test_alerts_escalate_on_time_after_the_clock_was_set_back(db):
    async with alert_shop(db) as shop:
        await shop.write("yan", agent="anna")
        shop.now_ms -= 2 * 3_600_000
        await shop.write("zoe")
        assert await shop.after(1) == to_agents("push", "zoe")
        assert await shop.after(70) == {}  # her message is not taken for a newer one
        assert await shop.after(50) == to_agents("push", "zoe") | to_agents("mail", "zoe")
        assert await shop.after(480) == to_team("zoe")


async def test_only_a_later_message_alerts_in_a_case_taken_after_a_set_back(db):
    async with alert_shop(db) as shop:
        await shop.write("yan", agent="anna")
        shop.now_ms -= 2 * 3_600_000
        await shop.write("zoe")
        await shop.act("zoe", CaseAction.TAKE, "anna")
        assert await shop.after(1) == {}
        await shop.write("zoe")
        assert await shop.after(1) == {"push anna": "zoe"}
