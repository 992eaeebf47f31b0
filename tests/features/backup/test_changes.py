"""What was taken back after a backup stays taken back, and what was deleted by mistake returns."""

import asyncio

import pytest

from tests.features.backup.shop import PASSWORD, Shop
from tests.store.stores import TempSqlite, draft, opened, store_draft
from zmqchat.features.backup import carryover
from zmqchat.features.installed import DATA
from zmqchat.features.persons import graph, links
from zmqchat.features.privacy import ownership, privacy
from zmqchat.protocol.client_events import WITHDRAWN_TEXT, Role, iso_time
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import accounts, factors, link_access, profiles, teams
from zmqchat.store.accounts.factors import Factor, FactorKind
from zmqchat.store.channels import addresses
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.records import AuditEntry, EndedAccess
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages import customer_profile, edits
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.outbound import notice_addresses

pytestmark = pytest.mark.long


@pytest.fixture
def shop(db, run, tmp_path):
    return Shop(db, run, tmp_path)


def chat(shop, *drafts):
    async def store_all():
        async with opened(shop.db) as store:
            for one in drafts:
                await store_draft(store, one)

    asyncio.run(store_all())


def write(shop, change):
    def in_transaction(transactions):
        with transactions.write() as now_ms:
            return change(transactions, now_ms)

    return shop.call(in_transaction)


def restore_twice(shop):
    """Return the changes, without their first word. The first restore must pass them on."""
    kept, warnings = shop.restore()
    assert shop.restore() == (kept, warnings)
    assert warnings == ""
    return {line.removeprefix("kept ") for line in kept}


def test_factors_and_ways_to_sign_in(shop):
    names = ("added", "reset", "used", "invited", "sso", "same")
    for name in names:
        shop.add(name)
    codes = {
        name: shop.call(factors.add, Factor(name, FactorKind.TOTP, f"app-{name}"), name, "")
        for name in ("reset", "used", "same")
    }
    shop.db.run("UPDATE user SET sso_issuer = 'idp', sso_subject = 'x' WHERE name = 'sso'")
    shop.run("backup saved")
    shop.call(factors.add, Factor("added", FactorKind.PASSKEY, "passkey", "public"), "c1", "")
    shop.call(factors.reset, "reset")
    code = factors.recovery_key("used", codes["used"][0])
    shop.call(factors.record_use, Factor("used", FactorKind.RECOVERY_CODE, code), "c2")
    shop.call(factors.record_use, Factor("same", FactorKind.TOTP, "app-same", counter=7), "c3")
    link = shop.call(accounts.invite, "invited", by="same")
    shop.call(accounts.set_password, "sso", PASSWORD)
    queries = (
        "SELECT name, password_hash, sso_issuer, sso_subject FROM user ORDER BY name",
        "SELECT `key`, owner_id, kind, verifier, counter FROM factor ORDER BY `key`",
    )
    expected = [shop.db.run(query) for query in queries]
    assert restore_twice(shop) == {
        *(f"changed: the second factors of {name!r}" for name in ("added", "reset", "used")),
        *(f"revoked: the sign-ins of {name!r}" for name in ("reset", "invited", "sso")),
        *(f"changed: the password of {name!r}" for name in ("invited", "sso")),
        "changed: the single sign-on of 'sso'",
    }
    assert [shop.db.run(query) for query in queries] == expected
    assert shop.call(accounts.redeem_link, link)


def test_roles_and_memberships_are_lowered_but_never_raised(shop):
    for name in ("olga", "tom"):
        shop.add(name, Role.ADMIN)
    for name in ("ann", "lead"):
        shop.add(name)
    for team, name in (("legal", "ann"), ("gone", "ann"), ("gone", "tom"), ("legal", "lead")):
        shop.call(teams.set_member, team, name, lead=name == "lead")
    shop.run("backup saved")
    shop.call(accounts.set_role, "tom", Role.AGENT)
    shop.call(accounts.set_role, "ann", Role.ADMIN)
    shop.call(teams.set_member, "legal", "ann", member=False)
    shop.call(teams.set_member, "legal", "lead", lead=False)
    shop.call(teams.set_member, "legal", "tom")
    shop.call(teams.set_member, "gone", "tom", member=False)
    write(shop, lambda store, _: teams.delete_members(store.database, "gone"))
    assert restore_twice(shop) == {
        "changed: the role of 'tom', to agent",
        "removed: 'ann' from the team 'legal'",
        "removed: 'tom' from the team 'gone'",
        "removed: 'lead' as a lead of the team 'legal'",
    }
    staff = shop.read(teams.read_staff)
    assert {name: (one.role, one.teams, one.led_teams) for name, one in staff.items()} == {
        "olga": (Role.ADMIN, set(), set()),
        "tom": (Role.AGENT, set(), set()),
        "ann": (Role.AGENT, {"gone"}, set()),
        "lead": (Role.AGENT, {"legal"}, set()),
    }


