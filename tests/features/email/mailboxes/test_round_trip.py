"""The test of a mailbox, with Dovecot and Postfix."""

import socket

import pytest

from tests.features.email.mailboxes.shop import CARD, Proxy, make_mail, open_shop
from zmqchat.config import MailboxConfig
from zmqchat.features.email.accounts.accounts import MailAccounts, MailboxCredentials
from zmqchat.features.email.mailboxes import imap, round_trip
from zmqchat.features.email.mailboxes.connection import sign_in
from zmqchat.features.email.mailboxes.problems import MailboxError, MailboxProblem, suggest_fix
from zmqchat.store.jobs import restore_hold

TEST = "/api/mailboxes/support/test"


async def failure_of(shop):
    result = await shop.post(TEST)
    assert not result["ok"]
    (step,) = [step for step in result["steps"] if step["state"] == "failed"]
    return step["step"], step["problem"], step["fix"]


async def test_a_working_mailbox_passes_and_its_test_mails_open_nothing(tmp_path, mail_servers):
    box = mail_servers.account("support", password='pä"ss')
    box.put(make_mail("before"))
    starttls = {"imap_server": f"127.0.0.1:{mail_servers.ports.imap}", "imap_security": "starttls"}
    async with open_shop(tmp_path) as shop:
        # The Sent folder is missing, so the test passes only without it.
        await shop.add(box, enabled=False, sent_folder=True, **starttls)
        result = await shop.post(TEST, language="de", sentFolder=False)
        assert [step["state"] for step in result.pop("steps")] == ["ok"] * 4
        assert result == {
            "ok": True,
            "olderMails": 1,
            "plusAddressing": True,
            "checkingServer": None,
        }
        result = await shop.post(TEST, plusAddressing=False, sentFolder=False)
        assert (result["ok"], result["plusAddressing"]) == (True, False)
        box.put(make_mail("after"))
        await shop.change(enabled=True, since="2020-01-01")
        await shop.expect("before", "after")


@pytest.mark.long
async def test_wrong_settings_are_explained(tmp_path, mail_servers, monkeypatch):
    box, plain = mail_servers.account("support"), f"127.0.0.1:{mail_servers.ports.imap}"
    card = box.card(folder="INBOX", user=None, sent_folder=False)
    imap_fix = {"imap_server": plain, "imap_security": "starttls"}
    smtp_fix = {"smtp_server": card["smtp_server"], "smtp_security": "starttls"}
    async with open_shop(tmp_path) as shop:
        await shop.change(**card, enabled=False)
        assert await failure_of(shop) == ("sign_in", "incomplete", None)
        for changes, expected in [
            ({"user": "nobody"}, ("sign_in", "credentials", None)),
            ({"imap_server": plain}, ("sign_in", "encryption", imap_fix)),
            ({"folder": "Missing"}, ("open", "no_folder", {"folder": "INBOX"})),
            ({"sent_folder": True}, ("open", "no_sent_folder", None)),
            ({"smtp_security": "tls"}, ("send", "encryption", smtp_fix)),
            ({"smtp_server": None}, ("send", "incomplete", None)),
            ({"address": "refused@x.example", "user": box.address}, ("send", "refused", None)),
        ]:
            await shop.add(box, enabled=False, **card | changes)
            assert await failure_of(shop) == expected
        monkeypatch.setattr(round_trip, "RECEIVE_TIMEOUT_S", 0.2)
        await shop.change(address=mail_servers.account().address)
        assert await failure_of(shop) == ("receive", "not_received", None)
        monkeypatch.delenv("SSL_CERT_FILE")
        assert await failure_of(shop) == ("sign_in", "certificate", None)
        mail_servers.dovecot.kill()
        assert await failure_of(shop) == ("sign_in", "unreachable", None)
        await shop.store.write(restore_hold.begin)
        assert await failure_of(shop) == ("sign_in", "restore_hold", None)


@pytest.mark.long
async def test_responses_of_other_servers(tmp_path, mail_servers, monkeypatch):
    opened = rb"OK \[READ-ONLY\][^\r]*"
    monkeypatch.setattr(imap, "MAX_RESPONSE_BYTES", 10_000)
    async with Proxy(mail_servers) as proxy, open_shop(tmp_path) as shop:
        await shop.add(mail_servers.account(), enabled=False, **proxy.card)
        for response, problem in {
            b"BAD User is authenticated but not connected.": "not_connected",
            b"NO EXAMINE Unsafe Login.": "unsafe_login",
            b"x" * 200_000: "other",
        }.items():
            proxy.replacements = {opened: response}
            assert await failure_of(shop) == ("open", problem, None)
        for value, server in ((b"mx.ex;", "mx.ex"), (b"qq.com", None), (b"auth=x", None)):
            header = b"Authentication-Results: " + value  # of the same length
            proxy.replacements = {b"Auto-Submitted: auto-generated": header}
            assert (await shop.post(TEST))["checkingServer"] == server
        proxy.replacements, proxy.commands[:] = {b" STARTTLS": b""}, []
        await shop.change(imap_security="starttls")
        assert await failure_of(shop) == ("sign_in", "encryption", None)
        assert b"LOGIN" not in b"".join(proxy.commands)


async def test_a_name_with_a_private_address_is_refused(tmp_path, mail_servers, monkeypatch):
    resolve = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _, *rest: resolve("127.0.0.1", *rest))
    async with Proxy(mail_servers) as proxy, open_shop(tmp_path, internal=False) as shop:
        server = proxy.card["imap_server"].replace("127.0.0.1", "imap.shop.example")
        await shop.add(mail_servers.account(), enabled=False, imap_server=server, smtp_server=None)
        assert await failure_of(shop) == ("sign_in", "not_public", None)
    assert not proxy.commands


async def test_without_imap_only_sending_is_tested(tmp_path, mail_servers):
    async with open_shop(tmp_path) as shop:
        await shop.add(mail_servers.account(), enabled=False, imap_server=None)
        states = [step["state"] for step in (await shop.post(TEST))["steps"]]
        assert states == ["skipped", "skipped", "ok", "skipped"]
        await shop.post(f"{CARD}/secret", value="wrong")
        assert await failure_of(shop) == ("send", "credentials", None)


async def test_xoauth2(tmp_path, mail_servers):
    box = mail_servers.account()
    async with open_shop(tmp_path) as shop:
        await shop.add(box, enabled=False)
        accounts = shop.services.component(MailAccounts)

        async def open_with(token):
            credentials = MailboxCredentials(box.address, token, is_oauth=True)
            async with sign_in(accounts, accounts.find("support"), credentials) as connection:
                await connection.call(connection.session.examine, "INBOX")

        await open_with(box.password)
        with pytest.raises(MailboxError) as refusal:
            await open_with("expired")
        assert refusal.value.problem == "credentials"


@pytest.mark.parametrize(
    ("port", "security", "problem", "expected"),
    [
        (587, "starttls", "encryption", ["host:465", "tls"]),
        (465, "starttls", "timeout", ["host:465", "tls"]),
        (465, "tls", "unreachable", ["host:587", "starttls"]),
        (465, "tls", "credentials", []),
    ],
)
def test_suggested_ports(port, security, problem, expected):
    mailbox = MailboxConfig("a", "a@b.example", smtp_server=f"host:{port}", smtp_security=security)
    assert list((suggest_fix(mailbox, "send", MailboxProblem(problem)) or {}).values()) == expected
