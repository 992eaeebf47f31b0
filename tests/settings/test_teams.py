"""Managing teams, leads and auditors over REST."""

import asyncio
import contextlib

import pytest
import yaml

from tests.settings.admin import admin_node
from tests.support.accounts import Person, ask, cookie_of, data_of, error_of, visitor
from tests.support.client import DESK
from zmqchat import config
from zmqchat.config.cards import CardId
from zmqchat.config.scalars import read_document
from zmqchat.settings import editing, transfer
from zmqchat.settings.parsing import parse_changes
from zmqchat.store.accounts import teams
from zmqchat.store.db import audit_log
from zmqchat.store.db.visibility import may_see
from zmqchat.store.settings import stored_settings

FORBIDDEN, NOT_FOUND = (403, "forbidden"), (404, "not_found")


async def invite(admin, name, **fields):
    body = {"user": name, "displayName": name, "email": f"{name}@shop.example", **fields}
    link = data_of(await ask(f"{admin.url}/api/team/accounts", admin.person, body))["link"]
    response = await ask(f"{admin.url}/api/sign-in", body={"link": link})
    return Person(name, {"Cookie": cookie_of(response), "X-XSRF-Token": data_of(response)["xsrf"]})


async def set_member(admin, team, user, by=None, **fields):
    body = {"user": user, "member": True, **fields}
    return await ask(f"{admin.url}/api/teams/{team}/members", by or admin.person, body)


async def change_account(admin, name, **fields):
    return await ask(f"{admin.url}/api/team/accounts/{name}", admin.person, fields)


@contextlib.asynccontextmanager
async def shop(folder):
    """Lea leads sales, and Ben is in support."""
    async with admin_node(folder) as admin:
        lea, ben = await invite(admin, "lea"), await invite(admin, "ben")
        for team, user in (("sales", "lea"), ("support", "ben")):
            await admin.change(f"team/{team}", {"name": team.title()})
            data_of(await set_member(admin, team, user, lead=user == "lea"))
        await admin.change("routing/-", {"visibility": "teams", "default_team": "sales"})
        yield admin, lea, ben


async def test_leads_manage_only_the_members_of_their_teams(tmp_path):
    async with shop(tmp_path) as (admin, lea, ben):
        data_of(await set_member(admin, "sales", "ben", lea))
        me = data_of(await ask(f"{admin.url}/api/me", ben))
        assert (me["teams"], me["leads"], me["auditor"]) == (["sales", "support"], [], False)
        for response in (
            await set_member(admin, "support", "lea", lea),
            await set_member(admin, "support", "lea", ben),
            await set_member(admin, "sales", "ben", lea, lead=True),
            await set_member(admin, "sales", "lea", lea, member=False),
            await ask(f"{admin.url}/api/team/accounts/ben/link", lea, {}),
        ):
            assert error_of(response) == FORBIDDEN
        for name in ((await visitor(admin.url)).user, "missing"):
            assert error_of(await set_member(admin, "sales", name, lea)) == NOT_FOUND
        assert error_of(await set_member(admin, "missing", "ben")) == NOT_FOUND
        people = data_of(await ask(f"{admin.url}/api/team/accounts", lea))
        assert {person["email"] for person in people} == {""}

        data_of(await set_member(admin, "sales", "ben", lea, member=False))
        data_of(await set_member(admin, "sales", "lea"))
        assert data_of(await ask(f"{admin.url}/api/teams", ben)) == {
            "teams": [
                {"id": "sales", "name": "Sales", "members": [{"user": "lea", "lead": True}]},
                {"id": "support", "name": "Support", "members": [{"user": "ben", "lead": False}]},
            ],
            "restricted": True,
            "deleted": [],
            "deletedNames": {},
        }
        entries = await admin.store.read(lambda db: list(audit_log.read(db, user="ben")))
        assert ("team_member_removed", "lea") in {(entry.action, entry.actor) for entry in entries}


