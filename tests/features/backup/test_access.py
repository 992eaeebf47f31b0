"""A restore keeps tokens revoked and accounts disabled, but only on evidence."""

import asyncio
import shutil

import pytest

from tests.compat import write_stores
from tests.features.backup.shop import PASSWORD, Shop
from tests.store.stores import TempMysql, TempSqlite, draft, opened, store_draft
from tests.support.releases import RELEASES, V0_8
from tests.support.template_database import copy_template
from zmqchat.features.backup import backup, server_restore
from zmqchat.features.email.mailboxes import tokens as mailbox_tokens
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts, api_tokens, bots, report_tokens
from zmqchat.store.channels import mail_links

pytestmark = pytest.mark.long

UNKNOWN = "warning: could not know what was erased or revoked"


KEPT = {
    "kept disabled: 'ann'",
    "kept revoked: the sign-ins of 'ann'",
    "kept revoked: the token 'stats' for reports",
}


@pytest.fixture
def shop(db, run, tmp_path):
    return Shop(db, run, tmp_path)


@pytest.fixture
def file_shop(run, tmp_path):
    copy_template((db := TempSqlite(tmp_path)).path)
    return Shop(db, run, tmp_path)


def test_an_account_whose_first_password_came_later_keeps_it(file_shop):
    file_shop.call(accounts.add_user, "ann", role=Role.ADMIN, password=None)
    file_shop.run("backup saved")
    file_shop.call(accounts.set_password, "ann", PASSWORD)

    kept = {"kept changed: the password of 'ann'", "kept revoked: the sign-ins of 'ann'"}
    assert file_shop.restore() == (kept, "")
    assert file_shop.read(accounts.get, "ann").password_version > 1


def test_tokens_of_programs_stay_revoked_and_the_others_valid(shop):
    shop.add("ann")
    for name in ("faq", "replaced", "both", "untouched"):
        shop.call(bots.renew, name, None)
    for name in ("stats", "renewed", "figures"):
        shop.call(report_tokens.renew, name)
    laptop, _ = shop.add_token("laptop", "ann"), shop.add_token("phone", "ann")
    shop.add_token("both")
    posting = {box: shop.call(mailbox_tokens.renew, box, "ann") for box in ("sales", "help")}
    shop.run("backup saved")
    saved = shop.list_tokens()
    shop.run("token revoke faq")
    shop.run("token revoke stats")
    shop.call(bots.renew, "replaced", None)
    shop.call(report_tokens.renew, "renewed")
    shop.call(api_tokens.revoke, laptop)
    shop.call(api_tokens.revoke, next(one for one in saved if one.name == "both"))
    shop.call(mailbox_tokens.renew, "sales", "ann")
    expected = [token for token in shop.list_tokens() if token in saved]
    assert [token.name for token in expected] == ["both", "figures", "phone", "untouched"]
    for _ in range(2):  # the restored database is evidence too
        assert shop.restore() == (
            {
                "kept disabled: 'faq'",
                "kept revoked: the token of the bot 'faq'",
                "kept revoked: the token of the bot 'replaced'",
                "kept revoked: the token of the bot 'both'",
                "kept revoked: the token 'stats' for reports",
                "kept revoked: the token 'renewed' for reports",
                "kept revoked: the token 'laptop' of 'ann'",
                "kept revoked: the token of the mailbox 'sales'",
            },
            "",
        )
        assert shop.list_tokens() == expected
        valid = [box for box in posting if shop.read(mailbox_tokens.is_valid, box, posting[box])]
        assert valid == ["help"]
    shop.run("user enable faq")
    assert shop.list_tokens() == expected


def test_a_bots_next_token_revives_no_earlier_one(shop):
    issued = [shop.call(bots.renew, "old", None)]
    shop.run("backup saved")
    issued += [shop.call(bots.renew, name, None) for name in ("old", "new", "new", "scoped")]
    shop.restore()
    shop.restore()
    shop.add_token("scoped")
    assert [token.scopes for token in shop.list_tokens()] == [(Scope.READ,)]
    for earlier in issued:
        assert shop.call(bots.renew, earlier.name, None).password_version > 2


