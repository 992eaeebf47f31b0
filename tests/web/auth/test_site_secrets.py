"""Site identity follows the settings without a restart."""

import time

import jwt

from tests.support.accounts import ask, bearer, data_of
from tests.web.admin_requests import post
from tests.web.world import world


async def test_new_secrets_and_policy_apply_at_once(tmp_path):
    async with world(tmp_path) as here:

        async def save(path, **body):
            return data_of(await post(here, here["root"], f"/api/settings/{path}", body))

        async def identify(secret):
            token = jwt.encode(
                {"iss": "blog", "sub": "7", "exp": time.time() + 60}, jwt.Key.load(secret, "HS256")
            )
            return await ask(f"{here.url}/api/identity", body={"token": token})

        for origin in ("https://a.blog.example", "https://blog.example"):
            await save("site/blog", changes={"origins": [origin]})
            policy = (await ask(f"{here.url}/")).headers["Content-Security-Policy"]
            assert origin in policy.split("frame-ancestors")[1].split()
        first = (await save("site/blog/secret"))["secret"]
        customer = bearer("blog:7", data_of(await identify(first))["token"])
        second = (await save("site/blog/secret"))["secret"]
        assert ((await identify(first)).code, (await identify(second)).code) == (401, 200)

        await save("auth/-", changes={"identity": "required"})
        assert (await ask(f"{here.url}/api/me", here["ann"])).code == 401
        assert (await ask(f"{here.url}/api/me", customer)).code == 200
