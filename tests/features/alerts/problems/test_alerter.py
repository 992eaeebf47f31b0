"""Real nodes alert their admins through a mail server, a push service and a group chat."""

import asyncio
import contextlib
import shutil
from types import SimpleNamespace

import pytest

from tests.features.alerts.chat_services import chat_services
from tests.outbound.smtp_server import PASSWORD, USER, SmtpServer, text_of
from tests.settings.admin import admin_node
from tests.support.accounts import set_confirmed_email
from tests.support.client import DESK, until
from tests.support.push_service import PushService
from tests.tools.faults.databases import SqliteFile
from zmqchat.config import Alerts, Mail, Node
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.config.sections.network import Join
from zmqchat.errors import StoreUnavailable
from zmqchat.features.alerts.problems import queries
from zmqchat.features.alerts.problems.alerter import ProblemAlerter
from zmqchat.protocol.client_events import Role
from zmqchat.store import database
from zmqchat.store.accounts import accounts
from zmqchat.store.db import backup_health, epochs, machines
from zmqchat.store.jobs import restore_hold
from zmqchat.store.notifications import alert_preferences
from zmqchat.web.monitoring import health_report

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def _only_intended_problems(monkeypatch, _sending, repeated_jobs):
    repeated_jobs.clear()
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 10**9)
    monkeypatch.setattr(health_report, "_is_slow", lambda _: False)


class Owner(SimpleNamespace):
    """Receives the alerts, and controls the time of the alerters."""

    async def after(self, minutes):
        """Return how many e-mails, pushes and posts have arrived so far."""
        self.now_ms += minutes * 60_000
        await asyncio.gather(*(alerter.check(self.now_ms) for alerter in self.alerters))
        return len(self.smtp.mails), len(self.phone.messages), len(self.chat.posts)

    async def backup_ends(self, cause):
        await self.admin.store.write(backup_health.record, backup_health.LOCAL, cause)
        await self.after(0)


@pytest.fixture
def shop(tmp_path, monkeypatch):
    @contextlib.asynccontextmanager
    async def start(*, with_mailbox=False, **file):
        (password := tmp_path / "password").write_text(PASSWORD)
        login = {"user": USER, "password_file": str(password)}
        if with_mailbox:  # then the mail server's login is wrong
            own = MailboxConfig("help", "help@shop.example", smtp_server=smtp.address, **login)
            file["mailboxes"], login["user"] = [own], "wrong"
        async with chat_services(lambda: 0) as chat:
            file["mail"] = Mail(server=smtp.address, sender="chat@shop.example", **login)
            file["group_chats"] = [chat.group_chat(tmp_path, "slack")]
            file["alerts"] = Alerts(internal_push=True)
            async with admin_node(tmp_path, **file) as admin:
                for name, role in (("olga", Role.ADMIN), ("anna", Role.AGENT)):
                    await admin.store.write(accounts.add_user, name, role=role, password=None)
                    await admin.store.write(set_confirmed_email, name, f"{name}@shop.example")
                phone = push.subscribe((await admin.call("/api/push/key"))["key"])
                await admin.call("/api/push/subscribe", {**phone.subscription, "language": "de"})
                owner = Owner(admin=admin, smtp=smtp, phone=phone, chat=chat, file=file)
                owner.now_ms = admin.node.services.clock.now_ms()
                owner.alerters = [ProblemAlerter(admin.node.services)]
                yield owner

    with SmtpServer(tmp_path) as smtp, PushService() as push:
        monkeypatch.setenv("SSL_CERT_FILE", str(smtp.certificate))
        yield start


async def test_owner_learns_what_a_failover_may_have_undone(shop):
    def renew_epoch(transactions):
        with transactions.write() as now_ms:
            epochs.renew(transactions.database, epochs.read(transactions.database), now_ms)

    async with shop() as owner:
        await owner.admin.store.write(renew_epoch)
        await owner.after(0)
        assert await owner.after(5) == (1, 1, 1)
        assert "erasures and revoked access" in text_of(owner.smtp.mails[0])