def test_passwords_sign_ins_and_links_stay_revoked(shop):
    async def chat():
        async with opened(shop.db) as store:
            for name in ("zoe", "max"):
                await store_draft(store, draft(name, "hello"))

    asyncio.run(chat())
    shop.add("ann")
    shop.add("bea")
    shop.add("cem")
    links = {name: shop.call(accounts.create_link, name) for name in ("bea", "cem")}
    shop.run("backup saved")
    changed = shop.call(accounts.set_password, "ann", "another long password")
    assert shop.call(accounts.redeem_link, links["bea"])
    shop.call(mail_links.revoke_until, "zoe", 5000)
    shop.call(mail_links.revoke, ["one link"])
    kept, _ = shop.restore()
    assert kept == {
        "kept revoked: the sign-ins of 'ann'",
        "kept changed: the password of 'ann'",
        "kept revoked: the one-time link of 'bea'",
        "kept revoked: the e-mailed links of 'zoe'",
    }
    restored = shop.read(accounts.get, "ann")
    assert restored.password_hash == changed.password_hash
    assert restored.password_version > changed.password_version
    assert [name for name in links if shop.call(accounts.redeem_link, links[name])] == ["cem"]
    cases = [("zoe", 5, ""), ("zoe", 6, ""), ("max", 5, ""), ("max", 5, "one link")]
    assert [shop.read(mail_links.is_revoked, *case) for case in cases] == [True, False, False, True]


def test_accounts_stay_disabled_and_none_is_enabled(shop):
    def block(transactions, name):
        with transactions.exclusive() as now_ms:
            accounts.set_blocked(transactions, now_ms, name, "ann", blocked=True)

    async def chat():
        async with opened(shop.db) as store:
            await store_draft(store, draft("spammer", "hello"))

    asyncio.run(chat())
    for name in ("ann", "returned", "promoted", "erased"):
        shop.add(name)
    for name in ("auditor", "former-auditor"):
        shop.add(name, auditor=True)
    shop.call(bots.renew, "paused", None)
    shop.run("user disable returned")
    shop.run("backup saved")
    tokens = shop.list_tokens()
    for name in ("ann", "former-auditor", "paused", "erased"):
        shop.run(f"user disable {name}")
    shop.run("user enable returned")
    shop.call(accounts.set_role, "promoted", Role.AGENT, auditor=True)
    shop.call(block, "spammer")
    shop.call(privacy.erase, DATA, "erased", desk="super_admin")
    kept, _ = shop.restore()
    disabled = {"ann", "former-auditor", "paused", "spammer"}
    assert {one for one in kept if "disabled" in one} == {f"kept disabled: {n!r}" for n in disabled}
    assert shop.list_disabled() == disabled | {"returned"}
    assert "repeated by a restore" in shop.run("audit").out
    auditors = [one.name for one in shop.call(accounts.list_users) if one.auditor]
    assert auditors == ["auditor", "former-auditor", "promoted"]
    shop.run("user enable paused")
    assert shop.list_tokens() == tokens


@pytest.mark.parametrize("password", [PASSWORD, None], ids=["passwords", "links"])
def test_the_last_admin_stays_enabled(shop, password):
    for name in ("ann", "bea"):
        shop.call(accounts.add_user, name, role=Role.ADMIN, password=password)
    if password:
        shop.call(accounts.ensure_desk_account, "super_admin", "Support")  # cannot sign in
    shop.add_token("laptop", "ann")
    shop.run("backup saved")
    shop.add("successor", Role.ADMIN)
    shop.run("user disable bea")
    shop.run("user disable ann")
    kept, warnings = shop.restore()
    assert "'ann' was disabled after the backup, but stays enabled" in warnings
    assert "kept revoked: the sign-ins of 'ann'" in kept
    assert (shop.list_disabled(), shop.list_tokens()) == ({"bea"}, [])


def assert_nothing_is_revoked(shop, reason, file="saved"):
    kept, warnings = shop.restore(file)
    assert (kept, UNKNOWN in warnings, reason in warnings) == (set(), True, True), warnings
    assert shop.list_disabled() == set()
    assert [token.name for token in shop.list_tokens()] == ["stats"]


@pytest.mark.parametrize("reason", ["empty", "unrelated"])
def test_another_database_revokes_nothing(
    file_shop, unmigrated_db_elsewhere, run, tmp_path, reason
):
    file_shop.add("ann")
    file_shop.run("token create stats --reports")
    file_shop.run("backup saved")
    other = Shop(unmigrated_db_elsewhere, run, tmp_path)
    if reason == "unrelated":
        other.run("db migrate")
        other.add("ann")
        other.run("user disable ann")
    assert_nothing_is_revoked(other, reason)


@pytest.fixture
def unmigrated_db_elsewhere(make_db, tmp_path):
    (tmp_path / "other").mkdir()
    return make_db(tmp_path / "other")


