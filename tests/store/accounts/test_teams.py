"""Memberships, auditors and read log entries in the database."""

from tests.features.privacy.persons import erase, exported, left
from tests.support.accounts import set_confirmed_email
from zmqchat.config.sections.data import Masking
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, profiles, teams
from zmqchat.store.db.transactions import open_database


def test_auditor_is_never_active_but_can_reset_the_password(db):
    with open_database(db.url) as transactions:
        database = transactions.database
        accounts.add_user(transactions, "Ida", role=Role.AGENT, password=None, auditor=True)
        accounts.set_first_password(transactions, "Ida", "hash", "Ida", "ida@shop.example")
        set_confirmed_email(transactions, "Ida", "ida@shop.example")
        teams.set_member(transactions, "sales", "Ida", lead=True)
        accounts.disable_user(transactions, "Ida")
        assert not profiles.find_for_reset(database, "Ida")
        accounts.enable_user(transactions, "Ida")
        assert profiles.find_for_reset(database, "Ida")
        assert accounts.list_agents(database) == []
        ida = teams.read_staff(database)["Ida"]
        assert (ida.auditor, ida.active, ida.led_teams) == (True, False, {"sales"})


def test_memberships_and_reads_are_exported_and_erased(db):
    with open_database(db.url, masking=Masking()) as transactions:
        accounts.add_user(transactions, "Ann", role=Role.AGENT, password=None)
        accounts.save_customer(transactions, "u1", "Zoe")
        teams.set_member(transactions, "sales", "Ann")
    db.run(
        "INSERT INTO read_log (at, agent, kind, conversation, detail) VALUES"
        " (1, 'Ann', 'exported', 'u1', 'zoe.pdf'), (2, 'Ann', 'searched', NULL, 'zoe'),"
        " (3, 'Ann', 'searched', NULL, 'zoetrope')"
    )
    (read,) = [record for record in exported(db, "u1") if record["kind"] == "read log entry"]
    assert "Ann" not in read.values()
    assert {"kind": "team membership", "team": "sales", "lead": False} in exported(db, "Ann")
    erase(db, "u1")
    assert db.run("SELECT detail FROM read_log ORDER BY id") == [(None,), (None,), ("zoetrope",)]
    erase(db, "Ann")
    assert left(db, "u1") == left(db, "Ann") == {}
