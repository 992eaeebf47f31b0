"""A restore revives no confirmation of a colleague's address, and loses none."""

import pytest

from tests.features.backup.shop import Shop
from tests.support.accounts import set_confirmed_email
from zmqchat.store.accounts import accounts, profiles

pytestmark = pytest.mark.long


def test_a_colleagues_address_is_as_confirmed_as_it_last_was(db, run, tmp_path):
    shop = Shop(db, run, tmp_path)
    names = ("later", "corrected", "mistyped", "entered_again")
    for name in names:
        shop.add(name, email=f"{name}@shop.example")
    for name in names[1:]:
        shop.call(set_confirmed_email, name, f"{name}@shop.example")
    shop.run("backup saved")
    shop.call(set_confirmed_email, "later", "later@shop.example")
    shop.call(set_confirmed_email, "corrected", "new@shop.example")
    shop.call(profiles.update, "mistyped", by="mistyped", email="typo@shop.example")
    for email in ("", "entered_again@shop.example"):
        shop.call(profiles.update, "entered_again", by="entered_again", email=email)
    shop.restore()
    confirmed = [shop.read(accounts.get, name).confirmed_email for name in names]
    assert confirmed == ["later@shop.example", "new@shop.example", "", ""]
