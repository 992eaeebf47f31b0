"""Every setting is changed on one node, and takes effect on another."""

import asyncio
import contextlib
import datetime
import time

import jwt
import pytest

from tests.features.privacy.old_data import fill
from tests.outbound.smtp_server import text_of
from tests.settings.admin import admin_node
from tests.settings.receivers import MAIL, receivers, write_conversation
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, connected, data_of, visitor
from tests.support.client import until
from zmqchat.config import Node, ReadLog, Routing, TeamConfig
from zmqchat.config.cards import (
    GROUP_CHAT_SECTION,
    CardId,
    with_values,
)
from zmqchat.protocol.client_events import Key
from zmqchat.settings import editing
from zmqchat.settings.sections import all_sections, editable_keys, get_card_values
from zmqchat.store.jobs import leases


def hours(zone, shift, day_off):
    days = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
    closed = datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(days=day_off)
    return {
        "hours.weekdays": "9:00-17:00",
        "hours.time_zone": zone,
        **{f"hours.{day}": shift for day in days},
        "hours.closed": [closed.isoformat()],
    }


# Each of these changes the page that customers get.
VISIBLE = {
    "support/-": {"visits": False, "show_agents": True, **hours("Europe/Berlin", "8:00-12:00", 4)},
    "site/shop": {
        "origins": ["https://shop.example"],
        "look.name": "Tent Shop",
        "look.colour": "#2f6b3a",
        "look.logo": "https://shop.example/logo.png",
        "look.greeting": {"en": "Hello", "de": "Hallo"},
        "look.position": "left",
        "look.theme": "dark",
        "language": "de",
        "chat_language": "fr",
        "away_message": {"en": "Back soon"},
        "questions": {"en": "Where is my order?"},
        "privacy_url": "https://shop.example/privacy",
        "contact.ask": "required",
        "contact.when": "before",
        "contact.question": {"en": "Who are you?"},
        **hours("Asia/Shanghai", "10:00-14:00", 6),
    },
    "files/-": {"types": []},
    "auth/-": {"identity": "off"},
}
RETENTION = {"conversations_days": 70, "files_days": 30, "audit_days": 40}
TEAM_SETTINGS = {
    "team/sales": {
        "name": "Sales",
        "label": {"de": "Verkauf"},
        "email": "sales@shop.example",
        "offered": False,
        "sites": ["shop"],
        "pages": ["/pricing"],
        "languages": ["de"],
        "sso_groups": ["sales"],
        "words": ["quote"],
        "senders": ["dealer.example"],
        "fields": ["Plan = Enterprise"],
        "targets.chat_s": 60,
        "targets.messenger_s": 600,
        "targets.email_s": 900,
    },
    "sso/-": {
        "name": "Shop ID",
        "issuer": "https://id.invalid",
        "client_id": "chat",
        "scopes": "openid groups",
        "create_accounts": True,
        "groups_claim": "roles",
        "admin_groups": ["it"],
        "auditor_groups": ["legal"],
        "agent_groups": ["support"],
        "enabled": True,
        "passwords": True,  # see tests/web/auth/sso for switching them off
    },
    "routing/-": {
        "default_team": "sales",
        "ask_customer": True,
        "visibility": "teams",
        "auto_assign": True,
        "max_open": 2,
        "max_chats": 3,
        "max_others": 8,
        "reaction_s": 30,
        "prefer_known_agent": False,
        "show_queue_position": True,
    },
    "auth/-": {"require_second_factor": ["auditor"]},
    "masking/-": {"card_numbers": True},
    "suggestions/-": {"enabled": True},
    "assist/-": {
        "url": "https://model.example",
        "model": "m",
        "daily_limit": 5,
        "timeout_s": 9,
        "first_answers": "always",
    },
    "orders/-": {"url": "https://shop.example/orders"},
    "read_log/-": {"enabled": True, "days": 7},
    "group_chat/chat": {"name": "Support", "enabled": False, "teams": ["sales"]},
    "desk/-": {
        "ask_label": True,
        "agent_statistics": False,
        "keep_done_on_thanks": False,
        "auto_close.enabled": True,
        "auto_close.remind_after_s": 600,
        "auto_close.close_after_s": 300,
        "auto_close.reminder": {"de": "Noch da?"},
        "targets.chat_s": 60,
        "targets.messenger_s": 600,
        "targets.email_s": 3600,
    },
    "alerts/-": {
        "assignee.push": False,
        "assignee.email": True,
        "on_duty.after_s": 60,
        "on_duty.push": False,
        "on_duty.email": False,
        "team.after_s": 300,
        "team.email": "team@shop.example",
        "show_content": True,
        "morning_email": False,
        "language": "zh",
    },
}
MESSENGER = {
    "kind": "api",
    "name": "Our app",
    "site": "shop",
    "team": "sales",
    "enabled": False,
    "automatic": False,
    "away_reply": True,
    "options": {"url": "https://app.invalid/hook"},
}
MAILBOX = {
    "address": "sales@shop.example",
    "provider": "microsoft",
    "imap_server": "imap.invalid:143",
    "imap_security": "starttls",
    "smtp_server": "smtp.invalid:465",
    "smtp_security": "tls",
    "user": "sales",
    "client_id": "chat",
    "tenant": "consumers",
    "folder": "Orders",
    "site": "shop",
    "team": "sales",
    "since": "2026-12-01",
    "enabled": False,  # so its servers are never contacted
    "plus_addressing": True,
    "trusted_server": "mx.invalid",
    "conversation_per": "thread",
    "aliases": ["orders@shop.example"],
    "signature": "{agent}\n4 Mill Lane",
    "sent_folder": True,
    "ask_for_rating": True,
    "away_reply": True,
}
# These have their own tests below.
BACKGROUND = {
    "files/-": {"other_types": False},  # not for customers in the chat
    "mail/-": ["server", "security", *MAIL],
    "webhook/crm": ["url", "events", "paused", "teams"],
    "retention/-": RETENTION,
    "site/shop": ["question_articles", "offer_articles"],  # see tests/features/self_service
    "mailbox/sales": MAILBOX,
    "messenger/app": MESSENGER,
    **TEAM_SETTINGS,
}


