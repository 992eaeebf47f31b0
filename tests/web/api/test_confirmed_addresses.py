"""A colleague's address gets password links and alerts only once it is confirmed."""

import contextlib
import re

import msgspec
import pytest

from tests.outbound import smtp_server
from tests.settings.admin import admin_node
from tests.support.accounts import PASSWORD, Person, ask, data_of, error_of, sign_in
from tests.support.client import eventually, until
from zmqchat.config import Mail
from zmqchat.features.alerts.job import list_contacts
from zmqchat.features.alerts.problems.recipients import list_recipients
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import Purpose, UserToken
from zmqchat.store.accounts import accounts, confirmations, profiles
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import UserTable

JOB = "send address confirmation links"
TYPO, RIGHT = "stranger@home.example", "maya@home.example"
FORBIDDEN = (403, "forbidden")


class Team:
    """An admin, and the second admin Maya, who is signed in."""

    def __init__(self, admin, server, maya):
        self.admin, self.server, self.maya, self.store = admin, server, maya, admin.store

    async def connect_mail(self):
        login = {"user": smtp_server.USER, "sender": "chat@shop.example"}
        await self.admin.change("mail/-", {"server": self.server.address, **login})
        await self.admin.secret("mail/-", value=smtp_server.PASSWORD)

    async def set_address(self, email):
        body = {"email": email, "currentPassword": PASSWORD}
        return data_of(await ask(f"{self.admin.url}/api/profile", self.maya, body))

    async def next_token(self, to):
        await until("an e-mail", lambda: self.server.mails, lambda: self.server.greetings)
        mail = self.server.mails.pop()
        assert mail["To"] == to
        return re.search(r"/sign-in#confirm=(\S+)", smtp_server.text_of(mail))[1]

    async def run_job(self):
        await self.admin.node.jobs.run(JOB)
        return self.server.mails

    async def confirm(self, token, person):
        return await ask(f"{self.admin.url}/api/profile/email/confirm", person, {"token": token})

    async def resend(self):
        return await ask(f"{self.admin.url}/api/profile/email/link", self.maya, {})

    async def is_confirmed(self):
        """Every use of Maya's address must agree."""
        config, url = self.admin.settings.config, self.admin.url
        contacts = await self.store.read(list_contacts, config, 0)
        setup = data_of(await ask(f"{url}/api/setup", self.maya))
        listed = await self.admin.call("/api/team/accounts")
        (answer,) = {
            bool(await self.store.read(profiles.find_for_reset, "maya")),
            any(one.has_email for one in contacts),
            bool(await self.store.read(list_recipients, config, 0)),
            setup["steps"]["enabledAlerts"],
            not setup["unconfirmedEmail"],
            any(one["emailConfirmed"] for one in listed),
            data_of(await ask(f"{url}/api/profile", self.maya))["emailConfirmed"],
        }
        return answer


@contextlib.asynccontextmanager
async def running_team(folder, monkeypatch, *, has_mail=True):
    with smtp_server.SmtpServer(folder) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        async with admin_node(folder, mail=Mail(internal=True)) as admin:
            await admin.store.write(accounts.add_user, "maya", role=Role.ADMIN, password=PASSWORD)
            maya = await sign_in(admin.url, "maya")
            maya.headers["X-XSRF-Token"] = maya.xsrf
            team = Team(admin, server, maya)
            if has_mail:
                await team.connect_mail()
            yield team


