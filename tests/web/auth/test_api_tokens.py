"""Creating, listing and revoking tokens, and what else ends them."""

import json

import pytest

from tests.features.email.intake.shop import SALES, open_shop
from tests.support.accounts import (
    PASSWORD,
    Person,
    ask,
    bearer,
    cheap_hashes,
    connected,
    data_of,
    error_of,
)
from tests.support.scoped_tokens import scoped
from tests.web.admin_requests import ACCOUNTS, post
from tests.web.teams import two_teams, write_to
from tests.web.world import noted, signed, world
from zmqchat.config.sections.teams import ReadLog
from zmqchat.errors import StoreUnavailable
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import accounts, api_tokens, report_tokens, scoped_tokens
from zmqchat.store.db import audit_log

TOKENS = "/api/tokens"
NEW = {"name": "laptop", "scopes": ["read"]}


async def status(here, caller):
    return (await ask(f"{here.url}/api/me", caller)).code


async def listed(here, who="root", path=TOKENS):
    return data_of(await ask(here.url + path, here[who]))


async def revoke(here, who, token):
    return (await post(here, here[who], f"{TOKENS}/{token['id']}/revoke", {})).code


async def test_a_token_is_shown_once_and_expires(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        created = data_of(await post(here, here["root"], TOKENS, NEW | {"user": "anna"}))
        caller = bearer("anna", created.pop("token"))
        assert created["expiresAt"] - created["createdAt"] == 90 * 86_400_000
        assert await listed(here, "anna", "/api/me/tokens") == [created]
        assert await listed(here, "root", "/api/me/tokens") == []
        assert await status(here, caller) == 200
        assert (await listed(here))[-1]["usedAt"] >= created["createdAt"]
        db.run(f"UPDATE scoped_token SET expires_at = {created['createdAt'] - 60_000}")
        expired = await ask(f"{here.url}/api/me", caller)
        assert (expired.code, b"expired at" in expired.body) == (401, True)
        assert await revoke(here, "faq", created) == 404
        assert await revoke(here, "anna", created) == 200
        assert await revoke(here, "anna", created) == 404
        assert b"revoked" in (await ask(f"{here.url}/api/me", caller)).body


async def test_tokens_of_all_kinds_are_revoked_singly(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        await here.node.services.store.write(report_tokens.renew, "weekly")
        callers = [here["faq"], *[await scoped(here.node, "faq", "send") for _ in range(2)]]
        unscoped, old, new, report = await listed(here)
        assert (unscoped["scopes"], new["expiresAt"], report["user"]) == (None, None, "")
        for token, expected in (
            (report, [200, 200, 200]),
            (old, [200, 401, 200]),
            (unscoped, [401, 401, 200]),
        ):
            assert await revoke(here, "root", token) == 200
            assert [await status(here, one) for one in callers] == expected
        assert [one["id"] for one in await listed(here)] == [new["id"]]


async def test_revoking_a_token_closes_its_socket(tmp_path):
    async with world(tmp_path) as here:
        socket = await connected(here.url, here["faq"])
        (token,) = await listed(here)
        assert await revoke(here, "root", token) == 200
        await socket.ended()
        assert socket.close_code == 4500


async def test_refused_creations(tmp_path, monkeypatch):
    async def refusal(changes, caller=None):
        return json.loads((await post(here, caller or here["root"], TOKENS, NEW | changes)).body)

    monkeypatch.setattr(api_tokens, "MAX_TOKENS", 1)
    async with world(tmp_path) as here:
        for user in ("carl", "faq", "nobody"):
            assert (await refusal({"user": user}))["field"] == "user"
        for name in ("anna", "Anna", "carl", "super_admin"):
            assert (await refusal({"name": name}))["error"] == "name_in_use"
        for changes in ({"scopes": ["all"]}, {"days": 0}, {"users": "anna"}):
            assert (await refusal(changes))["error"] == "bad_json"
        assert (await refusal({"scopes": []}))["field"] == "scopes"
        assert (await refusal({"name": ""}))["error"] == "bad_name"

        claims = {"sub": "root", "role": "admin", "pv": 1, "jti": "old"}
        cookie = {"Cookie": f"zmqchat={signed(here.tokens, Purpose.COOKIE, **claims)}"}
        renewal = bearer("root", signed(here.tokens, Purpose.BEARER, **claims))
        for caller in (Person("root", cookie, here.tokens.xsrf("old")), renewal):
            assert (await refusal({}, caller))["reason"] == "sign_in_again"
        admin = await scoped(here.node, "laptop", "admin")
        assert (await refusal({}, admin))["reason"] == "missing_scope"
        assert (await refusal({}))["reason"] == "too_many_tokens"


async def test_a_token_ends_with_its_owners_access(tmp_path):
    async with world(tmp_path) as here:
        for name, user in (("faq", None), ("anna", "anna")):
            caller = await scoped(here.node, name, "read", user=user)
            for disabled in (True, False):
                data_of(
                    await post(here, here["root"], f"{ACCOUNTS}/{name}", {"disabled": disabled})
                )
                assert await status(here, caller) == 401
        for action in ("reset-factors", "link"):
            caller = await scoped(here.node, "laptop", "read", user="anna")
            data_of(await post(here, here["root"], f"{ACCOUNTS}/anna/{action}", {}))
            assert await status(here, caller) == 401
        caller = await scoped(here.node, "laptop", "read", user="anna")
        with cheap_hashes():
            await here.node.services.store.write(accounts.set_password, "anna", PASSWORD)
        assert await status(here, caller) == 401


async def test_a_new_token_revives_no_other_one(tmp_path):
    async with world(tmp_path) as here:
        data_of(await post(here, here["root"], f"{ACCOUNTS}/faq", {"disabled": True}))
        caller = await scoped(here.node, "faq", "read")
        assert (await status(here, caller), await status(here, here["faq"])) == (200, 401)
        assert [one["scopes"] for one in await listed(here)] == [["read"]]


@pytest.mark.long
async def test_a_personal_token_follows_teams_and_roles(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive(mailbox=SALES)
        notes = f"/api/conversations/{await shop.customer(mailbox=SALES)}/entries"
        shop.people["laptop"] = await scoped(
            shop.node, "laptop", "read", "draft", "admin", user="anna"
        )

        async def statuses():
            requests = ((notes, None), (notes, {"msg": "Hi"}), ("/api/settings", None))
            return [(await shop.ask(*request, "laptop")).code for request in requests]

        for path, change, expected in (
            ("/api/teams/billing/members", {"user": "anna", "member": True}, [200, 200, 403]),
            ("/api/teams/billing/members", {"user": "anna", "member": False}, [404, 404, 403]),
            (f"{ACCOUNTS}/anna", {"role": "admin"}, [200, 200, 200]),
            (f"{ACCOUNTS}/anna", {"role": "agent", "auditor": True}, [200, 403, 403]),
        ):
            await shop.call(path, change)
            assert await statuses() == expected


async def test_a_bot_is_not_the_last_admin(tmp_path):
    async with world(tmp_path) as here:
        hr = await scoped(here.node, "hr", "admin")
        assert (
            error_of(await post(here, hr, f"{ACCOUNTS}/root", {"disabled": True}))[1]
            == "last_admin"
        )


async def test_a_token_works_if_its_use_cannot_be_recorded(tmp_path, monkeypatch):
    def fail(*_):
        raise StoreUnavailable("the disk is full")

    monkeypatch.setattr(scoped_tokens, "record_use", fail)
    async with world(tmp_path) as here:
        assert await status(here, await scoped(here.node, "warehouse", "read")) == 200


@pytest.mark.long
async def test_the_logs_name_the_token_until_its_owner_is_erased(tmp_path):
    async with world(tmp_path, {"read_log": ReadLog(enabled=True)}) as here:
        store = here.node.services.store
        data_of(await post(here, here["root"], f"{ACCOUNTS}/anna", {"role": "admin"}))
        laptop = await scoped(here.node, "laptop", "read", "admin", user="anna")
        for caller in (laptop, here["anna"], await scoped(here.node, "hr", "read", "admin")):
            data_of(await ask(f"{here.url}/api/customers/carl", caller))
            data_of(await post(here, caller, f"{ACCOUNTS}/faq", {"displayName": "Q"}))
        expected = [("hr", "hr"), ("anna", None), ("anna", "laptop")]
        assert [(one.actor, one.token) for one in (await noted(here))["user_renamed"]] == expected
        reads = await listed(here, path="/api/read-log")
        assert [(one["agent"], one["token"]) for one in reads] == expected
        for path in ("/api/customers/carl/export", "/api/export"):
            assert (await ask(here.url + path, laptop)).code == 200
            assert (await store.read(audit_log.read, limit=1))[0].token == "laptop"

        await store.write(privacy.erase, DATA, "anna", desk="super_admin")
        remaining = (
            await noted(here),
            await listed(here),
            await listed(here, path="/api/read-log"),
        )
        assert "laptop" not in str(remaining)


async def test_the_team_has_only_bots_that_handle_cases(tmp_path):
    async with world(tmp_path) as here:
        programs = {"warehouse": "read", "shop": "send", "triage": "organise", "faq": "read"}
        for name, scope in programs.items():
            await scoped(here.node, name, scope)
        for path in ("/api/team", ACCOUNTS):
            names = {one["user"] for one in await listed(here, path=path)}
            assert programs.keys() - names == {"warehouse"}  # faq also has a token without scopes


async def test_a_personal_token_sees_only_its_owners_teams(tmp_path):
    async with two_teams(tmp_path) as here:
        url = f"{here.url}/api/conversations/{await write_to(here, 'ann', 'sales')}/entries"
        for owner, expected in (("anna", 200), ("sam", 404)):
            caller = await scoped(here.node, "laptop", "read", "admin", user=owner)
            assert (await ask(url, caller)).code == expected
