"""The settings of group chats, whose URL is a secret."""

import json

import pytest
import yaml

from tests.config.loading import load_errors, load_text
from tests.settings.admin import admin_node
from tests.support.accounts import error_of
from zmqchat.config import GroupChatConfig, as_json, as_yaml, check_secrets, shared_hashes
from zmqchat.config.cards import GROUP_CHAT_SECTION, CardId
from zmqchat.config.scalars import read_document
from zmqchat.config.sections.group_chats import GroupChatSecret
from zmqchat.errors import ConfigError, Refused
from zmqchat.settings import transfer
from zmqchat.store.settings import stored_settings

URL = "https://chat.invalid/robot/send?access_token=hidden-token"
KEYS = ["group_chats", "channels"]
SHOP = "{id: shop, secret_file: url, name: 007, enabled: no}"


async def test_address_is_validated_and_never_revealed(tmp_path):
    values = {"name": "Shop", "teams": ["sales"]}
    async with admin_node(tmp_path) as admin:
        await admin.change("group_chat/shop", values)
        assert admin.settings.config.group_chats == []
        assert await admin.secret("group_chat/shop", value=f" {URL}\r\nhidden-key\n") is None
        for value, reason in {
            "": "invalid",
            "#shop": "invalid",
            "https://chat..invalid/hook": "invalid",
            "http://chat.invalid/hook": "https_required",
            admin.url.replace("http:", "https:"): "internal_address",
            "https://chat.invalid/hook key": "unsigned",
            URL: "duplicate",
        }.items():
            assert await admin.problems("group_chat/other/secret", value=value) == {
                "secret": reason
            }
        assert await admin.problems("group_chat/shop", changes={"internal": True})

        merged = admin.settings.merged
        assert merged.group_chat_secrets == {"shop": GroupChatSecret(URL, "hidden-key")}
        (group_chat,) = merged.config.group_chats
        assert [group_chat.receives(team) for team in ("sales", "care", None)] == [
            True,
            False,
            False,
        ]
        exported = yaml.safe_load(transfer.to_yaml(merged))
        stored = await admin.store.read(stored_settings.read)
        assert "hidden-" not in str([exported, stored.cards, stored.secrets, await admin.cards()])
        assert (
            transfer.from_document(exported, merged)[CardId(GROUP_CHAT_SECTION, "shop")] == values
        )


def nodes_yaml(key, *entries):
    return f"nodes: [{{name: n1, http: '127.0.0.1:8001'}}]\n{key}: [{', '.join(entries)}]\n"


def test_errors_in_a_secret_file_name_the_group_chat_but_not_the_url(tmp_path):
    (tmp_path / "url").write_text(URL.replace("https:", "http:"))
    text = nodes_yaml("group_chats", "{id: shop, secret_file: url, internal: true}")
    check_secrets(load_text(tmp_path, text))
    with pytest.raises(ConfigError, match=r"group chat shop: secret_file: .* https://") as raised:
        check_secrets(load_text(tmp_path, text.replace("true", "false")))
    assert "hidden-" not in str(raised.value)


def test_files_and_printed_configurations_have_one_key(tmp_path):
    config = load_text(tmp_path, nodes_yaml("group_chats", SHOP))
    assert config.group_chats == [GroupChatConfig("shop", str(tmp_path / "url"), "007", False)]
    for keys in (
        shared_hashes(config),
        json.loads(as_json(config)),
        yaml.safe_load(as_yaml(config)),
    ):
        assert keys.keys() & KEYS == {"group_chats"}
    (error,) = load_errors(tmp_path, nodes_yaml("channels", SHOP))
    assert error.startswith("channels: unknown key")


async def test_the_api_and_exports_have_one_name_and_older_exports_are_imported(tmp_path):
    async with admin_node(tmp_path) as admin:
        for key in KEYS:
            (tmp_path / "import.yaml").write_text(f"{key}: [{{id: shop, name: 007}}]")
            document = read_document(tmp_path / "import.yaml", is_import=True).content
            cards = transfer.from_document(document, admin.settings.merged)
            assert cards[CardId("channel", "shop")] == {"name": "007"}
        with pytest.raises(Refused, match="channels"):
            transfer.from_document({"channels": [], "group_chats": []}, admin.settings.merged)

        card = await admin.change("group_chat/shop", {"name": "Shop"})
        assert card["section"] == "group_chat"
        assert error_of(await admin.post("channel/shop", changes={})) == (404, "not_found")
        await admin.secret("group_chat/shop", value=URL)
        stored = await admin.store.read(stored_settings.read)
        assert list(stored.cards) == [CardId("channel", "shop")]
        assert "channel/shop" in stored.secrets
        exported = yaml.safe_load(transfer.to_yaml(admin.settings.merged))
        assert exported == {"group_chats": [{"id": "shop", "name": "Shop"}]}
