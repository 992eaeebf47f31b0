"""Both forms of the visibility rule, compared with the documented rule on random data."""

import itertools
import random

from zmqchat.config import Config, Routing, TeamConfig
from zmqchat.protocol.client_events import Role
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.accounts import teams
from zmqchat.store.accounts.teams import StaffMember
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import may_change, may_see, visible
from zmqchat.store.models import ConversationTable, fetch_rows

TEAMS = ["0", "sales", "sales-2", "support"]
AGENTS = ["rene", "Rene", "René", "o'hara", "小王"]  # some are equal under a lenient collation
CASES = {
    f"u{index}": case
    for index, case in enumerate(itertools.product([None, *TEAMS], [None, *AGENTS]))
}


def directory_with(existing, staff, in_use=frozenset(), visibility="teams"):
    directory = TeamDirectory()
    configured = [TeamConfig(team, team) for team in existing]
    config = Config([], teams=configured, routing=Routing(visibility=visibility))
    directory.update(config, staff, in_use)
    return directory


def random_account(rng):
    role = rng.choices([Role.AGENT, Role.ADMIN, Role.BOT], [6, 1, 1])[0]
    auditor = role is Role.AGENT and rng.random() < 0.2
    teams = rng.sample(TEAMS, rng.randint(0, 2))
    led_teams = {team for team in teams if rng.random() < 0.5}
    return StaffMember(role, auditor, not auditor and rng.random() < 0.8, 0, set(teams), led_teams)


def expected_with_restriction(name, staff, existing):
    account = staff[name]
    if account.auditor or account.role is not Role.AGENT:
        return set(CASES)
    hidden = set(TEAMS) - account.teams.intersection(existing)
    return {key for key, (team, owner) in CASES.items() if team not in hidden or owner == name}


def test_both_forms_match_the_documented_rule(db):
    rng, partial_views = random.Random(1), 0
    zeros = dict.fromkeys(("last_seq", "customer_read_seq", "desk_read_seq", "updated_at"), 0)
    with open_database(db.url) as transactions:
        database = transactions.database
        ConversationTable.insert_many(
            {"customer": customer, "team": team, "assignee": assignee, **zeros}
            for customer, (team, assignee) in CASES.items()
        ).execute(database)
        in_use = teams.read_teams_in_use(database)
        for _ in range(100):
            existing = rng.sample(TEAMS, rng.randint(0, len(TEAMS)))
            staff = {name: random_account(rng) for name in AGENTS}
            restricted = rng.random() < 0.9
            directory = directory_with(existing, staff, in_use, "teams" if restricted else "all")
            for name, account in staff.items():
                viewer = directory.viewer_for(name)
                expected = set(CASES)
                if restricted:
                    expected = expected_with_restriction(name, staff, existing)
                query = ConversationTable.select(ConversationTable.customer).where(visible(viewer))
                assert {key for (key,) in fetch_rows(database, query)} == expected
                assert {key for key in CASES if may_see(viewer, *CASES[key])} == expected
                changeable = {key for key in CASES if may_change(viewer, *CASES[key])}
                assert changeable == (set() if account.auditor else expected)
                partial_views += len(expected) < len(CASES)
    assert partial_views > 100


def test_teams_and_agents_that_are_not_loaded_yet_get_no_access():
    ann = StaffMember(
        Role.AGENT, auditor=False, active=True, changed_at_ms=0, teams={"a"}, led_teams=set()
    )
    directory = directory_with(["a"], {"ann": ann})
    assert not may_see(directory.viewer_for("ann"), "new-team", None)
    assert not may_see(directory.viewer_for("new-agent"), "a", None)
