"""Steps that the tests of mail accounts share."""

from urllib.parse import parse_qsl, urljoin, urlsplit

from tests.support.accounts import ask, data_of
from tests.web.auth.sso.company import Browser
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail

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


async def authorize(admin):
    """Follow the provider's redirects, and return the request that redeems its code."""
    back, browser = "http://localhost/settings/mailbox", Browser(admin.url)
    started = await admin.call("/api/mailboxes/support/oauth/authorize", {"redirectUri": back})
    url = started["url"]
    while not url.startswith(back):
        response = await browser.ask(f"{url}?user=u1" if "/interaction/" in url else url)
        url = urljoin(url, response.headers["Location"])
    returned = dict(parse_qsl(urlsplit(url).fragment))
    assert "code" in returned, returned
    return {"handle": started["handle"], "code": returned["code"], "state": returned["state"]}


async def sign_in_by_code(admin, request=None):
    path = "/api/mailboxes/support/oauth/redeem"
    return await admin.call(path, request or await authorize(admin))
