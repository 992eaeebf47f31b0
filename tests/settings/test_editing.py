"""Changing settings: precedence of the file, conflicts, rules, secrets and the audit log."""

import asyncio
import json

from tests.settings.admin import admin_node
from tests.support.accounts import ask, bearer, data_of, error_of
from tests.support.client import DESK
from tests.web.one_node import one_node
from zmqchat.config import SECRET_VARIABLE, Appearance, Auth, Hours, Mail, Site, Webhook
from zmqchat.config.cards import CardId
from zmqchat.store.db import audit_log
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow

SHOP = "site/shop"
HOOK = "https://hooks.invalid/token-123"


async def test_file_wins_unless_it_has_the_default(tmp_path):
    async with admin_node(tmp_path) as admin:
        await admin.change(
            SHOP, {"look.name": "Stored", "look.position": "left", "hours.mon": "1-2"}
        )
    site = Site(
        "shop", look=Appearance(name="File", position="auto"), hours=Hours(weekdays="9am-5pm")
    )
    async with admin_node(tmp_path, auth=Auth(sites=[site])) as admin:
        (merged,) = admin.settings.config.auth.sites
        assert (merged.look.name, merged.look.position, merged.hours) == (
            "File",
            "left",
            site.hours,
        )
        assert (await admin.cards())[SHOP]["values"]["hours.weekdays"] == "9:00-17:00"
        assert await admin.problems(SHOP, changes={"look.name": "New"}) == {"look.name": "locked"}
        assert await admin.problems(f"{SHOP}/delete") == {"name": "locked"}
    async with one_node(tmp_path, auth=Auth(mode="open")) as node:
        assert node.services.config.auth.sites == []


async def test_webhooks_merge_by_url(tmp_path):
    async with admin_node(tmp_path) as admin:
        await admin.change("webhook/a", {"url": HOOK, "paused": True})
        assert admin.settings.config.webhooks == []  # it has no secret
    (tmp_path / "secret").write_text("s" * 32)
    async with admin_node(tmp_path, webhooks=[Webhook(HOOK, str(tmp_path / "secret"))]) as admin:
        assert [hook.paused for hook in admin.settings.config.webhooks] == [True]
        assert await admin.problems("webhook/a/secret") == {"secret": "locked"}
        assert await admin.problems("webhook/b", changes={"url": HOOK}) == {"url": "duplicate"}


async def test_only_changes_of_the_same_value_conflict(tmp_path):
    async with admin_node(tmp_path) as admin:

        def save(path, value):
            return admin.post(SHOP, changes={path: value}, expected={path: None})

        responses = await asyncio.gather(save("look.name", "A"), save("look.name", "B"))
        winner, loser = sorted(responses, key=lambda response: response.code)
        assert error_of(loser) == (409, "setting_conflict")
        assert json.loads(loser.body)["data"]["card"] == data_of(winner)
        name = data_of(winner)["values"]["look.name"]
        assert data_of(await save("look.name", name)) == data_of(winner)  # a repeated request
        assert data_of(await save("look.colour", "red"))["values"]["look.name"] == name


async def test_secret_in_an_unexpected_state_is_kept(tmp_path):
    async with admin_node(tmp_path) as admin:
        first = data_of(await admin.post(f"{SHOP}/secret", expected="none"))
        second = await admin.post(f"{SHOP}/secret", expected="none")
        assert error_of(second) == (409, "setting_conflict")
        assert (await admin.cards())[SHOP] == first["card"]
        assert await admin.secret(SHOP, expected="stored") != first["secret"]


async def test_rejected_changes_store_nothing(tmp_path):
    async with admin_node(tmp_path) as admin:
        before = await admin.cards()
        for card, changes, reason in [
            (SHOP, {"look.name": "Valid", "look.colour": "blurple"}, "invalid"),
            ("webhook/a", {"url": "http://hooks.invalid/"}, "https_required"),
            ("webhook/a", {"url": admin.url}, "internal_address"),
            ("mail/-", {"server": "localhost"}, "internal_address"),
            ("mail/-", {"server": "mail.invalid", "security": "none"}, "encryption_required"),
            ("auth/-", {"identity": "required"}, "secret_required"),
        ]:
            assert await admin.problems(card, changes=changes) == {[*changes][-1]: reason}
        assert (await admin.post("limits/-", changes={})).code == 404
        assert await admin.cards() == before


