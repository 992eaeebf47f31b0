"""An agent's edits of a customer's name and address, and what the customer sends afterwards."""

import asyncio
import time
from pathlib import Path
from typing import Any

import msgspec
import pytest

from tests.outbound.hooks import Hook
from tests.support.accounts import ask, bearer, connected, data_of, error_of
from tests.support.client import until
from tests.support.jobs import SENDERS, keep_running
from tests.support.processes import PATIENCE_S
from tests.web.api.posting import post
from tests.web.world import World, noted, signed, vouched, world
from zmqchat.config import Webhook
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import accounts
from zmqchat.store.models import AuditTable

pytestmark = pytest.mark.cluster


def site_token(**claims: Any) -> dict[str, str]:
    return vouched(exp=int(time.time()) + 290, **claims)


async def addresses(here: World, user: str) -> list[tuple[str, str, bool]]:
    details = data_of(await ask(f"{here.url}/api/customers/{user}", here["anna"]))
    return [(a["address"], a["source"], a["verified"]) for a in details.get("addresses", [])]


async def test_edit_reaches_desks_search_webhooks_and_the_audit_log(tmp_path: Path) -> None:
    keep_running(SENDERS, "index messages")
    hook = Hook(tmp_path)
    settings = {"webhooks": [msgspec.convert(hook.settings(events=["customer"]), Webhook)]}
    async with hook.serving(), world(tmp_path, settings) as here:
        user = here["ann"].user
        unlisted = f"{here.url}/api/customers/{here['ben'].user}"  # no conversation, so no event
        data_of(await post(unlisted, here["root"], {"edit": True, "email": "ben@example.com"}))
        data_of(await post(f"{here.url}/api/messages", here["ann"], {"msg": "hi"}))
        desk = await connected(here.url, here["root"])
        edit = {"edit": True, "displayName": " Paula Sample ", "email": "paula@example.com"}
        for _ in range(2):
            result = data_of(await post(f"{here.url}/api/customers/{user}", here["anna"], edit))
            assert result == {"email": "paula@example.com"}
        await desk.wait_for(Key.CUSTOMER, 1)
        assert desk.of(Key.CUSTOMER)[0]["data"]["displayName"] == "Paula Sample"
        assert await addresses(here, user) == [("paula@example.com", "agent", False)]
        await until("the event", lambda: hook.taken, lambda: hook.posts)
        assert [(e["kind"], e["displayName"], e["email"]) for e in hook.taken] == [
            ("customer", "Paula Sample", "paula@example.com")
        ]
        entry, _ = (await noted(here))["customer_edited"]
        assert (entry.actor, entry.subject, entry.detail) == ("anna", user, "name, email")
        async with asyncio.timeout(PATIENCE_S):
            for query in ("sample", "paula@ex"):  # the index follows shortly
                search = f"{here.url}/api/search?q={query}"
                while True:
                    if b"paula@example.com" in (await ask(search, here["root"])).body:
                        break
                    await asyncio.sleep(0.05)


