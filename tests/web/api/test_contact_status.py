"""The facts from which the chat says how an answer will arrive."""

import pytest

from tests.outbound.mailing import mail_settings
from tests.outbound.smtp_server import PASSWORD, SmtpServer
from tests.support.accounts import ask, data_of
from tests.web.api.posting import post
from tests.web.teams import configure
from tests.web.world import world
from zmqchat.store.db.health import ServiceKind

pytestmark = pytest.mark.cluster


async def status(here):
    return data_of(await ask(f"{here.url}/api/customers/{here['ann'].user}/contact", here["ann"]))


async def test_an_answer_is_owed_for_a_question_but_not_for_thanks(tmp_path):
    async with world(tmp_path) as here:
        ann, anna, messages = here["ann"], here["anna"], f"{here.url}/api/messages"
        nothing = {"needsAnswer": False, "mailWorks": False, "email": "", "unsubscribed": False}
        nothing["mailOff"] = True
        assert await status(here) == nothing
        data_of(await post(messages, ann, {"msg": "Where is it?"}))
        assert (await status(here))["needsAnswer"]
        data_of(await post(messages, anna, {"msg": "It left today.", "receiver": ann.user}))
        assert await status(here) == nothing
        case = f"{here.url}/api/conversations/{ann.user}/case"
        data_of(await post(case, anna, {"act": "done", "seq": 2}))
        data_of(await post(messages, ann, {"msg": "Thank you!"}))
        assert await status(here) == nothing | {"done": True}


async def test_only_the_customers_own_address_is_shown_and_only_if_mail_goes_there(tmp_path):
    async with world(tmp_path) as here:
        path = f"{here.url}/api/customers/{here['ann'].user}"
        data_of(await post(path, here["ann"], {"said": {"email": "ann@example.com"}}))
        assert (await status(here))["email"] == "ann@example.com"
        assert (await ask(f"{path}/contact", here["ben"])).code == 403
        data_of(await post(path, here["anna"], {"edit": True, "email": "other@example.com"}))
        assert (await status(here))["email"] == ""


async def test_mail_is_not_off_while_the_only_mailbox_is_paused(tmp_path):
    async with world(tmp_path) as here:
        servers = {"imap_server": "imap.shop.example:993", "smtp_server": "smtp.shop.example:587"}
        await configure(here, "mailbox/help", address="help@shop.example", enabled=False, **servers)
        secret = f"{here.url}/api/settings/mailbox/help/secret"
        data_of(await post(secret, here["root"], {"value": PASSWORD}))
        paused = await status(here)
        assert not paused["mailWorks"]
        assert "mailOff" not in paused


async def test_mail_works_until_an_attempt_fails(tmp_path):
    (tmp_path / "password").write_text(PASSWORD)
    with SmtpServer(tmp_path) as server:
        mail = mail_settings(server, password_file=str(tmp_path / "password"))
        async with world(tmp_path, {"mail": mail}) as here:
            health = here.node.services.store.health
            assert (await status(here))["mailWorks"]
            health.begin(ServiceKind.MAIL).unreachable("connection refused")
            await health.flush()
            assert not (await status(here))["mailWorks"]
            assert "mailOff" not in await status(here)
            health.begin(ServiceKind.MAIL).reached()
            await health.flush()
            assert (await status(here))["mailWorks"]