async def test_site_with_customers_cannot_be_deleted(tmp_path):
    async with admin_node(tmp_path) as admin:
        for card in (SHOP, "site/blog"):
            await admin.secret(card)
        ann = data_of(
            await ask(f"{admin.url}/api/identity", body={"displayName": "Ann", "site": "shop"})
        )
        data_of(
            await ask(f"{admin.url}/api/messages", bearer(ann["user"], ann["token"]), {"msg": "hi"})
        )
        assert await admin.problems(f"{SHOP}/delete") == {"name": "in_use"}
        data_of(await admin.post("site/blog/delete"))
        assert (await admin.change("site/blog", {}))["secret"] == "none"


async def test_mail_password_is_never_used_for_another_server(tmp_path):
    (tmp_path / "password").write_text("from the file")
    mail = Mail(user="chat", password_file=str(tmp_path / "password"))
    async with admin_node(tmp_path, mail=mail) as admin:
        settings = admin.settings
        assert await admin.problems("mail/-/secret", value="early") == {"server": "required"}
        for server in ("one.invalid:587", "two.invalid:587"):
            await admin.change("mail/-", {"server": server, "sender": "chat@shop.example"})
            assert (settings.mail_password, settings.config.mail.server) == (None, None)
            await admin.secret("mail/-", value="pässword")
            assert (settings.mail_password, settings.config.mail.server) == ("pässword", server)


async def test_audit_log_has_before_and_after_but_no_secrets(tmp_path, caplog):
    async with admin_node(tmp_path) as admin:
        await admin.change("webhook/a", {"url": HOOK})
        secret = await admin.secret(SHOP)
        for colour in ("red", "#FFF", "white"):
            await admin.change(SHOP, {"look.colour": colour})
        entries = await admin.store.read(audit_log.read)
        last = entries[0]
        assert (last.action, last.actor, last.detail) == ("setting_changed", DESK, SHOP)
        assert (last.before, last.after) == ({"look.colour": "#ff0000"}, {"look.colour": "#ffffff"})
        assert "token-123" not in str(entries)
        rows = await admin.store.read(stored_settings.read)
        assert secret not in str([entries, rows, await admin.cards(), caplog.text])


async def test_node_starts_with_unusable_values_and_admins_can_fix_them(
    tmp_path, monkeypatch, caplog
):
    def damage(transactions):
        with transactions.write() as now_ms:
            for card, text in {
                CardId("site", "shop"): '{"look.name": "Shop", "origins": 7, "future": 1}',
                CardId("webhook", "a"): '{"url": null, "internal": true}',
                CardId("support"): "not JSON",
                CardId("future"): "{}",
            }.items():
                stored_settings.save(transactions.database, card, CardRow(text, 5, now_ms))

    monkeypatch.setenv(SECRET_VARIABLE, "the first secret" * 3)
    async with admin_node(tmp_path) as admin:
        await admin.secret(SHOP)
        await admin.store.write(damage)
    monkeypatch.setenv(SECRET_VARIABLE, "another secret" * 3)
    async with admin_node(tmp_path) as admin:
        assert admin.settings.config.auth.sites == [Site("shop", look=Appearance(name="Shop"))]
        assert (await admin.cards())[SHOP]["secret"] == "unreadable"
        assert "site/shop: cannot decrypt the secret" in caplog.text
        await admin.secret(SHOP)
        await admin.change(SHOP, {"origins": []})
        await admin.change("support/-", {"visits": False})
        data_of(await admin.post("webhook/a/delete"))
        assert admin.settings.merged.problems == []
        assert "future" in admin.settings.merged.cards[CardId("site", "shop")].row.value
