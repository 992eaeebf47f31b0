"""Stored settings on every database."""

import asyncio

from tests.store.stores import draft, opened, store_draft
from zmqchat.config import Config
from zmqchat.config.cards import CardId
from zmqchat.settings import editing
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.merging import SettingsSources
from zmqchat.store import audit_log, shop_settings

SHOP = CardId("site", "shop")
EDITOR = editing.Editor(SettingsSources(Config(nodes=[]), {}, SecretCipher(b"s" * 32)))


async def test_concurrent_changes_of_one_card_are_all_stored(db):
    values = {"look.name": "帐篷 ⛺🏕", "look.theme": "dark", "language": "de", "contact.ask": "off"}
    async with opened(db) as store:
        await asyncio.gather(
            *(
                store.write(editing.change, EDITOR, SHOP, dict([item]), {})
                for item in values.items()
            )
        )
        card = await store.write(editing.set_secret, EDITOR, SHOP, "secret")
        assert (card.stored, card.row.version, card.secret) == (values, 5, b"secret")
        assert {"look.name": values["look.name"]} in [
            entry.after for entry in await store.read(audit_log.read)
        ]
        await store.write(editing.delete, EDITOR, SHOP)
        assert await store.read(shop_settings.read) == ({}, {})


async def test_site_names_are_not_patterns(db):
    async with opened(db) as store:
        await store_draft(store, draft("my_shop:42", "hello"))
        assert await store.read(shop_settings.has_customers, "my_shop")
        assert not await store.read(shop_settings.has_customers, "my_sh_p")
