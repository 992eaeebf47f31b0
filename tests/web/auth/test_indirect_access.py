"""Access rules for what derives from a conversation, and for roles from single sign-on."""

import pytest

from tests.features.alerts.shop import alert_shop
from tests.store.stores import TempSqlite
from tests.web.teams import call, request, two_teams, write_to
from tests.web.world import world
from zmqchat.config import Config
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.errors import Refused
from zmqchat.features.alerts import content
from zmqchat.features.suggestions import examples, questions
from zmqchat.protocol.cases import CaseAction
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import sso_accounts, teams
from zmqchat.store.accounts.sso_sessions import NewSsoSession
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer


async def test_each_single_sign_on_applies_the_role_of_the_current_groups(tmp_path):
    groups = {"admin_groups": ["boss"], "agent_groups": ["desk"], "auditor_groups": ["audit"]}
    config = Config(nodes=[], sso=SsoConfig(create_accounts=True, **groups))

    async def sign_in(group):
        user = sso_accounts.ProviderUser("issuer", "u1", "mia", "Mia", "", frozenset([group]))
        account = await here.node.services.store.write(
            sso_accounts.sign_in, config, user, NewSsoSession(group, "", ""), None
        )
        return account.role, account.auditor

    async with world(tmp_path) as here:
        assert await sign_in("boss") == (Role.ADMIN, False)
        assert await sign_in("desk") == (Role.AGENT, False)
        assert await sign_in("audit") == (Role.AGENT, True)
        with pytest.raises(Refused, match="no allowed group"):
            await sign_in("canteen")


async def test_a_reference_does_not_reveal_another_teams_conversation(tmp_path):
    async with two_teams(tmp_path) as here:
        ann, ben = await write_to(here, "ann", "sales"), await write_to(here, "ben", "sales")
        duplicate, target = f"/api/conversations/{ann}", f"/api/conversations/{ben}"
        await call(here, "root", f"{duplicate}/person", {"act": "link", "conversation": ben})
        await call(here, "root", f"{duplicate}/duplicate", {"of": ben, "seq": 1})
        await call(here, "root", f"{target}/case", {"act": "done", "seq": 1})
        await call(here, "root", f"{target}/case", {"act": "give", "team": "support"})
        assert ann in str(await call(here, "root", f"{target}/references"))
        assert await call(here, "sam", f"{target}/references") == []


async def test_a_queued_alert_omits_a_customer_whom_the_agent_no_longer_sees(tmp_path):
    sections = {"teams": [{"id": "a", "name": "A"}], "routing": {"visibility": "teams"}}
    async with alert_shop(TempSqlite(tmp_path), **sections) as shop:
        for agent in ("anna", "ben"):
            await shop.store.write(teams.set_member, "a", agent)
        await shop.write("zoe")
        await shop.act("zoe", CaseAction.ASSIGN, "cleo", team="a")
        await shop.settings.reload()
        assert await shop.after(1) == {"push anna": "zoe", "push ben": "zoe"}
        await shop.store.write(teams.set_member, "a", "ben", member=False)
        await shop.settings.reload()
        for target, alert in shop.arrived:
            loaded = await shop.store.read(content.load, alert.id, shop.alert_context())
            assert bool(loaded) == (target == "push anna")


async def test_a_learned_example_stays_within_its_team(tmp_path):
    async with two_teams(tmp_path) as here:
        store, ann = here.node.services.store, await write_to(here, "ann", "sales")
        reply = {"name": "hi", "texts": {"en": "Hi"}}
        key = (await call(here, "root", "/api/replies", reply))["key"]
        await call(here, "ann", "/api/messages", {"msg": "Where is my parcel?"})
        (question,) = await store.read(questions.read_open, ann)
        await store.write(examples.save, question, key, b"vector", UNRESTRICTED)
        path = f"/api/replies/{key}/examples"
        (example,) = (await call(here, "anna", path))["examples"]
        assert await call(here, "sam", path) == {"total": 0, "examples": []}
        assert (await request(here, "sam", path, {"remove": example["id"]})).code == 404
        sam = Viewer("sam", frozenset(["support"]))
        assert not await store.read(examples.confirm, [example["id"]], sam)


async def test_a_record_is_hidden_from_its_customer_and_from_other_teams(tmp_path):
    async with two_teams(tmp_path) as here:
        path = f"/api/customers/{await write_to(here, 'ann', 'sales')}"
        await call(here, "anna", f"{path}/note", {"text": "Pays late"})
        for who, status in (("ann", 403), ("sam", 404)):
            assert (await request(here, who, f"{path}?record=1")).code == status
            assert (await request(here, who, f"{path}/note", {"text": ""})).code == status
        assert "Pays late" in str(await call(here, "anna", f"{path}?record=1"))


async def test_single_sign_on_creates_accounts_only_for_listed_groups(tmp_path):
    config = Config(nodes=[], sso=SsoConfig(create_accounts=True, admin_groups=["boss"]))

    async def sign_in(name, *groups):
        email = "office@shop.example"
        user = sso_accounts.ProviderUser("issuer", name, name, name, email, frozenset(groups))
        return await here.node.services.store.write(
            sso_accounts.sign_in, config, user, NewSsoSession(f"{name} {groups}", "", ""), None
        )

    async with world(tmp_path) as here:
        for groups in ([], ["canteen"]):
            with pytest.raises(Refused, match="no allowed group"):
                await sign_in("cook", *groups)
        assert (await sign_in("mia", "boss")).email == "office@shop.example"
        assert (await sign_in("max", "boss")).email == ""  # it is in use
        assert (await sign_in("max")).role is Role.AGENT  # an existing account needs no group
