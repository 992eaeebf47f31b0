"""Adding, changing and removing accounts."""

import asyncio

import pytest
import yaml

from tests.features.messengers.accounts.pigeon import TOKEN, Pigeon, loft, pigeon_node, problems
from tests.features.messengers.nodes import MessengerAdmin
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of, error_of
from zmqchat.config import MessengerConfig
from zmqchat.config.sections.messengers import MAX_MESSENGERS
from zmqchat.errors import ErrorCode, Refused
from zmqchat.settings import editing, transfer
from zmqchat.store.channels import receipts


async def use(shop):
    await shop.store.write(receipts.store_position, "messenger-shop", "12")


async def test_secrets_are_shown_once_and_changed_one_by_one(tmp_path):
    async with pigeon_node(tmp_path) as shop:
        ring, first = shop.generated["ring"], shop.messenger
        assert (ring[:2], len(ring)) == ("r_", 26)
        await shop.change("team/sales", {"name": "Sales"})
        assert (await shop.save(values={"token": ""}))["generated"] == {}
        assert shop.messenger is first

        await shop.save(renew=["ring"], values={"loft": " https://loft.invalid/hidden "})
        values = shop.messenger.context.values
        assert values["token"] == TOKEN
        assert values["ring"] == shop.generated["ring"] != ring
        for path in ("messengers", "settings", "services"):
            text = str(data_of(await ask(f"{shop.url}/api/{path}", shop.person)))
            assert TOKEN not in text
            assert values["ring"] not in text
        audit = await shop.store.read(lambda db: list(db.execute_sql("SELECT * FROM audit")))
        assert "https://loft.invalid/" in str(audit)
        assert "hidden" not in str(audit)
    assert all(TOKEN.encode() not in file.read_bytes() for file in tmp_path.glob("chat.db*"))


async def test_a_value_is_extracted_from_pasted_text_unless_it_is_ambiguous(tmp_path):
    async with pigeon_node(tmp_path) as shop:
        token = TOKEN + "x" * 15
        await shop.save(values={"token": f"Done at 9:30! Your token:\n{token}\nKeep it safe."})
        assert shop.messenger.context.values["token"] == token
        for text in ("Done at 9:30", f"Use {token} or {token}2"):
            assert await problems(shop, values={"token": text}) == {"token": "invalid"}


async def test_invalid_input_is_explained_and_changes_nothing(tmp_path):
    async with pigeon_node(tmp_path) as shop, loft() as url:
        before = await shop.cards()
        for name, value, reason in (
            ("token", "feathers", "invalid"),
            ("token", "7:a\nring: b", "invalid"),
            ("token", "7:ä", "invalid"),
            ("token", "7:" + "a" * 999, "too_long"),
            ("ring", "short", "invalid"),
            ("grams", "76", "invalid"),
            ("grams", "²", "invalid"),
            ("homing", "perhaps", "invalid"),
            ("loft", "https://[", "invalid"),
            ("loft", "https://[1.2]/", "invalid"),
            ("loft", "http://loft.invalid", "https_required"),
            ("loft", url, "internal_address"),
            ("wings", "2", "unknown"),
        ):
            assert await problems(shop, name="New", values={name: value}) == {name: reason}
        assert await problems(shop, renew=["token"]) == {"token": "unknown"}
        assert await problems(shop, renew=["ring"], team="none") == {"team": "invalid"}
        assert await problems(shop, "", kind="pigeon") == {"token": "required"}
        assert await problems(shop, "", kind="owl", id="A") == {"kind": "invalid", "id": "invalid"}
        assert await problems(shop, "", kind="pigeon", id="shop") == {"id": "duplicate"}
        assert await shop.problems("messenger/new", changes={"name": "A"}) == {"kind": "required"}
        assert (await shop.post("messenger/shop", changes={"options": {}})).code == 400
        assert (await shop.post("messenger/shop/secret", value="a")).code == 400
        for path in ("/none", "/none/test"):
            assert error_of(await shop.request(path, {})) == (404, "not_found")
        assert await shop.cards() == before


