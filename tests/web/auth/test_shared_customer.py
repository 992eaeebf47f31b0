"""The cookie through which a browser's places share a site's customer."""

import time

import pytest

from tests.support.accounts import ask, bearer, data_of, error_of
from tests.web.world import vouched, world
from zmqchat.store.accounts import accounts
from zmqchat.store.messages import forgetting

SHARE = {"act": "share", "site": "shop", "label": "guest.1.0.a"}
FIND = {"act": "find", "site": "shop"}


async def test_a_shared_guest_outlasts_a_block_but_not_forget(tmp_path):
    async with world(tmp_path) as here:
        ann, store, url = here["ann"], here.node.services.store, f"{here.url}/api/visitor-cookie"
        cookie, *attributes = (await ask(url, ann, SHARE)).headers["Set-Cookie"].split("; ")
        assert sorted(attributes) == ["HttpOnly", "Max-Age=31536000", "Path=/", "SameSite=Lax"]
        for other in ({"act": "find"}, {"act": "use"}):
            assert data_of(await ask(url, body=other, Cookie=cookie)) is None
        await store.write(accounts.disable_user, ann.user)
        found = data_of(await ask(url, body=FIND, Cookie=cookie))
        assert (found["user"], found["label"]) == (ann.user, SHARE["label"])
        await store.write(accounts.enable_user, ann.user)
        await store.write(lambda one: forgetting.forget(one, ann.user, is_visitor=True))
        assert data_of(await ask(url, body=FIND, Cookie=cookie)) is None


async def test_a_user_is_shared_for_the_session_and_only_on_her_site(tmp_path):
    async with world(tmp_path) as here:
        url, body = f"{here.url}/api/visitor-cookie", vouched(exp=int(time.time()) + 200)
        identity = data_of(await ask(f"{here.url}/api/identity", body=body))
        user = bearer(identity["user"], identity["token"])
        cookie = (await ask(url, user, SHARE | {"session": True})).headers["Set-Cookie"]
        assert "Max-Age" not in cookie
        found = data_of(await ask(url, body=FIND, Cookie=cookie.partition(";")[0]))
        assert found == identity | {"label": SHARE["label"]}
        assert error_of(await ask(url, user, SHARE | {"site": ""})) == (403, "forbidden")


@pytest.mark.parametrize(
    ("caller", "fields", "status"),
    [("anna", {}, 401), ("ann", {"site": "a;b"}, 400), ("ann", {"label": "a~b"}, 400)],
)
async def test_a_bad_request_sets_no_cookie(tmp_path, caller, fields, status):
    async with world(tmp_path) as here:
        response = await ask(f"{here.url}/api/visitor-cookie", here[caller], SHARE | fields)
        assert (response.code, response.headers.get("Set-Cookie")) == (status, None)
