"""Case and Unicode normalisation of sign-in names."""

from __future__ import annotations

import unicodedata
from pathlib import Path

from tests.support.accounts import PASSWORD, ask, data_of, error_of, sign_in
from tests.web.auth.test_rights import world
from zmqchat.protocol.client_events import Role
from zmqchat.store import accounts
from zmqchat.store.models import UserTable
from zmqchat.store.transactions import open_database


async def test_sign_in_name_is_case_insensitive(tmp_path: Path) -> None:
    """If accounts differ only in case, the exact match wins; they share their limits."""
    async with world(tmp_path) as here:
        with open_database(here.database) as transactions:
            for name in ("sales", "other"):
                accounts.add_user(transactions, name, role=Role.AGENT, password=PASSWORD)
            with transactions.write():  # as an earlier version allowed it
                UserTable.update(name="Sales").where(UserTable.name == "other").execute(
                    transactions.database
                )
        for typed, user in [
            ("ANNA", "anna"),
            (" Ａnna ", "anna"),
            ("anna", "anna"),
            ("sales", "sales"),
            ("Sales", "Sales"),
            ("carl", "carl"),
        ]:
            assert (await sign_in(here.url, typed)).user == user
        sign = f"{here.url}/api/sign-in"
        for typed in ("SALES", "Carl"):
            answer = await ask(sign, body={"name": typed, "password": PASSWORD})
            assert error_of(answer) == (401, "sign_in_failed")
        for typed in ("root", "Root", "ROOT", "rOOT", "rooT", "RooT"):
            answer = await ask(sign, body={"name": typed, "password": "a guess or two"})
        assert error_of(answer) == (429, "rate_limited")


async def test_names_are_stored_in_one_form(tmp_path: Path) -> None:
    """A Mac pastes accents in decomposed form."""
    async with world(tmp_path) as here:
        pasted = unicodedata.normalize("NFD", " Zoë Müller ")
        known = data_of(await ask(f"{here.url}/api/identity", body={"displayName": pasted}))
        assert known["displayName"] == "Zoë Müller"
        root = here["root"]
        headers = {"X-XSRF-Token": root.xsrf}
        wanted = {"user": pasted, "displayName": pasted}
        made = await ask(f"{here.url}/api/team/accounts", root, wanted, **headers)
        assert data_of(made)["user"] == "Zoë Müller"
        reply = {"name": pasted, "en": "Hello", "zh": ""}
        saved = await ask(f"{here.url}/api/replies", root, reply, **headers)
        assert data_of(saved)["name"] == "Zoë Müller"