@contextlib.asynccontextmanager
async def two_nodes(folder, **file):
    async with (
        admin_node(folder, **file) as first,
        admin_node(folder, nodes=[Node("n2", "127.0.0.1:0")], **file) as second,
    ):
        yield first, second


async def synchronized(first, second):
    await until(
        "equal settings",
        lambda: first.settings.merged.cards == second.settings.merged.cards,
        lambda: second.settings.config,
    )


def deny_leases(admin, monkeypatch):
    """Leave all background work to the other node."""
    write = admin.store.write

    async def write_without_leases(function, *args, **options):
        return function is not leases.acquire and await write(function, *args, **options)

    monkeypatch.setattr(admin.store, "write", write_without_leases)


def test_every_setting_has_an_example():
    examples = {}
    for card, values in (*VISIBLE.items(), *BACKGROUND.items()):
        examples.setdefault(card.split("/")[0], set()).update(values)
    examples[GROUP_CHAT_SECTION] = examples.pop("group_chat")
    assert set(examples) == set(all_sections())
    for section, keys in examples.items():
        assert keys == set(editable_keys(section)), f"list {section}'s in VISIBLE or BACKGROUND"


@pytest.mark.long
async def test_each_setting_reaches_the_other_node_over_the_mesh(tmp_path):
    asyncio.get_running_loop().set_debug(False)  # too slow for this many requests
    async with two_nodes(tmp_path) as (first, second):
        client = await connected(second.url, await visitor(second.url))

        async def page_after(card, changes):
            await first.change(card, changes)
            await synchronized(first, second)
            response = await ask(f"{second.url}/chat?site=shop")
            assert response.code == 200
            return response.body

        page = await page_after("site/shop", {})
        assert await page_after("site/shop", {}) == page
        for card, values in VISIBLE.items():
            for path, value in values.items():
                before, page = page, await page_after(card, {path: value})
                assert page != before, (card, path)

        await client.send({"key": Key.PING})
        await client.wait_for(Key.PING)
        await client.close()


async def test_site_secret_and_identity_policy_apply_on_the_other_node(tmp_path):
    async with two_nodes(tmp_path) as (first, second):
        url = f"{second.url}/api/identity"

        async def signs_in(secret):
            await synchronized(first, second)
            claims = {"iss": "shop", "sub": "42", "exp": int(time.time()) + 100}
            return (
                await ask(url, body={"token": jwt.encode(claims, jwt.Key.load(secret, "HS256"))})
            ).code == 200

        old = await first.secret("site/shop")
        assert await signs_in(old)
        assert await signs_in(await first.secret("site/shop"))
        assert not await signs_in(old)

        # Without a frame on the mesh, as from a command.
        changes = {CardId("auth"): {"identity": "required"}}
        await first.store.write(editing.change_all, editing.Editor(first.settings.sources), changes)
        await second.node.jobs.run("reload the settings")
        assert (await ask(url, body={"displayName": "Ann"})).code == 401


