"""The migrations that change rows. Those of cases and mail are tested with their features."""

import time

import pytest

from tests.store.accounts.staff import ended, hire
from tests.store.db.old_rows import run_migration
from tests.store.stores import opened
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store import migrations
from zmqchat.store.accounts import accounts, api_tokens, bots, devices
from zmqchat.store.accounts.devices import LONG_TTL_MS, DeviceUpdate
from zmqchat.store.db import health, key_values
from zmqchat.store.jobs import leases, restore_hold

HOUR_MS = 3_600_000
SIGN_INS = "0070_old_sign_ins"
CAUSES = [
    ("mailbox", "the sign-in was refused: NO", "sign_in_refused"),
    ("mail", "535 5.7.8 Wrong password", "sign_in_refused"),
    ("mail", "550 No relaying", "refused"),
    ("mail", "cannot connect to mail.example on port 535: timeout", ""),
    ("webhook", "530", ""),
    ("mailbox", "the disk is nearly full; e-mail and files wait", "disk_full"),
    ("mailbox", "skipped 2, far above limits.sender_bytes_per_week; read", "sender_quota"),
    ("messenger_out", "[token] Unauthorized", "token"),
    ("messenger", "timeout", ""),
]


@pytest.fixture(autouse=True)
def _small_pages(monkeypatch):
    monkeypatch.setattr(migrations, "PAGE_ROWS", 2)


@pytest.mark.parametrize("coded_at", ["NULL", "failed_at - 1"])
async def test_causes_of_0_5_get_their_codes(db, coded_at):
    async with opened(db) as store:
        for number, (kind, text, _) in enumerate(CAUSES):
            store.health.begin(kind, str(number)).failed(text)
        store.health.begin("mail", "new").failed("535 of them are late")
        await store.health.flush()
        outdated = f"cause_code = 'outdated', coded_at = {coded_at}"
        db.run(f"UPDATE service_health SET {outdated} WHERE item <> 'new'")
        db.run("UPDATE service_health SET coded_at = failed_at WHERE item = 'new'")  # as 0.6 did
        run_migration(db.url, "0069_old_cause_codes")
        records = await store.read(health.read)
    codes = {service.item: record.cause_code for (service, _), record in records.items()}
    assert codes == {"new": ""} | {str(number): one[2] for number, one in enumerate(CAUSES)}
    assert not db.run("SELECT id FROM service_health WHERE coded_at <> failed_at")


@pytest.mark.parametrize(
    ("checked_hours_ago", "revoked"), [(None, ["old"]), (26, ["old"]), (23, [])]
)
async def test_a_device_whose_sign_out_0_2_may_have_lost_is_revoked(db, checked_hours_ago, revoked):
    start_ms = now_ms = round(time.time() * 1000) - HOUR_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await hire(store)
        for sign_in, hours_ago in (("old", 25), ("recent", 23), ("ended", 2)):
            now_ms = start_ms - hours_ago * HOUR_MS
            await store.write(devices.record_use, "ann", sign_in, 0, DeviceUpdate(installed=True))
        now_ms = start_ms
        db.run(f"INSERT INTO sign_out (sign_in, at) VALUES ('ended', {now_ms})")
        key = "`key` = 'sign_outs_checked_at'"
        if checked_hours_ago:
            db.run(f"UPDATE setting SET value = {now_ms - checked_hours_ago * HOUR_MS} WHERE {key}")
        else:
            db.run(f"DELETE FROM setting WHERE {key}")
        for _ in range(2):
            run_migration(db.url, SIGN_INS)
        now_ms += LONG_TTL_MS - 26 * HOUR_MS  # every cookie is still valid
        await store.write(devices.sign_out, "other")  # deletes old revocations
        assert await ended(store, "old", "recent", "ended") == [*revoked, "ended"]


async def test_accounts_that_0_6_disabled_lose_their_sign_ins_and_tokens(db):
    async with opened(db) as store:
        for name in ("agent", "auditor", "enabled", "invited"):
            await hire(store, name)
        for name in ("visitor", "customer"):
            await store.write(accounts.save_customer, name, name)
        await store.write(bots.renew, "bot", None)
        db.run("UPDATE user SET password_version = 3 WHERE name <> 'invited'")
        db.run("UPDATE user SET password_hash = 'hash' WHERE name = 'customer'")
        for name in ("agent", "auditor", "enabled"):
            await store.write(api_tokens.create, api_tokens.NewApiToken(name, (Scope.READ,), name))
        await store.write(api_tokens.create, api_tokens.NewApiToken("bot", (Scope.READ,)))
        db.run("UPDATE user SET disabled_at = 1 WHERE name <> 'enabled'")
        db.run("UPDATE user SET disabled_at = 0, is_auditor = 1 WHERE name = 'auditor'")
        run_migration(db.url, SIGN_INS)
        known = {one.name: one for one in await store.read(accounts.read)}
    assert known["bot"].role is Role.BOT
    assert {name: one.password_version for name, one in known.items()} == {
        **dict.fromkeys(("agent", "customer"), 4),
        **dict.fromkeys(("auditor", "enabled", "visitor", "bot"), 3),
        "invited": 0,
    }
    assert sorted(db.run("SELECT name FROM scoped_token")) == [("auditor",), ("enabled",)]


async def test_a_hold_of_0_5_stays_but_frees_its_leases(db):
    async with opened(db) as store:
        await store.write(restore_hold.begin)
        db.run(f"INSERT INTO setting (`key`, value) VALUES ('lease', 'restore_hold {2**62}')")
        run_migration(db.url, "0071_leftovers")
        assert await store.read(key_values.get, "lease") == leases.FREE
        assert await store.read(restore_hold.is_held)
