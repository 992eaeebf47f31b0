"""The requests of a blocked customer's page."""

import time

from tests.support.accounts import ask, bearer, data_of, error_of
from tests.web.world import noted, vouched, world
from zmqchat.config import Limits
from zmqchat.store.accounts import accounts


async def test_the_cookie_outlasts_a_block(tmp_path):
    async with world(tmp_path) as here:
        ann, store, url = here["ann"], here.node.services.store, f"{here.url}/api/visitor-cookie"
        cookie = (await ask(url, ann, {"act": "keep"})).headers["Set-Cookie"].partition(";")[0]
        await store.write(accounts.disable_user, ann.user)
        response = await ask(url, body={"act": "use"}, Cookie=cookie)
        assert "Set-Cookie" not in response.headers
        restored = bearer(ann.user, data_of(response)["token"])
        assert error_of(await ask(f"{here.url}/api/me", restored)) == (403, "disabled")
        await store.write(accounts.enable_user, ann.user)
        assert data_of(await ask(f"{here.url}/api/me", restored))["user"] == ann.user


async def test_only_a_customers_check_is_not_audited(tmp_path):
    async with world(tmp_path) as here:
        for name in ("ann", "anna"):
            await here.node.services.store.write(accounts.disable_user, here[name].user)
            assert error_of(await ask(f"{here.url}/api/me", here[name])) == (403, "disabled")
        assert [entry.actor for entry in (await noted(here))["refused"]] == ["anna"]


async def test_a_blocked_site_user_is_no_new_visitor(tmp_path):
    async with world(tmp_path, {"limits": Limits(identities_per_address_per_min=5)}) as here:
        url, body = f"{here.url}/api/identity", vouched(exp=int(time.time()) + 200)
        user = data_of(await ask(url, body=body))["user"]
        await here.node.services.store.write(accounts.disable_user, user)
        for _ in range(6):
            assert error_of(await ask(url, body=body)) == (403, "disabled")
        data_of(await ask(url, body={"displayName": "Eva"}))