async def test_a_mistyped_address_gets_one_link_that_its_holder_cannot_use(tmp_path, monkeypatch):
    async with running_team(tmp_path, monkeypatch) as team:
        await team.set_address(TYPO)
        token = await team.next_token(TYPO)
        assert not await team.run_job()
        assert error_of(await team.confirm(token, Person("", {}))) == (401, "unauthenticated")
        assert error_of(await team.confirm(token, team.admin.person)) == FORBIDDEN
        reset = {"token": token, "password": "a long new password"}
        assert (await ask(f"{team.admin.url}/api/password-reset/complete", body=reset)).code == 401
        assert not await team.is_confirmed()
        await sign_in(team.admin.url, TYPO)

        await team.set_address(RIGHT)
        right_token = await team.next_token(RIGHT)
        tokens = team.admin.node.services.tokens
        claims = tokens.read(Purpose.CONFIRM_ADDRESS, UserToken, right_token, 0)
        expired = msgspec.structs.replace(claims, exp=claims.iat - 1)
        assert error_of(await team.confirm(token, team.maya)) == FORBIDDEN
        for bad in ("", tokens.make(Purpose.CONFIRM_ADDRESS, expired)):
            assert error_of(await team.confirm(bad, team.maya)) == (400, "bad_argument")
        assert not await team.is_confirmed()
        for _ in range(2):
            assert data_of(await team.confirm(right_token, team.maya))["emailConfirmed"]
        assert await team.is_confirmed()


async def test_a_confirmation_holds_only_for_its_address(tmp_path, monkeypatch):
    def set_only_the_address(transactions):
        query = UserTable.update(email=TYPO).where(UserTable.name == "maya")
        with transactions.write():
            query.execute(transactions.database)

    async with running_team(tmp_path, monkeypatch) as team:
        await team.set_address(RIGHT)
        data_of(await team.confirm(await team.next_token(RIGHT), team.maya))
        assert (await team.set_address(RIGHT))["emailConfirmed"]

        await team.set_address("")
        await team.admin.call("/api/team/accounts/maya", {"email": RIGHT})
        assert not await team.is_confirmed()
        data_of(await team.confirm(await team.next_token(RIGHT), team.maya))

        await team.store.write(set_only_the_address)  # as a node of the last release does
        assert not await team.is_confirmed()
        assert [mail["To"] for mail in await team.run_job()] == [TYPO]


async def test_the_address_of_a_first_password_gets_its_link_at_once(tmp_path, monkeypatch):
    async with running_team(tmp_path, monkeypatch) as team:
        await team.set_address(TYPO)
        await team.next_token(TYPO)  # so no run of the job is pending
        first = {"password": PASSWORD, "displayName": "Olga", "email": RIGHT}
        await team.admin.call("/api/me", first)
        await team.next_token(RIGHT)


async def test_the_link_is_sent_once_mail_works(tmp_path, monkeypatch):
    async with running_team(tmp_path, monkeypatch, has_mail=False) as team:
        assert not (await team.set_address(RIGHT))["canSendMail"]
        team.server.refusal = "451 try again later"
        await team.connect_mail()
        await until("a refusal", lambda: team.server.refused, lambda: team.server.greetings)
        assert not await team.run_job()
        await team.store.write(restore_hold.begin)
        team.server.refusal = ""
        assert not await team.run_job()
        await team.admin.call("/api/restore/confirm", {})
        assert len(await team.run_job()) == 1
        assert len(await team.run_job()) == 1


@pytest.mark.parametrize(
    ("refusal", "is_repeated"), [("550 no such user", False), ("550 relay not permitted", True)]
)
async def test_only_an_unknown_address_is_given_up(
    tmp_path, monkeypatch, caplog, refusal, is_repeated
):
    async with running_team(tmp_path, monkeypatch) as team:
        team.server.refusal_of_recipient = refusal
        await team.set_address(TYPO)
        await team.run_job()

        async def read_outcome():  # the run that the change woke may still be sending
            is_due = bool(await team.store.read(confirmations.list_due))
            return f"maya, {'will retry' if is_repeated else 'giving up'}" in caplog.text, is_due

        await eventually(read_outcome, (True, is_repeated))


async def test_one_node_sends_the_link_and_its_owner_can_ask_again(tmp_path, monkeypatch):
    async with running_team(tmp_path, monkeypatch) as team:
        await team.set_address(RIGHT)
        await team.next_token(RIGHT)
        maya = await team.store.read(accounts.get, "maya")
        assert not await team.store.write(confirmations.mark_sent, maya)
        for _ in range(profiles.MAX_RESETS):
            data_of(await team.resend())
            await team.next_token(RIGHT)
        assert error_of(await team.resend()) == (429, "rate_limited")
