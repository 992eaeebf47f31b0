"""E-mails to a new colleague: the invitation, reset links and alerts."""

import contextlib
import re

import pytest

from tests.outbound import smtp_server
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of, error_of, set_confirmed_email
from tests.support.client import until
from zmqchat.config import Mail
from zmqchat.outbound.mail import smtp
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import (
    accounts,
    api_tokens,
    confirmations,
    profiles,
    sso_sessions,
    teams,
)
from zmqchat.store.jobs import restore_hold
from zmqchat.web.api.staff import INVITATION_PATH

BEN = {"user": "ben", "displayName": "Ben", "email": "ben@shop.example"}


@contextlib.asynccontextmanager
async def shop(folder, monkeypatch, refusal=""):
    """Yield an admin, and a function that returns the token in the next e-mail."""
    with smtp_server.SmtpServer(folder) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        server.refusal_of_recipient = refusal
        (password_file := folder / "mail.password").write_text(smtp_server.PASSWORD)
        login = {"user": smtp_server.USER, "password_file": str(password_file)}

        async def next_token(path):
            await until("an e-mail", lambda: server.mails, lambda: server.greetings)
            return re.search(rf"{re.escape(path)}(\S+)", smtp_server.text_of(server.mails.pop()))[1]

        mail = Mail(server=server.address, sender="chat@shop.example", **login)
        async with admin_node(folder, mail=mail) as admin:
            yield admin, next_token


async def invite(admin, **fields):
    return data_of(await ask(f"{admin.url}/api/team/accounts", admin.person, BEN | fields))


async def use(admin, link):
    return await ask(f"{admin.url}/api/sign-in", body={"link": link})


async def alert_address(admin):
    account = await admin.store.read(accounts.get, "ben")
    return await admin.store.read(sso_sessions.alert_address, account)


async def test_the_invitation_is_mailed_and_alerts_wait_for_it(tmp_path, monkeypatch):
    async with shop(tmp_path, monkeypatch) as (admin, next_token):
        invited = await invite(admin, sendEmail=True)
        assert (invited["emailedTo"], invited["emailProblem"]) == (BEN["email"], "")
        mailed = await next_token(INVITATION_PATH)
        assert await alert_address(admin) == ""
        data_of(await use(admin, mailed))
        assert await alert_address(admin) == BEN["email"]
        assert [(await use(admin, one)).code for one in (mailed, invited["link"])] == [401, 401]
        await admin.store.write(accounts.create_link, "ben")
        assert await alert_address(admin) == BEN["email"]

        assert not (await invite(admin, user="program", email="p@shop.example"))["emailedTo"]
        assert not (await invite(admin, user="no address", email="", sendEmail=True))["emailedTo"]
        await admin.store.write(restore_hold.begin)
        held = await invite(admin, user="on hold", email="h@shop.example", sendEmail=True)
        assert not held["emailedTo"]


async def test_only_the_mailed_invitation_confirms_the_address(tmp_path, monkeypatch):
    async with shop(tmp_path, monkeypatch) as (admin, next_token):
        invited = await invite(admin, sendEmail=True)
        mailed = await next_token(INVITATION_PATH)
        assert not await admin.store.read(confirmations.list_due)
        data_of(await use(admin, invited["link"]))
        assert (await use(admin, mailed)).code == 401
        assert await alert_address(admin) == ""
        assert [one.name for one in await admin.store.read(confirmations.list_due)] == ["ben"]


async def test_a_corrected_address_ends_the_mailed_invitation(tmp_path, monkeypatch):
    async with shop(tmp_path, monkeypatch) as (admin, next_token):
        invited = await invite(admin, email="typo@shop.example", sendEmail=True)
        mailed = await next_token(INVITATION_PATH)
        await admin.call("/api/team/accounts/ben", {"email": BEN["email"]})
        assert (await use(admin, mailed)).code == 401
        data_of(await use(admin, invited["link"]))
        assert await alert_address(admin) == ""


