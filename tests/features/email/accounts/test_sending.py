"""Which server sends a mailbox's mail, and what its gateway reports."""

import asyncio

from tests.features.email.accounts.shop import CARD, accounts_of, add_mailbox, read_health, send
from tests.settings.admin import admin_node
from zmqchat.cli.diagnosis.service_checks import check_services
from zmqchat.config import SECRET_VARIABLE, Mail, MailboxConfig
from zmqchat.outbound.results import NotSent, Verdict
from zmqchat.protocol.delivery import FailureReason

LOCAL = Mail(internal=True)


async def test_the_first_mailbox_sends_all_mail_until_a_server_is_set(tmp_path, mail_servers):
    shop, ann = mail_servers.account("support"), mail_servers.account("ann")
    async with admin_node(tmp_path, mail=LOCAL) as admin:
        outbound, gateway = admin.node.services.outbound, accounts_of(admin).gateway("support")
        await add_mailbox(admin, shop, enabled=False)
        assert not outbound.can_send_mail

        await admin.change(CARD, {"enabled": True})
        assert (await outbound.send_test_mail(ann.address, "en")).ok
        assert outbound.mailer.gate is gateway.gate
        health = await read_health(admin)
        assert (health["mail/support"]["state"], "mail/-" in health) == ("working", False)

        relay = {"server": f"127.0.0.1:{mail_servers.ports.smtp}", "security": "none"}
        await admin.change("mail/-", relay | {"sender": "chat@shop.example"})
        await admin.change(CARD, {"imap_server": None, "smtp_server": None})
        assert (await outbound.send_test_mail(ann.address, "en")).ok
        assert (await send(gateway, ann.address)).reply.ok
        assert outbound.mailer.gate is not gateway.gate
    senders = sorted(mail["Return-Path"].strip("<>") for mail in ann.await_mails(3))
    assert senders == ["chat@shop.example", shop.address, shop.address]


async def test_a_refused_copy_does_not_stop_a_mail(tmp_path, mail_servers):
    shop, ann, bob = map(mail_servers.account, ("support", "ann", "bob"))
    refused = ("refused@home.example", "later@home.example", "zoë@home.example")
    # This port offers no login, and the password is only for IMAP.
    relay = {"smtp_server": f"127.0.0.1:{mail_servers.ports.smtp}", "smtp_security": "none"}
    async with admin_node(tmp_path, mailboxes=[MailboxConfig(**shop.settings(**relay))]) as admin:
        gateway = accounts_of(admin).gateway("support")
        assert (await send(gateway, refused[0], bob.address)).rejects_recipient
        result = await send(gateway, ann.address, *refused, bob.address)
    assert (result.verdict, tuple(result.refused_copies)) == (Verdict.SENT, refused)
    assert result.refused_copies[refused[0]] is FailureReason.NO_SUCH_ADDRESS
    assert (len(ann.await_mails()), len(bob.await_mails())) == (1, 1)


async def test_a_connection_that_ends_before_data_is_a_failure(tmp_path, mail_servers):
    shop = mail_servers.account("support")

    async def crash():
        mail_servers.postfix.kill()

    async with admin_node(tmp_path, mailboxes=[MailboxConfig(**shop.settings())]) as admin:
        gateway = accounts_of(admin).gateway("support")
        result = await send(gateway, shop.address, before_data=crash)
        assert (result.verdict, result.is_unconfirmed) == (Verdict.FAILED, False)


async def test_a_private_server_needs_permission(tmp_path, mail_servers):
    shop = mail_servers.account("support")
    async with admin_node(tmp_path, mail=LOCAL) as admin:
        await add_mailbox(admin, shop, enabled=False)
    async with admin_node(tmp_path) as admin:
        result = await send(accounts_of(admin).gateway("support"), shop.address)
        assert result.reply.reason is NotSent.NOT_PUBLIC
        assert not accounts_of(admin).is_internal("support")
        problems = await admin.problems("mailbox/other", changes=shop.card())
        assert problems == dict.fromkeys(("imap_server", "smtp_server"), "internal_address")


async def test_an_unreadable_password_pauses_sending(tmp_path, mail_servers, monkeypatch):
    shop = mail_servers.account("support")
    monkeypatch.setenv(SECRET_VARIABLE, "a" * 32)
    async with admin_node(tmp_path, mail=LOCAL) as admin:
        await add_mailbox(admin, shop)
    monkeypatch.setenv(SECRET_VARIABLE, "b" * 32)
    async with admin_node(tmp_path, mail=LOCAL) as admin:
        assert admin.settings.config.mailboxes  # so answers are still queued
        for mailbox_id in ("support", "removed"):
            result = await send(accounts_of(admin).gateway(mailbox_id), shop.address)
            assert result.reply.reason is NotSent.INCOMPLETE
        assert "cannot decrypt" in (await read_health(admin))["mailbox/support"]["cause"]


async def test_doctor_signs_in_to_the_smtp_server(tmp_path, mail_servers):
    shop = mail_servers.account("support")
    async with admin_node(tmp_path, mail=LOCAL) as admin:
        await admin.change(CARD, shop.card(imap_server=None))
        for password, words in ((shop.password, ": reachable"), ("wrong", "535")):
            await admin.secret(CARD, value=password)
            findings = await asyncio.to_thread(check_services, admin.settings.file_config)
            assert words in str(findings["mailbox support (sending)"])
            assert "(receiving): not used yet" in str(findings["mailbox support (receiving)"])
