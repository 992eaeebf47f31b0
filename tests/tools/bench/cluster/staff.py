"""Creates a database with agents. The build under test runs this file."""

import sys
from unittest import mock

from argon2 import PasswordHasher

from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, passwords, teams
from zmqchat.store.db.transactions import open_database


def main(url: str, password: str, *team_of_agent: str) -> None:
    cheap = PasswordHasher(time_cost=1, memory_cost=8, parallelism=1)
    with (
        mock.patch.object(passwords, "_hasher", cheap),
        open_database(url, may_create=True) as transactions,
    ):
        for number, team in enumerate(team_of_agent):
            accounts.add_user(transactions, f"agent{number}", role=Role.AGENT, password=password)
            if team:
                teams.set_member(transactions, team, f"agent{number}")


if __name__ == "__main__":
    main(*sys.argv[1:])
