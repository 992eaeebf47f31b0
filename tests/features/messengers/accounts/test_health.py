"""The test, the probes and the status of an account."""

import asyncio

import pytest
from msgspec.structs import replace

from tests.features.messengers.accounts.pigeon import TOKEN, Pigeon, pigeon_node
from tests.support.accounts import ask
from tests.support.client import DESK
from zmqchat.features.messengers.interface.errors import OutageError, TooFastError
from zmqchat.store.jobs import restore_hold
from zmqchat.store.notifications import service_notifications
from zmqchat.web.monitoring import health_monitor, health_report

REVOKED = OutageError(f"401 for {TOKEN}", "credentials")


async def test_the_test_names_the_problem_or_the_account(tmp_path, caplog):
    async with pigeon_node(tmp_path) as shop:
        for error, *expected in (
            (REVOKED, "credentials", "401 for [secret]"),
            (KeyError(TOKEN), "unavailable", "KeyError"),
        ):
            shop.messenger.error = error
            for result in (await shop.test(), await shop.status()):
                assert [result["problem"], result["detail"]] == expected
        assert TOKEN not in caplog.text

        shop.messenger.error = None
        assert (await shop.test())["link"] == "https://pigeon.invalid/greta"
        status = await shop.status()
        assert (status["name"], status["state"], status["problem"]) == (
            "Greta's loft",
            "working",
            "",
        )
        await shop.save(name="Ours", enabled=False)
        assert (await shop.test())["ok"]
        assert (await shop.status())["name"] == "Ours"


async def test_an_outage_has_a_deadline_and_rings_once(tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)
    async with pigeon_node(tmp_path, account={"name": "Loft"}) as shop:
        shop.messenger.error = REVOKED
        await shop.test()
        assert (await shop.status())["fixBy"] is None
        shop.messengers.note_receiving("shop", OutageError("502"))
        status = await shop.status()
        assert (status["problem"], status["isProblem"]) == ("credentials", True)
        assert status["fixBy"] - status["failingSince"] == pytest.approx(3_600_000, rel=0.05)

        await shop.services.monitor.health.check()
        (item,) = await shop.store.read(service_notifications.list_items, DESK)
        assert (item.reason, item.text) == ("messenger", "Loft")
        metrics = (await ask(f"{shop.url}/metrics", shop.person)).body.decode()
        assert "messenger shop (receiving)" in metrics
        assert TOKEN not in metrics + caplog.text
        assert (await shop.save(values={"token": "7:new"}))["account"]["state"] == "untested"


async def test_a_silent_reader_counts_as_failing(tmp_path, monkeypatch):
    monkeypatch.setattr(Pigeon, "kind", replace(Pigeon.kind, is_polled=True))
    monkeypatch.setattr(Pigeon, "poll", lambda *_: asyncio.Event().wait())
    monkeypatch.setattr(health_monitor, "MAX_SILENCE_MS", 0)
    async with pigeon_node(tmp_path) as shop:
        await shop.services.monitor.health.check()
        assert (await shop.status())["detail"] == health_monitor.NOT_READ


@pytest.mark.parametrize(
    ("error", "problem"), [(REVOKED, "credentials"), (TooFastError("", 1), "")]
)
async def test_an_idle_account_is_probed_except_after_a_restore(tmp_path, error, problem):
    async with pigeon_node(tmp_path) as shop:
        await shop.store.write(restore_hold.begin)
        shop.messenger.error = error
        await shop.services.monitor.health.check()
        assert (await shop.test())["problem"] == "restore_hold"
        assert (await shop.status())["state"] == "paused"

        await shop.store.write(restore_hold.confirm, DESK)
        await shop.services.monitor.health.check()
        assert (await shop.status())["problem"] == problem
