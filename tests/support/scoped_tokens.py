"""Creates tokens with scopes, without starting a command."""

from tests.support.accounts import Person, bearer
from zmqchat.cli.diagnosis.nodes import get_cluster_secret
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.running_node import RunningNode
from zmqchat.store.accounts import api_tokens
from zmqchat.store.accounts.api_tokens import NewApiToken
from zmqchat.store.db.transactions import open_database


async def scoped(node: RunningNode, name: str, *scopes: str, user: str | None = None) -> Person:
    """Return a caller with a token of the bot ``name``, or of the team member ``user``."""
    new = NewApiToken(name, tuple(map(Scope, scopes)), user)
    claims = api_tokens.make_claims(await node.services.store.write(api_tokens.create, new))
    sign_ins = node.services.access.sign_ins
    assert sign_ins is not None
    return bearer(claims.sub, sign_ins.authenticator.make_token(Purpose.SCOPED, claims))


def make_token(
    database_url: str, name: str, *scopes: str, user: str | None = None, cluster: str = "zmqchat"
) -> str:
    with open_database(database_url) as transactions:
        tokens = Tokens(get_cluster_secret(transactions), cluster)
        token = api_tokens.create(transactions, NewApiToken(name, tuple(map(Scope, scopes)), user))
    return tokens.make(Purpose.SCOPED, api_tokens.make_claims(token))
