"""Only one enabled team member can have an e-mail address."""

import json

import pytest

from tests.support.accounts import PASSWORD, data_of, error_of, sign_in
from tests.web.admin_requests import ACCOUNTS, post
from tests.web.world import world
from zmqchat.errors import Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts

EMAIL = "team@shop.example"
TAKEN = {"email": "Team@Shop.example"}


async def test_an_address_in_use_is_refused_by_every_route(tmp_path):
    async with world(tmp_path) as here:
        root, store = here["root"], here.node.services.store
        data_of(await post(here, root, f"{ACCOUNTS}/anna", {"email": EMAIL}))
        data_of(await post(here, root, ACCOUNTS, {"user": "tom", "displayName": "Tom"}))
        for path, body in {
            ACCOUNTS: {"user": "ida", "displayName": "Ida"},
            f"{ACCOUNTS}/tom": {"role": "admin"},
            "/api/profile": {"currentPassword": PASSWORD},
        }.items():
            response = await post(here, root, path, body | TAKEN)
            assert error_of(response) == (400, "bad_argument")
            assert json.loads(response.body)["reason"] == "email_in_use"
        with pytest.raises(Refused, match="another team member"):
            await store.write(accounts.set_first_password, "tom", "hash", "Tom", EMAIL)
        assert await store.read(accounts.find, "ida") is None
        assert (await store.read(accounts.get, "tom")).role is Role.AGENT
        data_of(await post(here, root, f"{ACCOUNTS}/anna", TAKEN))  # her own
        assert (await sign_in(here.url, EMAIL)).user == "anna"


async def test_a_successor_keeps_the_address_of_a_colleague_who_returns(tmp_path):
    async with world(tmp_path) as here:
        root, anna = here["root"], f"{ACCOUNTS}/anna"
        data_of(await post(here, root, anna, {"email": EMAIL, "disabled": True}))
        data_of(await post(here, root, f"{ACCOUNTS}/root", TAKEN))
        assert data_of(await post(here, root, anna, {"disabled": False}))["email"] == ""
        assert (await sign_in(here.url, EMAIL)).user == "root"
