"""A restore keeps access ended, also for a customer who first wrote after the backup."""

import asyncio

import pytest

from tests.features.backup.shop import Shop
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.accounts import accounts, link_access, returns
from zmqchat.store.channels import mail_links
from zmqchat.store.db.records import Returning
from zmqchat.store.messages import customer_profile, forgetting

pytestmark = pytest.mark.long

VISITOR, OTHER = "v-0123456789abcdef", "v-fedcba9876543210"
SITE_USER = "shop:42"


@pytest.fixture
def shop(db, run, tmp_path):
    shop = Shop(db, run, tmp_path)
    shop.add("ann")
    shop.run("backup saved")
    for name in (VISITOR, OTHER, SITE_USER):
        say_hello(shop, name)
    return shop


def say_hello(shop, name):
    async def chat():
        async with opened(shop.db) as store:
            await store_draft(store, draft(name, "hello"))

    asyncio.run(chat())


def block(transactions, name):
    with transactions.exclusive() as now_ms:
        accounts.set_blocked(transactions, now_ms, name, "ann", blocked=True)


@pytest.mark.parametrize("name", [VISITOR, SITE_USER])
def test_a_stranger_stays_out_when_the_customer_writes_again(shop, name):
    for one in (name, OTHER):
        shop.call(customer_profile.update, one, {"email": "typo@home.example"})
    stranger = shop.read(link_access.make, name)
    shop.call(customer_profile.update, name, {"email": "zoe@home.example"})
    assert shop.read(link_access.read, name).covers(stranger)
    for _ in range(2):  # the first restore passes it on
        output = shop.run("restore saved --yes").out
        assert shop.read(link_access.read, name).covers(stranger)
        assert [line for line in output.splitlines() if line.startswith("kept ")] == [
            f"kept revoked: the e-mailed links of {name!r}",
            f"kept changed: the e-mail address of {name!r}",
        ]
    say_hello(shop, name)
    assert shop.read(link_access.read, name).covers(stranger)
    assert shop.read(mail_links.is_revoked, name, 5, "")
    assert [one for (one,) in shop.db.run("SELECT customer FROM customer_details")] == [name]


def test_a_forgotten_chat_stays_closed(shop):
    shop.call(forgetting.forget, VISITOR, is_visitor=True)
    for _ in range(2):  # the first restore passes it on
        shop.run("restore saved --yes")
        assert shop.read(link_access.read, VISITOR).covers(None)
        assert shop.read(mail_links.is_revoked, VISITOR, 5, "")


@pytest.mark.parametrize(("name", "erased"), [(VISITOR, SITE_USER), (SITE_USER, VISITOR)])
def test_a_customer_stays_blocked_unless_erased(shop, name, erased):
    for one in (name, erased):
        shop.call(block, one)
    shop.call(privacy.erase, DATA, erased, desk="super_admin")
    for _ in range(2):
        assert shop.restore() == ({f"kept disabled: {name!r}"}, "")
        assert shop.list_disabled() == {name}
    assert shop.read(accounts.find, erased) is None


@pytest.mark.parametrize("is_erased_in_backup", [False, True])
def test_a_site_user_who_returned_after_an_erasure_stays_blocked(shop, is_erased_in_backup):
    def readmit(transactions):
        name_hash = transactions.erased_names.hash_name(SITE_USER)
        with transactions.write() as now_ms:
            returning = Returning(issued_at_ms=now_ms + 1000, display_name="Zoe")
            assert returns.readmit(transactions.database, now_ms, SITE_USER, name_hash, returning)

    shop.run("backup before")
    shop.call(privacy.erase, DATA, SITE_USER, desk="super_admin")
    shop.run("backup after")
    shop.call(readmit)
    shop.call(block, SITE_USER)
    for _ in range(2):
        shop.restore("after" if is_erased_in_backup else "before")
        assert shop.list_disabled() == {SITE_USER}
        assert not shop.db.run(f"SELECT 1 FROM conversation WHERE customer = '{SITE_USER}'")
