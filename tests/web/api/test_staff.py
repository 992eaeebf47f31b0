"""Account management by admins over REST."""

from pathlib import Path
from typing import Any

import pytest

from tests.store.db.old_rows import run_migration
from tests.support.accounts import Person, ask, cookie_of, data_of, error_of, sign_in
from tests.support.client import DESK
from tests.web.admin_requests import ACCOUNTS, post
from tests.web.world import World, noted, world
from zmqchat.store.accounts import accounts, bots


async def enter(here: World, link: str) -> Person:
    """Sign in by a link, and set a password."""
    answer = await ask(f"{here.url}/api/sign-in", body={"link": link})
    me = data_of(answer)
    assert me["hasPassword"] is False
    person = Person(me["user"], {"Cookie": cookie_of(answer)}, me["xsrf"])
    wanted = {"password": "long enough", "displayName": me["displayName"]}
    data_of(await post(here, person, "/api/me", wanted))
    return await sign_in(here.url, person.user, "long enough")


@pytest.mark.long
async def test_account_lifecycle(tmp_path: Path) -> None:
    """Invited, renamed, promoted, given another password, disabled, and re-enabled."""
    async with world(tmp_path) as here:
        root = here["root"]
        rosa = {"user": " rosa ", "displayName": "Rosa", "role": "agent", "email": "r@shop.example"}
        invited = data_of(await post(here, root, ACCOUNTS, rosa))
        assert invited["user"] == "rosa"
        assert error_of(await post(here, root, ACCOUNTS, rosa)) == (409, "name_in_use")
        first = await enter(here, invited["link"])

        changes = {"displayName": "Rosa Lind", "role": "admin"}
        changed = data_of(await post(here, root, f"{ACCOUNTS}/rosa", changes))
        assert changed == {
            "hasSecondFactor": False,
            "imported": False,
            "user": "rosa",
            **changes,
            "hasPassword": True,
            "sso": False,
            "auditor": False,
            "disabled": False,
            "presence": "gone",
            "email": "r@shop.example",
            "emailConfirmed": False,
            "picture": None,
        }
        assert changed in data_of(await ask(here.url + ACCOUNTS, first))

        again = data_of(await post(here, root, f"{ACCOUNTS}/rosa/link", {}))
        assert error_of(await ask(f"{here.url}/api/me", first)) == (401, "unauthenticated")
        second = await enter(here, again["link"])

        data_of(await post(here, root, f"{ACCOUNTS}/rosa", {"disabled": True}))
        assert error_of(await ask(f"{here.url}/api/me", second)) == (403, "disabled")
        refused = await post(here, root, f"{ACCOUNTS}/rosa/link", {})
        assert error_of(refused) == (403, "disabled")
        data_of(await post(here, root, f"{ACCOUNTS}/rosa", {"disabled": False}))
        assert error_of(await ask(f"{here.url}/api/me", second)) == (401, "unauthenticated")
        third = await sign_in(here.url, "rosa", "long enough")
        data_of(await post(here, root, f"{ACCOUNTS}/rosa", {"disabled": False}))  # changes nothing
        assert data_of(await ask(f"{here.url}/api/me", third))["role"] == "admin"

        entries = [one for some in (await noted(here)).values() for one in some]
        by_root = {one.action for one in entries if (one.actor, one.subject) == ("root", "rosa")}
        assert by_root == {
            "user_added",
            "link_made",
            "profile_changed",  # the new link has removed the address
            "user_renamed",
            "role_set",
            "user_disabled",
            "user_enabled",
        }


async def test_enabling_revives_no_sign_in_by_link(tmp_path):
    async with world(tmp_path) as here:
        rosa = {"user": "rosa", "displayName": "Rosa", "role": "agent"}
        link = data_of(await post(here, here["root"], ACCOUNTS, rosa))["link"]
        answer = await ask(f"{here.url}/api/sign-in", body={"link": link})
        browser = Person("rosa", {"Cookie": cookie_of(answer)}, data_of(answer)["xsrf"])
        for disabled in (True, False):
            data_of(await post(here, here["root"], f"{ACCOUNTS}/rosa", {"disabled": disabled}))
        assert error_of(await ask(f"{here.url}/api/me", browser)) == (401, "unauthenticated")


async def test_enabling_revives_no_sign_in_that_an_older_release_left(tmp_path):
    def disable_as_release_0_6(transactions):
        with transactions.serialized() as now_ms:
            accounts.change(transactions.database, now_ms, "anna", disabled_at=now_ms)

    async with world(tmp_path) as here:
        await here.node.services.store.write(disable_as_release_0_6)
        run_migration(here.node.services.config.database, "0070_old_sign_ins")
        data_of(await post(here, here["root"], f"{ACCOUNTS}/anna", {"disabled": False}))
        assert error_of(await ask(f"{here.url}/api/me", here["anna"])) == (401, "unauthenticated")


async def test_an_enabled_visitor_and_bot_keep_their_tokens(tmp_path):
    async with world(tmp_path) as here:
        store = here.node.services.store
        bot = await store.write(bots.renew, "orders", None)
        for name in (here["ann"].user, bot.name):
            await store.write(accounts.disable_user, name)
            await store.write(accounts.enable_user, name)
        data_of(await ask(f"{here.url}/api/me", here["ann"]))
        assert (await store.read(accounts.get, bot.name)).password_version == bot.password_version


async def test_forbidden_admin_actions(tmp_path: Path) -> None:
    """Admins cannot lock themselves out, turn a colleague into a customer, or edit customers."""
    async with world(tmp_path) as here:
        refusals: list[tuple[str, dict[str, Any], tuple[int, str]]] = [
            ("/root", {"disabled": True}, (409, "last_admin")),
            ("/root", {"role": "agent"}, (409, "last_admin")),
            (f"/{DESK}", {"role": "agent"}, (403, "forbidden")),
            ("/anna", {"role": "customer"}, (400, "bad_argument")),
            ("/anna", {"role": "king"}, (400, "bad_json")),
            ("/anna", {"displayName": " "}, (400, "bad_name")),
            ("/faq", {"role": "agent"}, (403, "forbidden")),
            ("/faq/link", {}, (403, "forbidden")),
            ("/carl", {"disabled": True}, (404, "not_found")),
            ("/nobody", {"disabled": True}, (404, "not_found")),
            ("", {"user": "x", "displayName": "X", "role": "customer"}, (400, "bad_argument")),
            ("", {"user": "x", "displayName": "X", "role": "bot"}, (400, "bad_argument")),
            ("", {"user": "carl", "displayName": "Carl"}, (409, "name_in_use")),
        ]
        before = data_of(await ask(here.url + ACCOUNTS, here["root"]))
        for path, body, expected in refusals:
            answer = await post(here, here["root"], ACCOUNTS + path, body)
            assert error_of(answer) == expected, (path, body)
        without_token = here["root"]._replace(xsrf="")
        answer = await post(here, without_token, f"{ACCOUNTS}/anna", {"disabled": True})
        assert error_of(answer) == (403, "forbidden")
        assert data_of(await ask(here.url + ACCOUNTS, here["root"])) == before
