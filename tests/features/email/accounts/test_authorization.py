"""Signing in to a mailbox with an authorization code."""

import pytest

from tests.features.email.accounts.microsoft import GRAPH_SERVER, Microsoft
from tests.features.email.accounts.shop import CARD, accounts_of, authorize, sign_in_by_code
from tests.settings.admin import admin_node
from tests.support.oidc import running_provider
from zmqchat.config import Mail

pytestmark = pytest.mark.long

MAILBOX = {"address": "support@shop.example", "smtp_server": GRAPH_SERVER, "enabled": False}
PATH = "/api/mailboxes/support/oauth"


async def test_a_real_provider_accepts_the_code_from_any_node(tmp_path):
    with running_provider(tmp_path) as provider:
        client_id = provider.register_public("http://localhost/settings/mailbox")
        mail = Mail(oauth_url=provider.issuer, graph_url=provider.issuer)
        async with admin_node(tmp_path, mail=mail) as admin:
            await admin.change(CARD, MAILBOX | {"client_id": client_id})
            request, other = await authorize(admin), await authorize(admin)

        async with admin_node(tmp_path, mail=mail) as admin:
            for key in ("state", "code"):  # with the code, only the PKCE verifier is wrong
                mixed = request | {key: other[key]}
                assert (await sign_in_by_code(admin, mixed))["state"] == "failed"
            assert (await admin.cards())[CARD]["secret"] == "none"
            assert (await sign_in_by_code(admin, request))["state"] == "done"

            accounts = accounts_of(admin)
            imap = await accounts.credentials("support")
            await admin.settings.reload()
            tokens = accounts.gateway("support").tokens
            assert await tokens.get(accounts.snapshot("support"), for_graph=True) != imap.secret
            assert (await sign_in_by_code(admin, request))["state"] == "failed"


async def test_refused_sign_ins(tmp_path):
    with Microsoft() as microsoft:
        microsoft.approve("token")
        async with admin_node(tmp_path, mail=Mail(**microsoft.settings)) as admin:
            await admin.change(CARD, MAILBOX | {"client_id": microsoft.CLIENT_ID})
            for microsoft.platform, code in (("web", "AADSTS7000218"), ("spa", "AADSTS9002327")):
                assert code in (await sign_in_by_code(admin))["detail"]
            microsoft.platform, request = "desktop", await authorize(admin)
            for path, body in ((PATH, {}), (f"{PATH}/authorize", {"redirectUri": "settings"})):
                assert (await admin.ask(path, body)).code == 400

            await admin.change(CARD, {"smtp_server": None})
            assert "start again" in (await sign_in_by_code(admin, request))["detail"]
            assert (await admin.cards())[CARD]["secret"] == "none"