async def test_removal_applies_to_the_next_request_without_a_mesh_frame(tmp_path):
    async with shop(tmp_path) as (admin, lea, _):
        await admin.store.write(teams.set_member, "sales", "lea", member=False)
        assert error_of(await ask(f"{admin.url}/api/team/accounts", lea)) == FORBIDDEN


async def test_team_without_active_members_stays_restricted(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        for field in ("disabled", "auditor"):
            for value in (True, False):
                data_of(await change_account(admin, "lea", **{field: value}))
                assert not may_see(admin.settings.teams.viewer_for("ben"), "sales", "lea")
                assert admin.settings.teams.responsible_for("sales") == {DESK if value else "lea"}


async def test_deleted_teams_stay_restricted_until_an_admin_hands_their_conversations_over(
    tmp_path,
):
    async with shop(tmp_path) as (admin, lea, ben):
        zoe = await visitor(admin.url)
        data_of(await ask(f"{admin.url}/api/messages", zoe, {"msg": "hello"}))

        async def list_for(person, query=""):
            return str(data_of(await ask(f"{admin.url}/api/conversations{query}", person)))

        for team in ("sales", "support"):  # the restriction outlasts the last team
            data_of(await admin.post(f"team/{team}/delete"))
            assert zoe.user not in await list_for(lea) + await list_for(ben)
        listed = data_of(await ask(f"{admin.url}/api/teams", admin.person))
        assert (listed["deleted"], listed["deletedNames"]) == (["sales"], {"sales": "Sales"})
        assert zoe.user in await list_for(admin.person, "?team=sales")
        handover = {"act": "give", "team": "", "seen": None}
        data_of(await ask(f"{admin.url}/api/conversations/{zoe.user}/case", admin.person, handover))
        assert zoe.user in await list_for(ben)


async def test_commas_between_numbers_are_refused_only_on_request(tmp_path):
    changes = {"words": ["outage,error 500,502,503"]}
    async with shop(tmp_path) as (admin, _, _):
        assert await admin.problems("team/sales?strict=1", changes=changes) == {"words": "invalid"}
        card = await admin.change("team/sales", changes)
        assert card["values"]["words"] == ["outage", "error 500", "502", "503"]
        problems = await admin.problems("team/sales", changes={"senders": ["a.de <pay@a.de>"]})
        assert problems == {"senders": "invalid"}


async def test_field_rules_and_targets_are_checked(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        rules = ["Plan=Enterprise", " Plan = Enterprise ", "", "Firm = A, B = C", "套餐＝企业"]
        card = await admin.change("team/sales", {"fields": rules, "targets.email_s": "900"})
        assert card["values"]["fields"] == ["Plan = Enterprise", "Firm = A, B = C", "套餐 = 企业"]
        assert card["values"]["targets.email_s"] == 900
        for rule in "Plan", "Plan =", "= Pro", "Plan == Pro", "n" * 41 + "=a", "a=" + "v" * 201, 7:
            problems = await admin.problems("team/sales", changes={"fields": [rule]})
            assert problems == {"fields": "invalid"}, rule
        for seconds in 0, 9, 30 * 86_400 + 1, 1.5, "soon":
            problems = await admin.problems("team/sales", changes={"targets.chat_s": seconds})
            assert problems == {"targets.chat_s": "invalid"}, seconds
        card = await admin.change("team/sales", {"targets.email_s": None})
        assert card["values"]["targets.email_s"] is None


async def test_deleting_a_team_removes_its_members_and_the_default(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        data_of(await admin.post("team/sales/delete"))
        assert admin.settings.config.routing.default_team is None
        problems = await admin.problems("routing/-", changes={"default_team": "sales"})
        assert problems == {"default_team": "invalid"}
        assert await admin.problems("team/sales", changes={"offered": False}) == {
            "name": "required"
        }
        await admin.change("team/sales", {"name": "Sales"})
        assert not admin.settings.teams.members("sales")
        assert error_of(await admin.post("team/sales/secret")) == (400, "bad_argument")


async def test_max_open_applies_once_it_is_set(tmp_path):
    async with admin_node(tmp_path) as admin:
        assert (await admin.cards())["routing/-"]["values"]["max_open"] is None
        for limit, stored in ((5, '{"max_open":5}'), (3, '{"max_open":3}'), (None, "{}")):
            card = await admin.change("routing/-", {"max_open": limit})
            assert card["values"]["max_open"] == admin.settings.config.routing.max_open == limit
            assert admin.settings.merged.cards[CardId("routing")].row.value == stored
            exported = yaml.safe_load(transfer.to_yaml(admin.settings.merged))
            assert exported == ({"routing": {"max_open": limit}} if limit else {})
        assert await admin.problems("routing/-", changes={"shared_limit": True})


@pytest.mark.parametrize(
    ("values", "limit"),
    [
        ('{"max_chats": 3}', None),
        ('{"max_open": 7}', 7),
        ('{"shared_limit": true}', 5),
        ('{"max_open": 7, "shared_limit": true}', 7),
    ],
)
async def test_a_stored_or_exported_limit_keeps_its_meaning(tmp_path, values, limit):
    row, file = stored_settings.CardRow(values, 1, 0, DESK), tmp_path / "export.yaml"
    file.write_text(f"routing: {values}")
    async with admin_node(tmp_path) as admin:
        settings = admin.settings
        cards = transfer.from_document(read_document(file, is_import=True).content, settings.merged)
        await admin.store.write(editing.change_all, editing.Editor(settings.sources), cards)
        await settings.reload()
        assert settings.config.routing.max_open == limit

        await admin.store.write(lambda t: stored_settings.save(t.database, CardId("routing"), row))
        await admin.change("routing/-", {"auto_assign": True})
        assert settings.config.routing.max_open == limit


@pytest.mark.parametrize(("routing", "limit"), [("{}", None), ("{max_open: 5}", 5)])
def test_max_open_applies_if_the_file_sets_it(tmp_path, routing, limit):
    file = tmp_path / "nodes.yaml"
    file.write_text(f"nodes: [{{name: n1, http: '127.0.0.1:0'}}]\nrouting: {routing}")
    assert config.load(file, {}).routing.max_open == limit


@pytest.mark.parametrize("damaged", ['{"visibility": "te', '{"visibility": "team"}'])
async def test_damaged_visibility_stays_restricted_until_it_is_set(tmp_path, damaged):
    row = stored_settings.CardRow(damaged, 9, 0, DESK)
    async with admin_node(tmp_path) as admin:
        await admin.change("team/sales", {"name": "Sales"})
        for changes in ({"max_open": 3}, {"visibility": "teams"}, {"visibility": "all"}):
            await admin.store.write(
                lambda t: stored_settings.save(t.database, CardId("routing"), row)
            )
            await admin.settings.reload()
            assert admin.settings.teams.restricted
            assert admin.settings.merged.problems
            await admin.change("routing/-", changes)
            assert admin.settings.teams.restricted is (changes != {"visibility": "all"})
            assert not admin.settings.merged.problems


async def test_waiting_reloads_share_a_read_that_starts_after_them(tmp_path, monkeypatch):
    async with admin_node(tmp_path) as admin:
        settings = admin.settings
        read = admin.store.read
        snapshots = []
        has_read = asyncio.Event()
        may_return = asyncio.Event()

        async def paused_read(function, *args, **kwargs):
            result = await read(function, *args, **kwargs)
            if "is_staff_stale" in kwargs:
                snapshots.append(result)
                has_read.set()
                await may_return.wait()
            return result

        monkeypatch.setattr(admin.store, "read", paused_read)
        first = asyncio.create_task(settings.reload())
        await has_read.wait()
        row = stored_settings.CardRow('{"max_open": 3}', 1, 0, DESK)
        await admin.store.write(lambda t: stored_settings.save(t.database, CardId("routing"), row))
        waiting = asyncio.gather(*(settings.reload() for _ in range(20)))
        may_return.set()
        await waiting
        await first
        assert settings.config.routing.max_open == 3
        assert len(snapshots) == 2


async def test_auditor_role_survives_other_account_changes(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        ida = await invite(admin, "ida", auditor=True)
        assert error_of(await set_member(admin, "sales", "ben", ida)) == FORBIDDEN
        data_of(await change_account(admin, "ida", disabled=True))
        data_of(await change_account(admin, "ida", role="agent"))
        assert error_of(await ask(f"{admin.url}/api/me", ida)) == (403, "disabled")
        enabled = data_of(await change_account(admin, "ida", disabled=False))
        assert (enabled["auditor"], enabled["disabled"]) == (True, False)

        assert error_of(await change_account(admin, DESK, auditor=True)) == FORBIDDEN
        both = await change_account(admin, "ida", role="admin", auditor=True)
        assert error_of(both) == (400, "bad_argument")
        assert not data_of(await change_account(admin, "ida", role="admin"))["auditor"]


@pytest.mark.parametrize(
    ("typed", "stored"),
    [
        ("pricing", "/pricing"),
        (" /help/* ", "/help/"),
        ("/café#menu", "/caf%C3%A9#menu"),
        ("#/billing", "/#/billing"),
        ("index.php?page=billing", "/index.php?page=billing"),
        ("shop.example#/billing", "https://shop.example#/billing"),
        ("Shop.example/Sale", "https://shop.example/Sale"),
    ],
)
def test_page_rules_are_normalized(typed, stored):
    assert parse_changes(CardId("team", "sales"), {"pages": [typed]}) == {"pages": [stored]}


async def test_a_new_team_name_must_be_unique(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        for team in ("team/support", "team/third"):
            assert await admin.problems(team, changes={"name": " SALES "}) == {"name": "duplicate"}
        await admin.change("team/sales", {"name": "SALES"})

        def store_duplicate(transactions):
            with transactions.write():
                row = stored_settings.CardRow('{"name": "SALES"}', 1, 1)
                stored_settings.save(transactions.database, CardId("team", "old"), row)

        await admin.store.write(store_duplicate)
        await admin.change("team/old", {"name": "SALES", "words": ["offer"]})


async def test_quotes_are_dropped_only_from_new_field_rules(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        imported = {CardId("team", "sales"): {"fields": ['Size = "L"']}}
        await admin.store.write(
            editing.change_all, editing.Editor(admin.settings.sources), imported
        )
        rules = ['Size = "L"', 'Plan = "Pro"', "Plan = Pro", "Plan = „A, B“"]
        card = await admin.change("team/sales", {"fields": rules})
        assert card["values"]["fields"] == ['Size = "L"', "Plan = Pro", "Plan = A, B"]


async def test_the_current_figures_of_a_lead_cover_only_her_teams(tmp_path):
    async with shop(tmp_path) as (admin, lea, _):
        for team in ("sales", None):
            await admin.change("routing/-", {"default_team": team})
            data_of(await ask(f"{admin.url}/api/messages", await visitor(admin.url), {"msg": "hi"}))
        for person, count in ((lea, 1), (admin.person, 2)):
            now = data_of(await ask(f"{admin.url}/api/numbers/now", person))
            assert (now["waiting"], now["channels"][0]["open"]) == (count, count)


async def test_exported_teams_that_share_a_name_can_be_imported(tmp_path):
    async with shop(tmp_path) as (admin, _, _):
        imported = {CardId("team", "old"): {"name": "Sales"}}
        await admin.store.write(
            editing.change_all, editing.Editor(admin.settings.sources), imported
        )
        await admin.settings.reload()
        assert admin.settings.team_names["old"] == admin.settings.team_names["sales"]
