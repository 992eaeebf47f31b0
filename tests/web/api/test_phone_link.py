"""The QR code for adding a phone, and the owner's sign-in by e-mail address."""

from tests.support.accounts import PASSWORD, ask, data_of, error_of, sign_in
from tests.support.client import DESK
from tests.web.world import world
from zmqchat.store.accounts import accounts
from zmqchat.web.auth.qr_code import make_qr_code

PATH = "/api/me/phone-link?origin="
ORIGIN = "https://chat.shop.example"
EMAIL = "greta+chat@shop.example"


async def test_code_names_the_caller_and_holds_no_secret(tmp_path):
    async with world(tmp_path) as here:
        url = f"{ORIGIN}/sign-in#name=anna"
        link = data_of(await ask(here.url + PATH + ORIGIN, here["anna"]))
        assert link == {"url": url, "qrCode": make_qr_code(url)}
        for origin in ("", f"{ORIGIN}/desk", "javascript:1", f"https://{'a.' * 150}example"):
            response = await ask(here.url + PATH + origin, here["anna"])
            assert error_of(response) == (400, "bad_argument")


async def test_owner_signs_in_by_address_even_if_a_colleague_shares_it(tmp_path):
    def share_address(transactions):
        with transactions.write() as now_ms:
            for name in (DESK, "anna"):
                accounts.change(transactions.database, now_ms, name, email=EMAIL)

    async with world(tmp_path) as here:
        store = here.node.services.store
        await store.write(accounts.set_password, DESK, PASSWORD)
        await store.write(share_address)
        owner = await sign_in(here.url, EMAIL, PASSWORD)
        assert data_of(await ask(f"{here.url}/api/me", owner))["user"] == DESK
        link = data_of(await ask(here.url + PATH + ORIGIN, owner))
        assert link["url"] == f"{ORIGIN}/sign-in#name=greta%2Bchat@shop.example"