async def test_an_id_stays_with_its_outside_account(tmp_path, db):
    async with pigeon_node(tmp_path, database=db.url) as shop:
        await shop.save(values={"token": "8:corrected"})
        await use(shop)
        await shop.save(values={"token": "8:renewed"})
        assert await problems(shop, values={"token": TOKEN}) == {"kind": "other_account"}

        data_of(await shop.post("messenger/shop/delete"))
        other = {"kind": "pigeon", "values": {"token": TOKEN}}
        assert await problems(shop, "", id="shop", **other) == {"kind": "other_account"}
        responses = await asyncio.gather(*(shop.request("", other) for _ in range(3)))
        assert sorted(response.code for response in responses) == [200, 400, 400]
        assert await problems(shop, "", **other) == {"kind": "duplicate"}
        await shop.add("pigeon", {"token": "8:again"})
        await shop.add("pigeon", {"token": "9:third"})
        assert list(shop.messengers.accounts) == ["pigeon", "shop", "pigeon-2"]


async def test_a_file_cannot_turn_an_account_into_another(tmp_path):
    async with pigeon_node(tmp_path) as shop:
        await use(shop)
    (file := tmp_path / "secrets").write_text(f"token: 8:other\nring: {'r' * 24}")
    accounts = [MessengerConfig(one, "pigeon", secrets_file=str(file)) for one in ("shop", "copy")]
    database = f"sqlite:///{tmp_path}/chat.db"
    async with admin_node(tmp_path, database=database, messengers=accounts) as admin:
        shop = MessengerAdmin(admin.node, admin.person)
        shop.messengers.add_kind(Pigeon)
        await shop.messengers.verify()
        assert not shop.messengers.accounts
        listed = data_of(await shop.request())["accounts"]
        assert [one["problem"] for one in listed] == ["other_account", "duplicate"]
        locked = await problems(shop, values={"grams": "5"}, renew=["ring"])
        assert locked == {"grams": "locked", "ring": "locked"}
        await shop.save(enabled=False)


async def test_accounts_from_the_file_count_and_can_get_secrets_in_the_browser(tmp_path):
    accounts = [MessengerConfig(f"a{number}", "pigeon") for number in range(MAX_MESSENGERS)]
    async with admin_node(tmp_path, messengers=accounts) as admin:
        shop = MessengerAdmin(admin.node, admin.person, "a0")
        shop.messengers.add_kind(Pigeon)
        values = {"token": TOKEN}
        assert await problems(shop, "", kind="pigeon", values=values) == {"kind": "too_many"}
        await shop.save(values=values)
        assert list(shop.messengers.accounts) == ["a0"]


async def test_an_imported_account_waits_for_its_secrets(tmp_path):
    async with pigeon_node(tmp_path) as shop:
        await shop.change("team/sales", {"name": "Sales"})
        before = (await shop.save(team="sales", automatic=True, values={"grams": "7"}))["account"]
        assert await shop.problems("team/sales/delete") == {"name": "has_messenger"}
        exported = transfer.to_yaml(shop.settings.merged)
        assert TOKEN not in exported
        await shop.post("messenger/shop/delete")

        cards = transfer.from_document(yaml.safe_load(exported), shop.settings.merged)
        await shop.store.write(editing.change_all, editing.Editor(shop.settings.sources), cards)
        assert (await shop.status())["problem"] == (await shop.test())["problem"] == "settings"
        with pytest.raises(Refused) as refused:
            shop.messengers.require("shop")
        assert refused.value.code is ErrorCode.UNAVAILABLE
        assert (await shop.save(values={"token": TOKEN}))["account"] == before


async def test_an_account_can_be_paused(tmp_path):
    async with pigeon_node(tmp_path) as shop:
        assert (await shop.save(enabled=False))["account"]["state"] == "paused"
        assert not shop.messengers.accounts


async def test_secrets_follow_a_rotation_and_can_be_replaced_after_a_loss(tmp_path, monkeypatch):
    monkeypatch.setenv("ZMQCHAT_SECRET", "a" * 32)
    async with pigeon_node(tmp_path):
        pass
    for secret, previous, problem in (("b", "a", ""), ("b", "", ""), ("c", "", "unreadable")):
        monkeypatch.setenv("ZMQCHAT_SECRET", secret * 32)
        monkeypatch.setenv("ZMQCHAT_PREVIOUS_SECRET", previous * 32)
        async with admin_node(tmp_path, database=f"sqlite:///{tmp_path}/chat.db") as admin:
            shop = MessengerAdmin(admin.node, admin.person)
            shop.messengers.add_kind(Pigeon)
            assert (await shop.status())["problem"] == problem
            assert bool(shop.messengers.accounts) != bool(problem)
            saved = await shop.save(values={"token": TOKEN})
            assert (bool(saved["generated"]), saved["account"]["problem"]) == (bool(problem), "")
