"""A restore revives no removed receiver, and no replaced secret."""

import pytest

from tests.features.backup.shop import Shop
from zmqchat.cli.common import load_config
from zmqchat.config.cards import CardId, webhook_id
from zmqchat.settings import editing
from zmqchat.settings.merging import read_settings, read_sources

pytestmark = pytest.mark.long

MAIL = CardId("mail")


class Settings:
    """Edits a shop's settings as an admin does."""

    def __init__(self, shop):
        self.shop = shop

    def edit(self, function, *arguments):
        editor = editing.Editor(self.shop.call(read_sources, load_config(None)))
        self.shop.call(function, editor, *arguments)

    def save(self, card, secret=None, **values):
        self.edit(editing.change, card, values, {})
        if secret is not None:
            self.edit(editing.set_secret, card, secret)

    def restore(self):
        """Return the changes and the settings. A repeated restore must have the same result."""
        kept, warnings = self.shop.restore()
        assert self.shop.restore() == (kept, "") == (kept, warnings)
        merged = self.shop.call(read_settings, load_config(None))
        assert merged.problems == []
        return {line.removeprefix("kept ") for line in kept}, merged


@pytest.fixture
def settings(db, run, tmp_path):
    return Settings(Shop(db, run, tmp_path))


def test_removed_receivers_return_switched_off(settings):
    hooks = {one: CardId("webhook", one) for one in ("deleted", "paused", "moved", "same", "new")}
    for name in ("deleted", "paused", "moved", "same"):
        settings.save(hooks[name], "s" * 32, url=f"https://{name}.example/")
    settings.save(group := CardId("channel", "slack"), "https://hooks.slack.com/services/a/b/c")
    settings.shop.run("backup saved")
    settings.edit(editing.delete, hooks["deleted"])
    settings.edit(editing.delete, group)
    settings.save(hooks["paused"], paused=True)
    settings.save(hooks["moved"], url="https://elsewhere.example/")
    settings.save(hooks["same"], events=["done"])
    settings.save(hooks["new"], url="https://new.example/", paused=True)
    settings.save(CardId("channel", "new"), "https://hooks.slack.com/services/d/e/f", enabled=False)
    kept, merged = settings.restore()
    assert kept == {
        *(f"switched off: the webhook {name!r}" for name in ("deleted", "paused", "moved")),
        "switched off: the group chat 'slack'",
    }
    assert {name: hook.paused for name, hook in merged.webhooks.items()} == {
        "deleted": True,
        "paused": True,
        "moved": True,
        "same": False,
    }
    assert len(merged.webhook_secrets) == 4
    assert [one.enabled for one in merged.config.group_chats] == [False]


def test_paused_and_deleted_channels_return_paused(settings):
    names = ("deleted", "paused", "same")
    for name in names:
        settings.save(CardId("mailbox", name), address=f"{name}@shop.example")
        settings.save(CardId("messenger", name), kind="api")
    settings.shop.run("backup saved")
    for section in ("mailbox", "messenger"):
        settings.edit(editing.delete, CardId(section, "deleted"))
        settings.save(CardId(section, "paused"), enabled=False)
        settings.save(CardId(section, "same"), away_reply=True)
    settings.save(CardId("mailbox", "new"), address="new@shop.example", enabled=False)
    settings.save(CardId("messenger", "new"), kind="api", enabled=False)
    kept, merged = settings.restore()
    for section in ("mailbox", "messenger"):
        states = {name: card.config.enabled for name, card in merged.cards_in(section).items()}
        assert states == {"deleted": False, "paused": False, "same": True}
        assert {f"switched off: the {section} {name!r}" for name in names[:2]} < kept
    assert len(kept) == 4


@pytest.mark.parametrize(
    ("section", "change", "is_on"),
    [
        ("assist", None, False),
        ("assist", {"url": "https://other.example/"}, False),
        ("assist", {"model": None}, False),
        ("assist", {"model": "large", "daily_limit": 5}, True),
        ("orders", None, False),
        ("orders", {"url": None}, False),
        ("orders", {}, True),
    ],
)
def test_a_disconnected_service_stays_so(settings, section, change, is_on):
    settings.save(CardId("assist"), "key", url="https://model.example/", model="small")
    settings.save(CardId("orders"), "s" * 32, url="https://shop.example/")
    settings.shop.run("backup saved")
    if change is None:
        settings.edit(editing.delete, CardId(section))
    else:
        settings.save(CardId(section), **change)
    kept, merged = settings.restore()
    assert kept == (set() if is_on else {f"switched off: the setting {section!r}"})
    assert merged.connected.keys() == {"assist", "orders"} - (set() if is_on else {section})


@pytest.mark.parametrize(
    ("saved", "later", "restored"),
    [
        ("always", "off", "off"),
        ("always", "when_away", "off"),
        ("when_away", "always", "when_away"),
    ],
)
def test_first_answers_that_were_restricted_stay_off(settings, saved, later, restored):
    settings.save(CardId("assist"), url="https://model.example/", model="m", first_answers=saved)
    settings.shop.run("backup saved")
    settings.save(CardId("assist"), first_answers=later)
    kept, merged = settings.restore()
    assert kept == ({"switched off: first answers"} if restored == "off" else set())
    assert merged.config.assist.first_answers == restored
    assert "assist" in merged.connected


def test_a_paused_webhook_of_the_file_stays_paused(settings, tmp_path):
    (tmp_path / "hook.secret").write_text("s" * 32)
    with (tmp_path / "nodes.yaml").open("a") as file:
        file.write("webhooks: [{url: 'https://shop.example/', secret_file: hook.secret}]\n")
    settings.shop.add("ann")
    settings.shop.run("backup saved")
    settings.save(CardId("webhook", webhook_id("https://shop.example/")), paused=True)
    assert [hook.paused for hook in settings.restore()[1].config.webhooks] == [True]


@pytest.mark.parametrize(
    ("secret", "values", "expected", "change"),
    [
        ("new", {}, b"new", "changed"),
        ("new", {"name": "Shop"}, b"new", "changed"),
        ("", {}, None, "removed"),
        ("new", {"server": "other.example:587"}, b"old", None),
        ("new", {"user": "other"}, b"old", None),
    ],
)
def test_a_secret_stays_replaced_for_the_same_account(settings, secret, values, expected, change):
    settings.save(MAIL, "old", server="mail.example:587", user="shop", sender="a@shop.example")
    settings.shop.run("backup saved")
    settings.save(MAIL, secret, **values)
    kept, merged = settings.restore()
    assert kept == ({f"{change}: the secret of the setting 'mail'"} if change else set())
    assert merged.cards[MAIL].secret == expected
