"""A database that is backed up, changed and restored."""

from tests.cli.runner import NODES
from zmqchat.cli.common import SUCCESS
from zmqchat.config.sections.data import Masking
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts, api_tokens
from zmqchat.store.db.transactions import open_database

PASSWORD = "a long enough password"


class Shop:
    """A database, and the commands of its operator."""

    def __init__(self, db, run, folder):
        self.db, self._run = db, run
        (folder / "nodes.yaml").write_text(f"{NODES}database: {db.url}\n")

    def run(self, command):
        result = self._run(*command.split())
        assert result.code == SUCCESS, result
        return result

    def call(self, function, *arguments, **options):
        with open_database(self.db.url, masking=Masking()) as transactions:
            return function(transactions, *arguments, **options)

    def read(self, function, *arguments):
        return self.call(lambda transactions: function(transactions.database, *arguments))

    def add(self, name, role=Role.AGENT, **options):
        self.call(accounts.add_user, name, role=role, password=PASSWORD, **options)

    def add_token(self, name, user=None):
        return self.call(api_tokens.create, api_tokens.NewApiToken(name, (Scope.READ,), user))

    def list_tokens(self):
        return self.read(api_tokens.list_all)

    def list_disabled(self):
        return {one.name for one in self.call(accounts.list_users, customers=True) if one.disabled}

    def restore(self, file="saved"):
        """Return what the command lists as carried over, and its warnings."""
        result = self.run(f"restore {file} --yes")
        kept = {line for line in result.out.splitlines() if line.startswith("kept ")}
        return kept, "\n".join(line for line in result.err if line.startswith("warning"))

    def revoke_after_a_backup(self):
        self.add("ann")
        self.run("token create stats --reports")
        self.run("backup saved")
        self.run("user disable ann")
        self.run("token revoke stats")