def test_the_last_admin_keeps_the_role_but_not_the_old_password(shop):
    for name in ("ann", "left"):
        shop.add(name, Role.ADMIN)
    shop.run("backup saved")
    shop.add("successor", Role.ADMIN)
    shop.call(accounts.set_role, "ann", Role.AGENT)
    shop.run("user disable left")
    changed = shop.call(accounts.set_password, "ann", "another long password")
    assert "'ann' lost the admin role after the backup, but keeps it" in shop.restore()[1]
    restored = shop.read(accounts.get, "ann")
    assert (restored.role, restored.password_hash) == (Role.ADMIN, changed.password_hash)
    assert shop.list_disabled() == {"left"}


def test_a_colleagues_address_and_consents(shop):
    shop.add("ann", email="stolen@shop.example")
    shop.call(profiles.update, "ann", by="ann", is_public=True)
    shop.db.run("UPDATE user SET picture = 'portrait'")
    shop.run("backup saved")
    changes = {"email": "ann@shop.example", "is_public": False, "picture_url": ""}
    shop.call(profiles.update, "ann", by="ann", **changes)
    shop.call(alert_preferences.update, "ann", email=False)
    assert len(restore_twice(shop)) == 4
    ann = shop.read(accounts.get, "ann")
    assert (ann.email, ann.is_public, ann.picture) == ("ann@shop.example", False, None)
    assert not shop.read(alert_preferences.get, "ann").email


def test_addresses_stay_corrected_and_purged_ones_return(shop):
    names = ("typo", "removed", "purged", "moved", "erased", "same")
    shop.add("ann")
    chat(shop, *(draft(name, "hello") for name in names))
    for name in names:
        shop.call(customer_profile.update, name, {"email": f"{name}@old.example"})
    site = CustomerAttributes("site@old.example", {"plan": "gold"}, is_email_verified=True)
    shop.call(customer_profile.update, "moved", {"proven": site})
    shop.run("backup saved")
    for name in ("typo", "erased"):
        shop.call(customer_profile.update, name, {"email": f"{name}@new.example"})
    ended = EndedAccess(2**42, "browser")
    write(shop, lambda store, now_ms: link_access.save(store, now_ms, "typo", ended))
    shop.call(customer_profile.update, "removed", {"email": ""})
    shop.call(customer_profile.update, "moved", {"proven": CustomerAttributes("site@new.example")})
    shop.db.run("DELETE FROM customer_details WHERE customer = 'purged'")
    shop.call(privacy.erase, DATA, "erased", desk="super_admin")
    assert {one for one in restore_twice(shop) if "address" in one} == {
        f"changed: the e-mail address of {name!r}" for name in ("typo", "removed", "moved")
    }
    details = shop.read(customer_profile.find_all, names)
    assert {name: one.email for name, one in details.items() if one.email} == {
        "typo": "typo@new.example",
        **{name: f"{name}@old.example" for name in ("purged", "moved", "same")},
    }
    assert details["moved"].proven == CustomerAttributes("site@new.example", {"plan": "gold"})
    assert shop.read(customer_profile.find_with_edits, "typo")[1].links_revoked_at
    assert shop.read(link_access.read, "typo") == ended


@pytest.mark.parametrize("link", [graph.PairState.LINKED, graph.PairState.PROVEN])
def test_customers_stay_unsubscribed_and_unlinked(shop, link):
    def put(state):
        pair = ("max", "zoe")
        write(shop, lambda store, ms: graph.put(store.database, ms, pair, state, by_agent=True))

    shop.add("ann")
    chat(shop, draft("max", "hello"), draft("zoe", "hello"))
    contact = addresses.Contact("telegram", "telegram-shop", "17")
    name = write(shop, lambda store, now_ms: addresses.get_or_create(store, now_ms, contact))
    put(link)
    shop.run("backup saved")
    put(graph.PairState.SEPARATE)
    key = shop.call(lambda store: customer_profile.address_key(store.erased_names.hash_name, "a@b"))
    shop.call(customer_profile.unsubscribe, key)
    shop.db.run("UPDATE channel_address SET is_blocked = 1")
    assert len(restore_twice(shop)) == 3
    assert shop.read(customer_profile.is_unsubscribed, key)
    assert shop.read(addresses.find_by_customer, name).is_blocked
    assert not shop.read(graph.is_same_person, "max", "zoe")