async def test_repeated_edit_does_not_undo_a_colleagues_edit(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        url = f"{here.url}/api/customers/{here['ann'].user}"
        for field, condition in (("email", "ifEmail"), ("displayName", "ifDisplayName")):
            data_of(await post(url, here["root"], {"edit": True, field: "a@example.com"}))
            edit = {"edit": True, field: "b@example.com", condition: "a@example.com"}
            for _ in range(2):
                data_of(await post(url, here["anna"], edit))
            data_of(await post(url, here["root"], {"edit": True, field: "c@example.com"}))
            for _ in range(2):  # the second refusal shows that the first one stored nothing
                refusal = msgspec.json.decode((await post(url, here["anna"], edit)).body)
                assert refusal["error"] == "setting_conflict"
                assert refusal["data"] == {"current": "c@example.com"}


async def test_visitor_never_learns_an_edited_address_and_can_replace_it(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        ann = here["ann"]
        url = f"{here.url}/api/customers/{ann.user}"
        data_of(
            await post(
                url, here["anna"], {"edit": True, "email": "paula@example.com", "displayName": "P"}
            )
        )
        assert data_of(await ask(url, ann, {"visit": {"title": "Tents"}})) == {"email": ""}
        assert await addresses(here, ann.user) == [("paula@example.com", "agent", False)]
        for email in ("paula@example.com", "ann@example.com"):
            assert data_of(await ask(url, ann, {"email": email})) == {"email": email}
            assert await addresses(here, ann.user) == [(email, "customer", False)]
        for body, name in (({}, "P"), ({"displayName": "Ann"}, "Ann")):
            assert data_of(await ask(f"{here.url}/api/identity", ann, body))["displayName"] == name


async def test_edited_name_stays_until_the_site_sends_a_new_one(tmp_path: Path) -> None:
    async with world(tmp_path) as here:

        async def sign_in(name: str) -> str:
            granted = data_of(await ask(f"{here.url}/api/identity", body=site_token(name=name)))
            return granted["displayName"]

        await sign_in("zoe1")
        for name in ("Zoe", "Zoé Martin"):
            edit = {"edit": True, "displayName": name}
            data_of(await post(f"{here.url}/api/customers/shop:42", here["anna"], edit))
            assert await sign_in("zoe1") == name
        assert await sign_in("Zoé Dupont") == "Zoé Dupont"
        assert await sign_in("zoe1") == "zoe1"


async def test_only_the_sites_claim_verifies_an_address(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        granted = data_of(await ask(f"{here.url}/api/identity", body=site_token()))
        zoe, url = bearer("shop:42", granted["token"]), f"{here.url}/api/customers/shop:42"
        said = {"email": "zoe@example.com", "emailVerified": True, "email_verified": True}
        for claim in (None, "false", False, True):
            token = site_token(email="zoe@example.com", email_verified=claim)
            data_of(await ask(url, zoe, token | {"said": said}))
            assert await addresses(here, zoe.user) == [("zoe@example.com", "site", claim is True)]
        data_of(await post(url, here["anna"], {"edit": True, "email": "work@example.com"}))
        token = site_token(email="new@example.com", email_verified=True)
        assert data_of(await ask(url, zoe, token | {"said": {}})) == {"email": "new@example.com"}
        assert await addresses(here, zoe.user) == [
            ("work@example.com", "agent", False),
            ("new@example.com", "site", True),
        ]
        assert data_of(await post(url, here["anna"], {"edit": True, "email": ""})) == {
            "email": "new@example.com"
        }


async def test_correcting_an_address_revokes_the_links_that_were_sent(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        user = here["ann"].user
        url, identity = f"{here.url}/api/customers/{user}", f"{here.url}/api/identity"

        def link(age_s: int) -> dict[str, str]:
            issued_at = int(time.time()) - age_s
            return {"mail": signed(here.tokens, Purpose.MAIL, sub=user, iat=issued_at)}

        data_of(await post(url, here["anna"], {"edit": True, "email": "typo@example.com"}))
        assert data_of(await ask(identity, body=link(60)))["user"] == user
        data_of(await post(url, here["anna"], {"edit": True, "email": "ann@example.com"}))
        assert error_of(await ask(identity, body=link(60))) == (401, "unauthenticated")
        assert data_of(await ask(identity, body=link(0)))["user"] == user


@pytest.mark.parametrize(
    ("caller", "part", "audited"), [("ann", None, 0), ("anna", "said", 1)], ids=["own", "said"]
)
async def test_any_change_of_the_address_revokes_links(tmp_path, caller, part, audited) -> None:
    async with world(tmp_path) as here:
        user = here["ann"].user
        url, identity = f"{here.url}/api/customers/{user}", f"{here.url}/api/identity"
        link = {"mail": signed(here.tokens, Purpose.MAIL, sub=user, iat=int(time.time()) - 60)}
        data_of(await post(url, here["ann"], {"said": {"email": "typo@example.com"}}))
        assert data_of(await ask(identity, body=link))["user"] == user
        body = {"email": "ann@example.com"}
        data_of(await post(url, here[caller], {part: body} if part else body))
        assert error_of(await ask(identity, body=link)) == (401, "unauthenticated")
        edits = AuditTable.select().where(AuditTable.action == "customer_edited")
        assert await here.node.services.store.read(edits.count) == audited


async def test_refused_edits_change_nothing(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        user, desk = here["ann"].user, here.node.services.config.support.account
        good = {"edit": True, "displayName": "Paula", "email": "paula@example.com"}
        for caller, target, body, error in (
            ("ann", user, good, "forbidden"),
            ("anna", "root", good, "forbidden"),
            ("anna", desk, good, "forbidden"),
            ("anna", "unknown", good, "not_found"),
            ("anna", user, good | {"email": "paula"}, "bad_argument"),
            ("anna", user, good | {"displayName": " "}, "bad_name"),
            ("anna", user, good | {"displayName": "x" * 65}, "bad_name"),
            ("anna", user, good | {"displayName": desk.upper()}, "name_of_the_desk"),
        ):
            response = await post(f"{here.url}/api/customers/{target}", here[caller], body)
            assert error_of(response)[1] == error
            assert await addresses(here, target) == []
            names = await here.node.services.store.read(accounts.display_names, [target])
            assert "Paula" not in names.values()
        assert "customer_edited" not in await noted(here)


async def test_without_edit_an_address_is_her_own_and_a_name_is_refused(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        ann = here["ann"]
        url = f"{here.url}/api/customers/{ann.user}"
        data_of(await ask(url, here["faq"], {"email": "crm@example.com"}))
        assert data_of(await ask(url, ann, {})) == {"email": "crm@example.com"}
        body = {"email": "ann@example.com"}
        assert (await ask(url, ann, body | {"displayName": "P"})).code == 400
        assert data_of(await ask(url, ann, body)) == {"email": "ann@example.com"}
        assert data_of(await ask(f"{here.url}/api/identity", ann, {}))["displayName"] != "P"
