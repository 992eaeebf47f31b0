"""A personal token works only while the provider confirms its owner."""

import pytest

from tests.support.accounts import ask, data_of
from tests.support.scoped_tokens import scoped
from tests.web.auth.sso.company import Browser, check_after, company

pytestmark = pytest.mark.long


async def test_a_token_outlasts_a_sign_out_but_not_its_owners_removal(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser = Browser(admin.url)
        data_of(await browser.sign_in())
        await browser.me()
        laptop = await scoped(admin.node, "laptop", "read", user="mia")
        data_of(await browser.ask("/api/sign-out", {}))
        for state, minutes, expected in (
            ({"down": False}, 600, 200),
            ({"down": True}, 16, 200),
            ({"down": True}, 40, 401),
            ({"down": False}, 16, 200),
            ({"users": {}}, 16, 401),
        ):
            provider.set(**state)
            await check_after(minutes, admin)
            assert (await ask(f"{admin.url}/api/conversations", laptop)).code == expected, state