@pytest.mark.long
async def test_other_node_sends_mail_and_webhooks_as_set(tmp_path, monkeypatch):
    async with receivers(tmp_path, monkeypatch) as outside, two_nodes(tmp_path) as (first, second):
        deny_leases(first, monkeypatch)
        await outside.enter_settings(first)
        await first.change("webhook/crm", {"paused": True})
        await synchronized(first, second)
        await write_conversation(second.store)

        await until("a mail", lambda: outside.smtp.mails, lambda: outside.smtp.greetings)
        (mail,) = outside.smtp.mails
        assert mail["From"].endswith("Tents <chat@shop.example>")
        assert MAIL["colour"] in text_of(mail, "html")
        assert f"{MAIL['url']}/mail#" in text_of(mail)
        assert outside.hook.posts == []

        await first.change("webhook/crm", {"paused": False})
        await outside.wait_for_both()
        assert [event["kind"] for event in outside.hook.taken] == ["opened"]

        await first.change("mail/-", {"security": "tls"})  # the server expects STARTTLS
        await synchronized(first, second)
        result = await ask(f"{second.url}/api/mail/test", second.person, {"to": "a@shop.example"})
        assert "SSL" in data_of(result)["response"]


async def test_other_node_deletes_by_the_retention_periods(tmp_path):
    db = TempSqlite(tmp_path)
    await fill(db, time.time_ns() // 1_000_000)

    def audited():
        return db.run("SELECT detail FROM audit WHERE action = 'retention'")

    async with two_nodes(tmp_path, database=db.url) as (first, second):
        await first.change("retention/-", RETENTION)
        await synchronized(first, second)
        await second.node.jobs.run("retention")
    assert audited() == [("deleted files 2, messages 2, audit entries 2",)]


async def test_a_mailbox_reaches_the_other_node(tmp_path):
    async with two_nodes(tmp_path) as (first, second):
        await first.change("site/shop", {})
        await first.change("team/sales", {"name": "Sales"})
        await first.change("mailbox/sales", MAILBOX)
        await synchronized(first, second)
        mailbox = second.settings.merged.mail_accounts["sales"].config
        assert get_card_values("mailbox", mailbox) == MAILBOX


async def test_messenger_settings_reach_the_other_node(tmp_path):
    async with two_nodes(tmp_path) as (first, second):
        await first.change("site/shop", {})
        await first.change("team/sales", TEAM_SETTINGS["team/sales"])
        body = {"id": "app", **MESSENGER}
        body["values"] = body.pop("options")
        body["awayReply"] = body.pop("away_reply")
        data_of(await ask(f"{first.url}/api/messengers", first.person, body))
        await synchronized(first, second)
        account = second.settings.merged.cards_in("messenger")["app"].config
        assert get_card_values("messenger", account) == MESSENGER


async def test_team_settings_reach_the_other_node(tmp_path):
    async with two_nodes(tmp_path) as (first, second):
        for card, changes in TEAM_SETTINGS.items():
            await first.change(card, changes)
        await first.secret("group_chat/chat", value="https://chat.invalid/hook")
        await first.change("webhook/crm", {"url": "https://crm.invalid", "teams": ["sales"]})
        await synchronized(first, second)
        settings = second.settings
        sales = with_values(TeamConfig("sales", ""), TEAM_SETTINGS["team/sales"])
        assert settings.teams.by_id == {"sales": sales}
        assert settings.teams.restricted
        assert settings.config.auth.require_second_factor == ["auditor"]
        assert settings.config.routing == Routing(**TEAM_SETTINGS["routing/-"])
        assert settings.config.read_log == ReadLog(**TEAM_SETTINGS["read_log/-"])
        assert get_card_values("alerts", settings.config.alerts) == TEAM_SETTINGS["alerts/-"]
        assert get_card_values("desk", settings.config.desk) == TEAM_SETTINGS["desk/-"]
        assert get_card_values("sso", settings.config.sso) == TEAM_SETTINGS["sso/-"]
        (group_chat,) = settings.config.group_chats
        assert get_card_values(GROUP_CHAT_SECTION, group_chat) == TEAM_SETTINGS["group_chat/chat"]
        assert settings.webhooks["crm"].teams == ["sales"]