def test_an_older_database_revokes_nothing_even_if_it_was_used_later(shop):
    shop.add("ann")
    shop.run("user disable ann")
    shop.run("backup older")
    shop.run("user enable ann")
    shop.run("token create stats --reports")
    shop.run("backup saved")
    shop.restore("older")
    for name in ("bea", "cem", "dan", "eva"):  # its log is now the longer one
        shop.add(name)
    assert_nothing_is_revoked(shop, "does not show that it is newer")


def test_an_older_copy_of_the_file_revokes_nothing(file_shop):
    file_shop.add("ann")
    shutil.copy(file_shop.db.path, "image")
    file_shop.run("token create stats --reports")
    file_shop.run("backup saved")
    shutil.copy("image", file_shop.db.path)
    assert_nothing_is_revoked(file_shop, "does not show that it is newer")


def test_a_plain_file_needs_a_later_entry_in_the_log(file_shop):
    file_shop.run("token create stats --reports")
    shutil.copy(file_shop.db.path, "plain")
    assert_nothing_is_revoked(file_shop, "does not show that it is newer", "plain")
    file_shop.run("token revoke stats")
    assert file_shop.restore("plain")[0] == {"kept revoked: the token 'stats' for reports"}


def test_the_entry_of_the_backup_is_evidence_when_earlier_ones_have_expired(shop):
    shop.revoke_after_a_backup()
    shop.db.run("DELETE FROM audit WHERE action IN ('user_added', 'token_made')")
    assert shop.restore() == (KEPT, "")


@pytest.mark.parametrize("release", RELEASES[1:])
def test_a_backup_of_an_earlier_release(run, tmp_path, release):
    db, _ = write_stores.extract(f"{release}.backup", tmp_path)
    shop = Shop(db, run, tmp_path)
    shop.run("db migrate")
    shop.run("token revoke courier")
    expected = shop.list_tokens(), shop.list_disabled()
    kept, warnings = shop.restore()
    assert kept == {"kept disabled: 'courier'", "kept revoked: the token of the bot 'courier'"}
    assert UNKNOWN not in warnings
    assert (shop.list_tokens(), shop.list_disabled()) == expected


class Killed(BaseException):
    """Ends a restore without its error handling."""


@pytest.fixture
def server_shop(server, run, tmp_path, monkeypatch):
    """Its restores run in steps."""
    monkeypatch.setattr(server_restore.ServerRestore, "_may_fit", lambda _: False)
    shop = Shop(TempMysql(server), run, tmp_path)
    shop.run("db migrate")
    return shop


def interrupt_restore(shop, file):
    def report(text):
        if text.startswith("copied"):
            raise Killed

    with pytest.raises(Killed):
        backup.restore(shop.db.url, DATA, file, desk="super_admin", report=report)


def test_the_repeat_of_an_interrupted_restore_may_use_another_backup(server_shop, tmp_path):
    server_shop.run("backup first")
    server_shop.revoke_after_a_backup()
    for _ in range(2):
        interrupt_restore(server_shop, tmp_path / "first")
    saved = str(server_shop.db.run("SELECT content FROM restore_carryover"))
    assert "ann" not in saved
    assert server_shop.restore() == (KEPT, "")
    assert (server_shop.list_disabled(), server_shop.list_tokens()) == ({"ann"}, [])


def test_names_are_saved_only_while_nobody_can_be_erased(server_shop, tmp_path, monkeypatch):
    def is_name_saved():
        return "shop:42" in str(server_shop.db.run("SELECT content FROM restore_carryover"))

    def restore_until(owner, function):
        with monkeypatch.context() as patch:
            patch.setattr(owner, function, die)
            with pytest.raises(Killed):
                backup.restore(server_shop.db.url, DATA, tmp_path / "saved", desk="super_admin")

    def die(*_):
        raise Killed

    server_shop.revoke_after_a_backup()
    server_shop.call(mail_links.revoke_until, "shop:42", 9000)
    restore_until(server_restore.migrate, "mark_half_restored")
    assert not is_name_saved()
    interrupt_restore(server_shop, tmp_path / "saved")
    assert is_name_saved()
    restore_until(server_restore.carryover, "delete_saved")
    assert not is_name_saved()
    assert server_shop.read(mail_links.is_revoked, "shop:42", 5, "")


def test_a_carry_over_that_release_0_8_saved_revokes_nothing(server, run, tmp_path):
    """Its restore was killed. After the backup, Ann had been disabled and a token revoked."""
    write_stores.restore(db := TempMysql(server), V0_8, "interrupted-restore")
    write_stores.extract(f"{V0_8}.interrupted-restore", tmp_path)
    assert_nothing_is_revoked(Shop(db, run, tmp_path), "begun by an earlier release")