def test_an_address_still_gets_no_notices(shop):
    shop.add("ann")
    shop.run("backup saved")
    obstacles = {f"{reason}@home.example": reason for reason in notice_addresses.NoticeObstacle}
    for address, reason in obstacles.items():
        shop.call(notice_addresses.record, address, reason)
    assert len(restore_twice(shop)) == 3
    name_hash = shop.call(lambda store: store.erased_names.hash_name)
    assert shop.read(notice_addresses.find_obstacles, name_hash, obstacles) == obstacles


def test_a_users_history_stays_proven_or_erased(shop):
    shop.add("ann")
    chat(shop, draft("v-kept", "hello"), draft("v-erased", "hello"))
    for history, user in (("v-kept", "shop:1"), ("v-erased", "shop:2")):
        write(shop, lambda store, ms, pair=(history, user): links.link_proven(store, ms, *pair))
    shop.run("backup saved")
    for name in ("v-erased", "shop:2"):
        shop.call(privacy.erase, DATA, name, desk="super_admin", may_be_empty=True)
    restore_twice(shop)
    assert shop.read(ownership.find, ["shop:1"]).proven == ["v-kept"]
    assert list(shop.db.run("SELECT customer FROM conversation")) == [("v-kept",)]
    assert shop.call(lambda store: store.erased_names.is_erased(store.database, "shop:2"))


def test_texts_stay_withdrawn_and_their_customer_waits_again(shop):
    shop.add("ann")
    chat(shop, draft("zoe", "my card"), draft("zoe", "teh tent"), draft("zoe", "no", agent="ann"))
    shop.call(edits.change, "zoe", 1, "zoe", "my PIN")
    shop.run("backup saved")
    shop.call(edits.change, "zoe", 1, "zoe", None)
    shop.call(edits.change, "zoe", 2, "zoe", "the tent")
    shop.call(edits.change, "zoe", 3, "ann", None)
    assert restore_twice(shop) == {
        f"{change}: message {seq} in the conversation of 'zoe'"
        for seq, change in enumerate(("withdrawn", "edited", "withdrawn"), 1)
    }
    texts = [text for (text,) in shop.db.run("SELECT msg FROM message ORDER BY seq")]
    assert texts == [WITHDRAWN_TEXT, "the tent", WITHDRAWN_TEXT]
    assert set(shop.db.run("SELECT msg FROM message_edit")) == {("",), ("teh tent",), ("no",)}
    assert shop.db.run("SELECT 1 FROM conversation WHERE waiting_since IS NOT NULL")


def test_a_sites_secret_stays_replaced_and_a_deleted_one_returns(shop):
    for site in ("replaced", "deleted", "encrypted-again"):
        shop.db.run(f"INSERT INTO secret (name, value) VALUES ('site/{site}', 'old')")
        shop.call(audit_log.record, AuditEntry("secret_changed", "ann", detail=f"site/{site}"))
    shop.run("backup saved")
    shop.db.run("UPDATE secret SET value = 'new'")
    shop.db.run("DELETE FROM secret WHERE name = 'site/deleted'")
    shop.call(audit_log.record, AuditEntry("secret_changed", "ann", detail="site/replaced"))
    assert restore_twice(shop) == {"changed: the secret of the site 'replaced'"}
    assert list(shop.db.run("SELECT value FROM secret ORDER BY id")) == [
        ("new",),
        ("old",),
        ("old",),
    ]


def test_the_carry_over_reveals_no_name_address_or_text(shop):
    shop.add("annabel", email="annabel@shop.example")
    chat(shop, draft("zoe-miller", "hello"))
    shop.call(customer_profile.update, "zoe-miller", {"email": "zoe@home.example"})
    shop.call(edits.change, "zoe-miller", 1, "zoe-miller", "my diagnosis")

    def read_all(database):
        replaced = carryover.ReplacedDatabase(dialect_from_url(shop.db.url), database)
        return str([list(replaced.read_current(kind)) for kind in carryover._OPTIONAL])

    rows = shop.read(read_all)
    assert not [one for one in ("annabel", "zoe-miller", ".example", "diagnosis") if one in rows]


def test_without_evidence_the_confirmation_says_from_when_to_repeat_erasures(
    unmigrated_db, run, tmp_path
):
    (folder := tmp_path / "lost").mkdir()
    lost = Shop(TempSqlite(folder), run, tmp_path)
    lost.run("db migrate")
    lost.add("ann")
    lost.db.run("UPDATE audit SET at = 5000")  # the data is older than its backup
    lost.run("backup saved")
    shop = Shop(unmigrated_db, run, tmp_path)
    warning = f"repeat the erasures made since {iso_time(5000)}"
    for _ in range(2):  # the first restore's result is no better evidence
        assert warning in shop.restore()[1]
    assert shop.read(restore_hold.find_repeat_since) == 5000
    assert warning in "".join(shop.run("confirm-restore").err)
    assert shop.restore() == (set(), "")
    assert not shop.run("confirm-restore").err
