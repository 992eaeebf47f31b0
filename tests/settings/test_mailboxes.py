"""Mailboxes in nodes.yaml and as cards. No node runs, so no server is contacted."""

import importlib

import pytest
import yaml

from tests.support.template_database import copy_template
from zmqchat import config
from zmqchat.cli.common import open_database
from zmqchat.config.cards import CardId
from zmqchat.config.sections.mailboxes import MAX_ALIASES, MAX_MAILBOXES
from zmqchat.errors import ConfigError, Refused
from zmqchat.features.email.intake import sender_rules
from zmqchat.settings import editing, merging, transfer
from zmqchat.settings.parsing import InvalidSetting
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow

CARD = CardId("mailbox", "support")
ADDRESS = {"address": "support@shop.example"}
ENTRY = {"id": "support", **ADDRESS}
VALUES = {"imap_server": "imap.invalid:993", "smtp_server": "smtp.invalid:587", **ADDRESS}
NEW_KEYS = {"conversation_per": "sender", "aliases": ["info@shop.example"], "away_reply": True}
NEW_KEYS |= {"signature": "{agent}\n4 Mill Lane", "sent_folder": True, "ask_for_rating": True}


class Installation:
    """A nodes.yaml with its database."""

    def __init__(self, folder):
        self.file = folder / "nodes.yaml"
        self.write_file()

    def write_file(self, **keys):
        self.file.write_text(
            yaml.safe_dump({"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], **keys})
        )
        self.config = config.load(self.file)

    @property
    def merged(self):
        return merging.read_settings(self.transactions, self.config)

    def edit(self, function, *args):
        editor = editing.Editor(merging.read_sources(self.transactions, self.config))
        return function(self.transactions, editor, *args)

    def change(self, card=CARD, **values):
        return self.edit(editing.change, card, values, {})

    def add_mailbox(self, **values):
        self.change(**VALUES | values)
        self.edit(editing.set_secret, CARD, "pässword")


@pytest.fixture
def shop(tmp_path):
    shop = Installation(tmp_path)
    copy_template(tmp_path / "zmqchat.db")
    with open_database(shop.config, may_create=True) as shop.transactions:
        yield shop


def problems(function, *args, **values):
    with pytest.raises(InvalidSetting) as error:
        function(*args, **values)
    return {one.path: one.reason for one in error.value.problems}


def test_a_mailbox_is_used_once_it_is_complete(shop):
    with pytest.raises(Refused, match="unknown mailbox"):
        shop.edit(editing.set_secret, CARD, "early")
    card = shop.change(
        address=" Support@Shop.example", imap_server="IMAP.invalid", smtp_server="smtp.invalid"
    )
    assert card.stored == VALUES
    assert (shop.merged.config.mailboxes, shop.merged.config.mail.server) == ([], None)
    shop.edit(editing.set_secret, CARD, "pässword")
    assert [one.channel for one in shop.merged.config.mailboxes] == ["mailbox-support"]
    assert shop.merged.config.mail.server == VALUES["smtp_server"]


def test_invalid_values_are_explained(shop):
    shop.add_mailbox()
    for path, value, reason in (
        ("address", "", "required"),
        ("address", "support", "invalid"),
        ("imap_server", "imap..invalid", "invalid"),
        ("imap_security", "none", "encryption_required"),
        ("smtp_security", "none", "encryption_required"),
        ("folder", "two\r\nlines", "invalid"),
        ("user", "a" * 256, "invalid"),
        ("tenant", "a/b", "invalid"),
        ("since", "2026-02-30", "invalid"),
        ("since", "0026-02-03", "invalid"),
        ("team", "sales", "invalid"),
        ("site", "shop", "invalid"),
        ("conversation_per", "subject", "invalid"),
        ("aliases", ["info"], "invalid"),
        ("aliases", "info@shop.example", "invalid"),
        ("aliases", [f"{n}@shop.example" for n in range(MAX_ALIASES + 1)], "invalid"),
        ("aliases", ["Support@shop.example"], "duplicate"),
        ("password_file", "file", "unknown"),
    ):
        assert problems(shop.change, **{path: value}) == {path: reason}
    other = CardId("mailbox", "other")
    assert problems(shop.change, other) == {"address": "required"}
    assert problems(shop.change, other, **ADDRESS) == {"address": "duplicate"}
    many = {CardId("mailbox", f"m{n}"): {"address": f"{n}@a.example"} for n in range(MAX_MAILBOXES)}
    assert problems(shop.edit, editing.change_all, many) == {"address": "too_many"}


def test_an_address_belongs_to_one_mailbox(shop):
    shop.add_mailbox(aliases=[" Info@Shop.example", "info@shop.example"])
    other, duplicate = CardId("mailbox", "other"), {"aliases": "duplicate"}
    assert problems(shop.change, other, address="info@shop.example") == duplicate
    shop.change(other, address="other@shop.example")
    for alias in ("info@shop.example", "support@shop.example"):
        assert problems(shop.change, other, aliases=[alias]) == duplicate


def test_a_program_that_omits_the_newer_keys_changes_none(shop):
    assert shop.change(**VALUES).config.conversation_per == "thread"
    shop.change(**NEW_KEYS)
    assert NEW_KEYS.items() <= shop.change(**VALUES, folder="Shop").values.items()


def read_stored(shop):
    return {
        card: row.value
        for card, row in stored_settings.read(shop.transactions.database).cards.items()
    }


def test_the_file_can_keep_one_conversation_per_sender(shop):
    shop.add_mailbox()
    shop.write_file(mailboxes=[ENTRY | {"conversation_per": "sender"}])
    assert shop.merged.cards[CARD].config.conversation_per == "sender"


def test_the_migration_adds_only_a_missing_kind_of_conversations(shop):
    before = {
        CARD: '{"name":"Läden"}',
        CardId("mailbox", "chosen"): '{"conversation_per":"sender"}',
        CardId("mailbox", "damaged"): "{",
        CardId("team", "sales"): "{}",
    }
    migration = importlib.import_module("zmqchat.store.migrations.0065_mailbox_threads")
    with shop.transactions.write():
        for card, value in before.items():
            stored_settings.save(shop.transactions.database, card, CardRow(value, 1, 1))
        for _ in range(2):
            migration.up(None, shop.transactions.database)
    assert read_stored(shop) == before | {CARD: '{"name":"Läden","conversation_per":"thread"}'}


def test_sender_rules_are_removed_with_their_mailbox(shop):
    shop.add_mailbox()
    database, action = shop.transactions.database, sender_rules.SenderAction.LET_IN
    with shop.transactions.write() as now_ms:
        sender_rules.add(database, now_ms, CARD.item_id, "@a.example", action)
    shop.change(enabled=False)
    assert sender_rules.list_mailboxes(database) == {CARD.item_id}
    shop.edit(editing.delete, CARD)
    assert not sender_rules.list_mailboxes(database)


def test_a_secret_is_bound_to_its_hosts(shop):
    shop.add_mailbox()
    assert shop.change(smtp_server="smtp.invalid:465", smtp_security="tls").secret
    for path in ("imap_server", "smtp_server", "client_id"):
        shop.add_mailbox()
        assert shop.change(**{path: "other.invalid"}).secret_state == "none"


def test_the_file_locks_where_its_password_is_sent(shop, tmp_path):
    (tmp_path / "password").write_text("from the file\n")
    shop.write_file(mailboxes=[ENTRY | {"password_file": "password"}])
    assert shop.merged.mail_accounts["support"].secret == "from the file"
    assert problems(shop.change, **VALUES) == {"imap_server": "locked", "smtp_server": "locked"}
    assert problems(shop.change, client_id="app") == {"client_id": "invalid"}

    shop.change(plus_addressing=True)
    shop.write_file()
    assert (shop.merged.mail_accounts, shop.merged.problems) == ({}, [])
    assert "mailboxes" not in transfer.to_yaml(shop.merged)


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ({"mailboxes": [ENTRY, ENTRY]}, r"\[1\].id: .*\n.*\[1\].address: .* already used"),
        ({"mailboxes": [ENTRY | {"aliases": [ENTRY["address"]]}]}, r"aliases\[0\]: .* already"),
        ({"mailboxes": [ENTRY | {"aliases": [f"{n}@a.example" for n in range(21)]}]}, "aliases"),
        ({"mailboxes": [ENTRY | {"id": "a" * 25}]}, "id: expected 1 to 24"),
        ({"mailboxes": [ENTRY | VALUES | {"imap_security": "none"}]}, "must be starttls or tls"),
        ({"mailboxes": [ENTRY], "auth": {"mode": "open"}}, "requires auth.mode 'accounts'"),
        ({"mail": {"oauth_url": "http://login.invalid"}}, "must use https"),
    ],
)
def test_errors_in_the_file(tmp_path, keys, error):
    with pytest.raises(ConfigError, match=error):
        Installation(tmp_path).write_file(**keys)


