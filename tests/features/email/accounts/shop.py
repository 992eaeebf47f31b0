"""Steps that the tests of mail accounts share."""

from tests.support.accounts import ask, data_of
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.smtp import OutgoingMail

CARD = "mailbox/support"


def accounts_of(admin):
    return admin.node.services.component(MailAccounts)


async def add_mailbox(admin, account, **changes):
    await admin.change(CARD, account.card(**changes))
    await admin.secret(CARD, value=account.password)


async def send(gateway, to, *copies, **options):
    async def build():
        return OutgoingMail(to, b"Subject: Tent\r\n\r\nIt ships today\r\n", copies)

    return await gateway.send(build, Priority.INTERACTIVE, 0, **options)


async def read_health(admin):
    """Return the health of each service, by kind and item."""
    await admin.store.health.flush()
    services = data_of(await ask(f"{admin.url}/api/services", admin.person))
    return {f"{one['kind']}/{one['item']}": one for one in services}