async def test_once_per_cluster_then_daily_and_at_the_end(shop, tmp_path, monkeypatch):
    async with shop() as owner:
        peers = owner.admin.node.services.cluster.peers
        async with admin_node(tmp_path, nodes=[Node("n0", "127.0.0.1:0")], **owner.file) as first:
            await until(
                "n0", lambda: peers.health_by_name() == {"n0": "alive"}, peers.health_by_name
            )
            owner.alerters.append(ProblemAlerter(first.node.services))
            with monkeypatch.context() as patch:  # a busy machine must not split the mesh
                patch.setattr(peers, "health_by_name", lambda: {"n0": "alive"})
                await owner.backup_ends("no room")
                assert await owner.after(4) == (0, 0, 0)
                assert await owner.after(1) == (1, 1, 1)
        owner.alerters.pop()
        await until("n0 has left", lambda: not peers.health_by_name(), peers.health_by_name)
        assert await owner.after(1439) == (1, 1, 1)
        assert await owner.after(1) == (2, 2, 2)
        await owner.backup_ends(None)
        assert await owner.after(15) == await owner.after(1440) == (3, 3, 3)
        assert await owner.admin.store.read(queries.read) == {}
    mail, _, last = owner.smtp.mails
    assert (mail["To"], last["Subject"]) == ("olga@shop.example", "Resolved: Nightly backup")
    for text in (text_of(mail), owner.chat.posts[0]):
        assert "no room" in text
        assert "zmqchat server backup" in text
    assert owner.phone.messages[0]["title"] == "Bitte prüfen: Nächtliche Sicherung"


async def test_a_hold_a_pause_and_a_failure_only_delay_alerts(shop):
    async with shop() as owner:
        store = owner.admin.store
        await owner.backup_ends("no room")
        await store.write(restore_hold.begin)
        assert await owner.after(60) == (0, 0, 0)
        await store.write(restore_hold.confirm, "olga")
        await store.write(alert_preferences.update, DESK, paused_until=owner.now_ms + 3600_000)
        owner.chat.failures.append((500, "down"))
        assert await owner.after(0) == await owner.after(9) == (1, 0, 0)
        assert await owner.after(1) == (1, 0, 1)
        assert await owner.after(50) == (1, 1, 1)


async def test_a_mailbox_sends_the_alert_if_the_mail_server_fails(shop, monkeypatch):
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)
    async with shop(with_mailbox=True) as owner:
        owner.admin.store.health.begin("mailbox", "help").unreachable("the sign-in was refused")
        await owner.admin.store.health.flush()
        await owner.after(0)
        assert await owner.after(5) == (1, 1, 1)
    (mail,) = owner.smtp.mails
    assert "help@shop.example" in mail["From"]
    assert mail["Subject"] == "Needs your attention: mailbox help@shop.example (receiving)"
    assert "credentials in the settings" in text_of(mail)


def refuse_write(*_):
    raise StoreUnavailable("the disk is full")


async def test_alerts_leave_while_the_disk_is_completely_full(shop, tmp_path, monkeypatch):
    with SqliteFile(tmp_path) as file:
        async with shop(database=file.url) as owner:
            store = owner.admin.store
            with monkeypatch.context() as patch:
                patch.setattr(database, "WRITE_TIMEOUT_S", 0)
                # Even a full disk may have room left inside the write-ahead log.
                patch.setattr(store.transactions, "_transaction", refuse_write)
                if file.disk.problem:  # mounting is not allowed
                    patch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=0))
                else:
                    await asyncio.to_thread(file.fill_disk)
                await owner.after(0)
                assert await owner.after(5) == await owner.after(60) == (1, 1, 1)
                assert await store.read(queries.read) == {}
            file.disk.clear()
            await owner.after(0)
            owner.alerters = [ProblemAlerter(owner.admin.node.services)]
            assert await owner.after(15) == (2, 2, 2)
    assert "the disk is full" in text_of(owner.smtp.mails[0])


async def test_a_missing_machine_is_announced_with_its_remedy(shop):
    async with shop(join=Join(enabled=True)) as owner:
        await owner.admin.store.write(machines.expect, "chat2")
        await owner.after(0)
        assert await owner.after(5) == (1, 1, 1)
        assert "zmqchat forget chat2" in text_of(owner.smtp.mails[0])
