"""An id that is used again inherits no credentials from an item that nodes.yaml once had."""

import pytest

from tests.settings.admin import admin_node
from tests.support.template_database import copy_template
from zmqchat.cli.common import open_database
from zmqchat.config import Config, MailboxConfig, MessengerConfig
from zmqchat.config.cards import CardId
from zmqchat.features.email.mailboxes import tokens
from zmqchat.settings import editing
from zmqchat.settings.merging import read_sources
from zmqchat.settings.removal import clean_up_removed
from zmqchat.store.db import nodes
from zmqchat.store.jobs import restore_hold
from zmqchat.store.settings import shared_values, stored_settings
from zmqchat.store.settings.stored_settings import CardRow

CARD = CardId("mailbox", "support")
MAILBOX = MailboxConfig(id="support", address="support@shop.example")


@pytest.mark.parametrize("is_removed", [True, False])
@pytest.mark.long
async def test_restart_without_a_channel_revokes_its_credentials(tmp_path, is_removed):
    same = {"database": f"sqlite:///{tmp_path}/chat.db"}
    both = {"mailboxes": [MAILBOX], "messengers": [MessengerConfig(id="app", kind="api")], **same}
    app = CardId("messenger", "app")
    async with admin_node(tmp_path, **both) as admin:
        token = (await admin.call("/api/mailboxes/support/token", {}))["token"]
        editor = editing.Editor(admin.settings.sources)
        await admin.store.write(editing.set_secret, editor, app, "token: old")
        await admin.store.write(shared_values.write, app, "access", "encrypted")
    async with admin_node(tmp_path, **(same if is_removed else both)) as admin:
        assert admin.settings.merged.problems == []
    async with admin_node(tmp_path, **both) as admin:
        remaining = [
            await admin.store.read(tokens.is_valid, "support", token),
            admin.settings.merged.cards[app].secret == b"token: old",
            await admin.store.read(shared_values.read, app, "access") is not None,
        ]
        assert remaining == [not is_removed] * 3


class TokenDatabase:
    """A database as release 0.4 leaves it: with a token, and without lists of cards."""

    def __init__(self, transactions):
        self.transactions = transactions
        self._token = tokens.renew(transactions, "support", "root")

    @property
    def has_token(self):
        return tokens.is_valid(self.transactions.database, "support", self._token)

    def register(self, name):
        return nodes.register(self.transactions, name, http="127.0.0.1:1", url="", mesh="")[0]

    def start(self, name, *mailboxes):
        sources = read_sources(self.transactions, Config([], mailboxes=list(mailboxes)))
        clean_up_removed(self.transactions, sources, self.register(name).number)


@pytest.fixture
def stored(tmp_path):
    config = Config([], database=f"sqlite:///{tmp_path}/chat.db")
    copy_template(tmp_path / "chat.db")
    with open_database(config, may_create=True) as transactions:
        yield TokenDatabase(transactions)


def test_the_last_upgraded_node_revokes_an_abandoned_token(stored):
    stored.register("n2")
    stored.start("n1")
    assert stored.has_token
    stored.start("n2")
    assert not stored.has_token


def test_a_node_with_an_outdated_file_revokes_nothing(stored):
    stored.start("n1", MAILBOX)
    stored.start("n2")
    assert stored.has_token


def test_a_stopped_node_retains_its_token(stored):
    stored.start("n1", MAILBOX)
    record = stored.register("n1")
    nodes.mark_stopped(stored.transactions, record.number, record.incarnation)
    stored.start("n2")
    assert stored.has_token


def test_the_last_node_that_drops_a_mailbox_revokes_its_token(stored):
    stored.start("n1", MAILBOX)
    stored.start("n2", MAILBOX)
    stored.start("n1")
    assert stored.has_token
    stored.start("n2")
    assert not stored.has_token


def test_an_unconfirmed_restore_revokes_nothing(stored):
    restore_hold.begin(stored.transactions)
    stored.start("n1")
    assert stored.has_token


@pytest.mark.parametrize("value", ["{", '{"address": 7}', '{"address": "a@shop.example"}'])
@pytest.mark.long
def test_a_stored_mailbox_retains_its_token_even_if_damaged(stored, value):
    with stored.transactions.serialized():
        stored_settings.save(stored.transactions.database, CARD, CardRow(value, 1, 1))
    stored.start("n1")
    assert stored.has_token


def test_a_new_mailbox_inherits_no_token(stored):
    editor = editing.Editor(read_sources(stored.transactions, Config([])))
    editing.change(stored.transactions, editor, CARD, {"address": MAILBOX.address}, {})
    assert not stored.has_token
