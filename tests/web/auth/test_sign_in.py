"""Sign-in names: case, Unicode normalisation and e-mail addresses."""

import unicodedata
from pathlib import Path

import pytest

from tests.support.accounts import PASSWORD, ask, data_of, error_of, sign_in
from tests.web.world import world
from zmqchat.config.sections.data import Masking
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, profiles
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import UserTable
from zmqchat.web.limits import failed_sign_ins


@pytest.mark.long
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
        reply = {"name": pasted, "texts": {"en": "Hello"}}
        saved = await ask(f"{here.url}/api/replies", root, reply, **headers)
        assert data_of(saved)["name"] == "Zoë Müller"


async def test_sign_in_by_email_address(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {"ACCOUNT_THRESHOLD": 2, "INITIAL_DELAY_S": 900, "MAX_DELAY_S": 900}.items():
        monkeypatch.setattr(failed_sign_ins, name, value)
    async with world(tmp_path) as here:

        async def is_rejected(name: str, password: str = PASSWORD) -> bool:
            answer = await ask(f"{here.url}/api/sign-in", body={"name": name, "password": password})
            return error_of(answer) == (401, "sign_in_failed")

        with open_database(here.database, masking=Masking()) as transactions:
            with transactions.write() as now_ms:  # stored data may have shared addresses
                for name in ("anna", "root"):
                    accounts.change(transactions.database, now_ms, name, email="all@shop.example")
            assert await is_rejected("all@shop.example")
            profiles.update(transactions, "anna", by="anna", email="a@shop.example")
            accounts.save_customer(transactions, "A@shop.example", "A site user")
        assert (await sign_in(here.url, " A@shop.example")).user == "anna"
        for _ in range(2):
            assert await is_rejected("anna", "a guess or two")
        # The address gives no further guesses, and looks like an unknown one.
        assert await is_rejected("a@shop.example")
        assert await is_rejected("unknown@shop.example")