@pytest.mark.parametrize(("key", "values"), [("team", {"name": "Sales"}), ("site", {})])
def test_a_mailbox_is_not_used_without_its_team_or_site(shop, key, values):
    shop.change(CardId(key, "sales"), **values)
    shop.add_mailbox(**{key: "sales"})
    assert problems(shop.edit, editing.delete, CardId(key, "sales")) == {"name": "has_mailbox"}

    for stored in ('"deleted"', "7"):
        row = CardRow(f'{{"address": "a@shop.example", "{key}": {stored}}}', 9, 0)
        with shop.transactions.write():
            stored_settings.save(shop.transactions.database, CARD, row)
        assert shop.merged.config.mailboxes == []
    shop.change(**{key: None})
    assert shop.merged.config.mailboxes


def test_export_and_import(shop):
    team = CardId("team", "sales")
    shop.change(team, name="Sales")
    shop.add_mailbox(team="sales", since="2026-12-01", folder="Anfragen/Büro", **NEW_KEYS)
    text, before = transfer.to_yaml(shop.merged), shop.merged.cards[CARD].config
    assert "pässword" not in text

    shop.edit(editing.change_all, transfer.from_document(yaml.safe_load(text), shop.merged))
    assert shop.merged.config.mailboxes == [before]
    for card in (CARD, team):
        shop.edit(editing.delete, card)
    shop.edit(editing.change_all, transfer.from_document(yaml.safe_load(text), shop.merged))
    assert (shop.merged.cards[CARD].config, shop.merged.config.mailboxes) == (before, [])
