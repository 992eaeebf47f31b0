"""The setup status, and retention and the restore hold on a running node."""

from pathlib import Path

import pytest

from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.accounts import ask, data_of, error_of
from tests.support.dates import believe
from tests.web.admin_requests import as_admin
from tests.web.one_node import one_node
from tests.web.world import add_people
from zmqchat.config import Auth, Retention
from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.store.jobs import restore_hold
from zmqchat.store.settings import setup


async def test_checklist_follows_the_shop(tmp_path: Path) -> None:
    db = TempSqlite(tmp_path)
    async with one_node(tmp_path, database=db.url, auth=Auth()) as node:
        url, store = node.record.url, node.services.store
        nothing = setup.SetupSteps(False, False, False, False, False, False)
        assert (await store.read(setup.read, node.services.config)).steps == nothing
        add_people(db.url)
        admin = await as_admin(url)
        assert data_of(await ask(f"{url}/api/setup", admin))["isNew"]
        assert not data_of(await ask(f"{url}/api/setup/finish", admin, {}))["isNew"]
        hours = {"changes": {"hours.mon": "9-17"}}
        data_of(await ask(f"{url}/api/settings/support/-", admin, hours))
        mail = {"changes": {"server": "smtp.invalid:587", "sender": "chat@shop.example"}}
        assert not data_of(await ask(f"{url}/api/setup", admin))["steps"]["setUpMail"]
        data_of(await ask(f"{url}/api/settings/mail/-", admin, mail))
        steps = data_of(await ask(f"{url}/api/setup", admin))["steps"]
        assert (steps["setUpMail"], steps["enabledAlerts"]) == (True, False)
        alerts = {"changes": {"team.email": "team@shop.example", "team.after_s": 86_400}}
        data_of(await ask(f"{url}/api/settings/alerts/-", admin, alerts))
        await store_draft(store, draft("u1", "hello"))
        db.run("INSERT INTO site_sighting VALUES (1, 'shop', 'https://shop.example', 1)")
        assert all(data_of(await ask(f"{url}/api/setup", admin))["steps"].values())


async def test_retention_starts_once_the_restore_is_confirmed(tmp_path: Path) -> None:
    db = TempSqlite(tmp_path)
    async with opened(db, clock=lambda: DAY_MS) as store:
        await store_draft(store, draft("u1", "old", agent="anna"))
        await store.write(restore_hold.begin)
        await store.write(restore_hold.require_repeat, 5000)
    add_people(db.url)
    async with one_node(tmp_path, database=db.url, auth=Auth()) as node:
        api, admin = f"{node.record.url}/api", await as_admin(node.record.url)
        month = {"changes": {"conversations_days": 30}}
        data_of(await ask(f"{api}/settings/retention/-", admin, month))
        status = data_of(await ask(f"{api}/setup", admin))
        assert (status["restoreHold"], status["repeatErasuresSince"]) == (True, 5000)
        assert data_of(await ask(f"{api}/cluster", admin))["troubles"][0]["kind"] == "restore"
        preview = f"{api}/retention/preview"
        counts = data_of(await ask(preview, admin, {"conversationsDays": 30, "auditDays": 2**62}))
        assert counts == {"conversations": 1, "files": 0, "auditEntries": 0}
        assert error_of(await ask(preview, admin, {"filesDays": 0}))[0] == 400
        assert not data_of(await ask(f"{api}/restore/confirm", admin, {}))["restoreHold"]

        def audit() -> list[tuple[str, ...]]:
            return db.run("SELECT action, detail FROM audit")

        await node.jobs.run("retention")
        assert ("retention", "deleted messages 1, conversations 1") in audit()


@pytest.mark.parametrize("retention", [Retention(), Retention(files_days=30)])
async def test_a_doubted_date_is_a_note_until_an_admin_confirms_it(tmp_path, retention) -> None:
    db = TempSqlite(tmp_path)
    async with opened(db) as store:
        await store.write(believe, DAY_MS)
    add_people(db.url)
    async with one_node(tmp_path, database=db.url, auth=Auth(), retention=retention) as node:
        api, admin = f"{node.record.url}/api", await as_admin(node.record.url)
        await node.jobs.run("check the outside services")
        notified = db.run("SELECT DISTINCT kind FROM service_notification")
        assert notified == ([("date",)] if retention.files_days else [])
        cluster = data_of(await ask(f"{api}/cluster", admin))
        assert not [one for one in cluster["troubles"] if one["kind"] == "receiver"]
        (note,) = cluster["notes"]
        assert "zmqchat confirm-date 2" in note
        (service,) = data_of(await ask(f"{api}/services", admin))
        assert (service["kind"], service["isProblem"], service["isNote"]) == ("date", False, True)
        setup = data_of(await ask(f"{api}/setup", admin))
        assert setup["hasRetention"] == bool(retention.files_days)
        date = setup["doubtedDate"]
        confirm = f"{api}/date/confirm"
        assert data_of(await ask(confirm, admin, {"date": date - 3 * DAY_MS}))["doubtedDate"]
        assert data_of(await ask(confirm, admin, {"date": date}))["doubtedDate"] is None