async def test_a_new_link_is_mailed_only_until_the_first_sign_in(tmp_path, monkeypatch):
    async with shop(tmp_path, monkeypatch) as (admin, next_token):
        await invite(admin, email="typo@shop.example")
        await admin.call("/api/team/accounts/ben", {"email": BEN["email"]})
        path = "/api/team/accounts/ben/link"
        assert (await admin.call(path, {}))["emailedTo"] == ""
        assert (await admin.call(path, {"sendEmail": True}))["emailedTo"] == BEN["email"]
        data_of(await use(admin, await next_token(INVITATION_PATH)))
        assert await alert_address(admin) == BEN["email"]
        await admin.store.write(accounts.set_first_password, "ben", "hash", "Ben", BEN["email"])
        assert (await admin.call(path, {"sendEmail": True}))["emailedTo"] == ""


async def test_alerts_to_a_confirmed_address_wait_for_the_first_sign_in(tmp_path):
    async with admin_node(tmp_path) as admin:
        await invite(admin)
        await admin.store.write(set_confirmed_email, "ben", BEN["email"])  # as by the migration
        for change in (accounts.disable_user, accounts.enable_user):
            await admin.store.write(change, "ben")
        assert await alert_address(admin) == ""
        data_of(await use(admin, await admin.store.write(accounts.create_link, "ben")))
        assert await alert_address(admin) == BEN["email"]


@pytest.mark.parametrize("refusal", ["550 no such user", "451 try again later"])
async def test_a_refused_invitation_is_reported(tmp_path, monkeypatch, refusal):
    async with shop(tmp_path, monkeypatch, refusal) as (admin, _):
        invited = await invite(admin, sendEmail=True)
        assert (invited["emailedTo"], invited["emailProblem"]) == ("", refusal)
        data_of(await ask(f"{admin.url}/api/sign-in", body={"link": invited["link"]}))


async def test_a_reset_link_sets_the_first_password_and_survives_changes(tmp_path, monkeypatch):
    async with shop(tmp_path, monkeypatch) as (admin, next_token):
        url = f"{admin.url}/api/password-reset"
        await invite(admin)
        await admin.store.write(set_confirmed_email, "ben", BEN["email"])
        data_of(await ask(url, body={"name": BEN["email"]}))
        body = {"token": await next_token("/sign-in#reset="), "password": "long enough"}
        await admin.store.write(teams.set_member, "sales", "ben")
        await admin.store.write(profiles.update, "ben", by="ben", display_name="Benjamin")
        await admin.store.write(accounts.disable_user, "ben")
        assert error_of(await ask(f"{url}/complete", body=body)) == (401, "sign_in_failed")
        await admin.store.write(accounts.enable_user, "ben")
        assert data_of(await ask(f"{url}/complete", body=body))["hasPassword"]
        assert await alert_address(admin) == BEN["email"]


async def test_no_link_is_left_in_the_sent_folder_of_a_shared_mailbox(tmp_path, monkeypatch):
    async def can_reset():
        return data_of(await ask(f"{admin.url}/api/password-reset"))["available"]

    with smtp_server.SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        async with admin_node(tmp_path, mail=Mail(internal=True)) as admin:
            mailbox = {"address": "help@shop.example", "smtp_server": server.address}
            await admin.change("mailbox/help", mailbox)
            assert await can_reset()
            host = server.address.rpartition(":")[0]
            monkeypatch.setattr(smtp, "FILING_HOSTS", {host}, raising=False)
            assert not (await invite(admin, sendEmail=True))["emailedTo"]
            assert not await can_reset()
            for account in await admin.store.read(accounts.list_agents):
                if account.name != admin.person.user:
                    await admin.store.write(accounts.disable_user, account.name)
            assert await can_reset()  # no colleague could read it


async def test_a_new_link_ends_the_tokens_of_who_used_the_last_one_and_signed_out(tmp_path):
    async with admin_node(tmp_path) as admin:
        await invite(admin)
        token = api_tokens.NewApiToken("kept", (Scope.READ,), user="ben")
        await admin.store.write(api_tokens.create, token)
        data_of(await ask(f"{admin.url}/api/team/accounts/ben/link", admin.person, {}))
        assert await admin.store.read(api_tokens.list_all) == []
