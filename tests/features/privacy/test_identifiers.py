"""Recognising a person in searches, notes and other texts."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.store.stores import TempSqlite
from tests.support.template_database import copy_template
from zmqchat.config.sections.data import Masking
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.messages import customer_profile
from zmqchat.store.person import Identifiers


@pytest.fixture
def transactions(tmp_path: Path) -> Iterator[Transactions]:
    db = TempSqlite(tmp_path)
    copy_template(db.path)
    with open_database(db.url, masking=Masking()) as opened:
        yield opened


@pytest.mark.parametrize(
    ("name", "found", "not_found"),
    [
        (
            "Иван Петров",
            ["иван петров", "ПЕТР", "петров иван", "заказ иван петров"],
            ["ив", "заказ"],
        ),
        ("İpek Straße", ["ipek", "STRASSE", "ＩＰＥＫ ｓｔ"], ["ipeks", "street"]),
        ("王小明", ["王小", "王小明的订单"], ["王", "订单"]),
        ("鈴木 一郎", ["鈴木一郎", "鈴木一", "鈴木一郎 交換"], ["鈴木二郎", "交換"]),
        ("Özlem Çelik", ["Frau Çelik", "çelik, özlem refund"], ["Frau Celika", "refund"]),
        ("e", ["e"], ["e mail", "refund"]),
    ],
)
def test_searches(
    transactions: Transactions, name: str, found: list[str], not_found: list[str]
) -> None:
    accounts.save_customer(transactions, "u1", name)
    identifiers = Identifiers(transactions.database, "u1")
    assert list(filter(identifiers.is_searched_by, found + not_found)) == found


def test_numbers_count_in_part_and_account_names_only_whole(transactions: Transactions) -> None:
    said = CustomerAttributes(fields={"phone": "+41 44 123 45 67"})
    customer_profile.update(transactions, "shop:42", {"said": said})
    identifiers = Identifiers(transactions.database, "shop:42")
    found = ["shop:42", "044 123 45 67", "123 45 67"]
    assert (
        list(filter(identifiers.is_searched_by, [*found, "shop", "42", "shop:4", "4567"])) == found
    )


@pytest.mark.parametrize(
    ("address", "handle", "found", "not_found"),
    [
        (
            "4915123456789",
            "+4915123456789",
            ["+4915123456789", "0151 2345 6789", "+49 (0)151 23456789 order 17", "+491"],
            ["4917", "order 20240517"],
        ),
        ("700123456", "@zoe_k", ["@zoe_k", "ZOE_K", "refund @zoe_k", "700123456"], ["@zoe_m"]),
        ("shop-42", "", ["shop-42"], ["shop", "42"]),
        ("old@home.example", "", ["old@home.example", "old@ho"], ["home"]),
    ],
)
def test_addresses_and_handles_of_channels(transactions, address, handle, found, not_found):
    contact = addresses.Contact("telegram", "bot", address, "Mia", handle=handle)
    with transactions.write() as now_ms:
        name = addresses.get_or_create(transactions, now_ms, contact)
    identifiers = Identifiers(transactions.database, name)
    assert list(filter(identifiers.is_searched_by, found + not_found)) == found


def test_a_mention_without_spaces_is_replaced(transactions: Transactions) -> None:
    accounts.add_user(transactions, "u1", role=Role.AGENT, display_name="山田　太郎", password=None)
    identifiers = Identifiers(transactions.database, "u1")
    assert identifiers.replace_mentions("OK。＠山田太郎さん、﹫山田", "X") == "OK。＠Xさん、﹫X"


def test_a_mention_with_a_chinese_dot_is_replaced(transactions: Transactions) -> None:
    accounts.add_user(transactions, "a.roy", role=Role.AGENT, display_name="Anna", password=None)
    assert Identifiers(transactions.database, "a.roy").replace_mentions("@a。roy。", "X") == "@X。"


def test_only_mentions_of_the_team_member_are_replaced(transactions: Transactions) -> None:
    for name, display_name in (("admin", "Anna Weiß"), ("berg", "Anna Berg")):
        accounts.add_user(
            transactions, name, role=Role.AGENT, display_name=display_name, password=None
        )
    identifiers = Identifiers(transactions.database, "admin")
    note = "@anna weiss, @Anna Berg, ＠Anna Weiß and @admin; x@admin.example, @admins, @Anna"
    expected = "@X, @Anna Berg, ＠X and @X; x@admin.example, @admins, @Anna"
    assert identifiers.replace_mentions(note, "X") == expected
    assert identifiers.replace_in_log("role admin for 'admin'", "X") == "role admin for 'X'"
    assert not identifiers.is_named_in("Ask an admin, or Anna.")
