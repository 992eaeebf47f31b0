"""Creates team members, and reads the state of their sign-ins."""

from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import access_checks, accounts
from zmqchat.store.accounts.factors import Factor, FactorKind
from zmqchat.store.database import Store


async def ended(store: Store, *sign_ins: str) -> list[str]:
    """Return which of these sign-ins are revoked."""
    standings = {
        one: await store.read(access_checks.read_token_status, "v-1", "", one) for one in sign_ins
    }
    return [one for one, standing in standings.items() if standing.is_signed_out]


async def hire(store, name="ann", **options):
    return await store.write(accounts.add_user, name, role=Role.AGENT, password=None, **options)


APP = Factor("ann", FactorKind.TOTP, "app", "encrypted", counter=1)
