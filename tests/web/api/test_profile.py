"""Team members' own profiles, pictures, and password reset by e-mail."""

import asyncio
import re

import msgspec
import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.outbound import smtp_server
from tests.support.accounts import (
    PASSWORD,
    Person,
    ask,
    bearer,
    connected,
    cookie_of,
    data_of,
    error_of,
    set_confirmed_email,
    sign_in,
)
from tests.support.client import until
from tests.web.admin_requests import post
from tests.web.uploads.real_pictures import PNG, SECRET
from tests.web.world import world
from zmqchat.config import Mail
from zmqchat.protocol.tokens import Purpose, UserToken
from zmqchat.store.accounts import accounts
from zmqchat.store.jobs import restore_hold
from zmqchat.web.api.pictures import MAX_PICTURE_BYTES
from zmqchat.web.limits.sign_ins import RESET_BURST

PROFILE, RESET = "/api/profile", "/api/password-reset"
FAILED, BAD = (401, "sign_in_failed"), (400, "bad_argument")


async def upload(here, person, body):
    headers = person.headers | {"X-XSRF-Token": person.xsrf, "Content-Type": "image/png"}
    return await AsyncHTTPClient().fetch(
        f"{here.url}/api/pictures", method="POST", body=body, headers=headers, raise_error=False
    )


async def test_name_and_picture(tmp_path):
    async with world(tmp_path) as here:
        anna = here["anna"]
        assert error_of(await upload(here, anna, b"<svg/>"))[1] == "file_type"
        too_large = PNG.ljust(MAX_PICTURE_BYTES + 1)
        assert error_of(await upload(here, anna, too_large))[1] == "file_too_large"
        url = data_of(await upload(here, anna, PNG))["url"]
        public = await ask(here.url + url)
        assert public.headers["Content-Type"] == "image/png"
        assert public.headers["Cross-Origin-Resource-Policy"] == "cross-origin"
        assert SECRET.encode() not in public.body

        changes = {"displayName": "Anna Lind", "picture": url}
        assert error_of(await post(here, here["root"], PROFILE, changes)) == BAD
        assert error_of(await post(here, here["faq"], PROFILE, changes)) == (403, "forbidden")
        desk = await connected(here.url, anna)
        data_of(await post(here, anna, PROFILE, changes))
        assert changes.items() <= data_of(await ask(f"{here.url}/api/me", anna)).items()
        (session,) = here.node.services.chat.hub.sessions_by_user("anna")
        await until(
            "the new name",
            lambda: session.identity.display_name == "Anna Lind",
            lambda: session.identity,
        )
        await desk.close()

        assert data_of(await post(here, anna, PROFILE, {"picture": ""}))["picture"] is None
        assert (await ask(here.url + url)).code == 404


async def test_address_and_password_require_the_current_password(tmp_path):
    async with world(tmp_path) as here:
        anna, proof = here["anna"], {"currentPassword": PASSWORD}
        email = {"email": "anna@shop.example"}
        assert error_of(await post(here, anna, PROFILE, email)) == FAILED
        assert error_of(await post(here, anna, PROFILE, proof | {"email": "anna"})) == BAD
        assert email.items() <= data_of(await post(here, anna, PROFILE, proof | email)).items()

        path, new = f"{PROFILE}/password", {"password": "long enough"}
        assert error_of(await post(here, anna, path, new | {"currentPassword": "x"})) == FAILED
        assert error_of(await post(here, anna, path, proof | {"password": "short"})) == BAD
        changed = await post(here, anna, path, proof | new)
        assert (await ask(here.url + PROFILE, anna)).code == 401
        data_of(await ask(here.url + PROFILE, Person("anna", {"Cookie": cookie_of(changed)})))
        await sign_in(here.url, "anna", "long enough")


@pytest.mark.long
async def test_password_reset(tmp_path, monkeypatch):
    with smtp_server.SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        (password_file := tmp_path / "mail.password").write_text(smtp_server.PASSWORD)
        mail = Mail(
            server=server.address,
            user=smtp_server.USER,
            password_file=str(password_file),
            sender="chat@shop.example",
        )
        async with world(tmp_path, {"mail": mail}) as here:
            url, store = here.url + RESET, here.node.services.store

            async def request_token(name):
                answer = await ask(url, body={"name": name}, Host="other.example")
                assert (answer.code, answer.body) == (200, unknown.body)
                await until("an e-mail", lambda: server.mails, lambda: server.greetings)
                text = smtp_server.text_of(server.mails.pop())
                return re.search(rf"{here.url}/sign-in#reset=(\S+)", text)[1]

            async def complete(token, password="long enough"):
                return await ask(f"{url}/complete", body={"token": token, "password": password})

            unknown = await ask(url, body={"name": "unknown"})
            await store.write(set_confirmed_email, "anna", "old@shop.example")
            for_old_address = await request_token(" Anna ")
            await store.write(set_confirmed_email, "anna", "new@shop.example")
            assert error_of(await complete(for_old_address)) == FAILED

            before = await store.read(accounts.get, "anna")
            token, later = await request_token("New@shop.example"), await request_token("anna")
            assert await store.read(accounts.get, "anna") == before
            assert (await ask(here.url + PROFILE, bearer("anna", token))).code == 401
            claims = here.tokens.read(Purpose.PASSWORD_RESET, UserToken, token, 0)
            assert claims.exp - claims.iat == 3600
            old = msgspec.structs.replace(claims, exp=claims.iat - 1)
            assert error_of(await complete(here.tokens.make(Purpose.PASSWORD_RESET, old))) == FAILED
            assert error_of(await complete(token, "short")) == BAD

            answers = await asyncio.gather(complete(token), complete(token))
            assert sorted(answer.code for answer in answers) == [200, 401]
            assert error_of(await complete(later)) == FAILED
            assert (await ask(here.url + PROFILE, here["anna"])).code == 401
            await sign_in(here.url, "anna", "long enough")

            codes = [(await ask(url, body={"name": "x"})).code for _ in range(RESET_BURST)]
            assert (codes[0], codes[-1]) == (200, 429)
            assert data_of(await ask(url))["available"]
            await store.write(restore_hold.begin)
            assert not data_of(await ask(url))["available"]
