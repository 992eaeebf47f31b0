"""A node that uses the test provider, and a minimal browser."""

import contextlib
import json
from urllib.parse import parse_qsl, urlencode, urljoin, urlsplit

from tornado.httpclient import AsyncHTTPClient
from tornado.httputil import parse_cookie

from tests.settings.admin import admin_node
from tests.support.accounts import Person, ask, cookie_of, data_of, error_of
from tests.support.processes import PATIENCE_S
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.store.db import audit_log
from zmqchat.store.models import SsoSessionTable

LOCAL = SsoConfig(internal=True)


@contextlib.asynccontextmanager
async def company(folder, provider, **file):
    """Yield the admin of a node on which single sign-on is set up."""
    async with admin_node(folder, sso=LOCAL, **file) as admin:
        client_id, secret = provider.register(admin.url, admin.url)
        connection = {"issuer": provider.issuer, "client_id": client_id}
        await admin.change("sso/-", connection | {"enabled": True, "create_accounts": True})
        await admin.secret("sso/-", value=secret)
        await admin.change("team/sales", {"name": "Sales", "sso_groups": ["sales"]})
        yield admin


async def check_after(minutes, admin):
    """Make all sessions older, and let the node check them."""

    def age(transactions):
        table, ms = SsoSessionTable, minutes * 60_000
        query = table.update(confirmed_at=table.confirmed_at - ms, check_at=table.check_at - ms)
        with transactions.write():
            query.execute(transactions.database)

    await admin.store.write(age)
    await admin.node.services.sso.check_sessions()


async def audited(admin, action):
    await admin.node.services.tasks.finish(PATIENCE_S)
    return [one.detail for one in await admin.store.read(audit_log.read) if one.action == action]


def failure(response):
    assert error_of(response) == (400, "sso_failed")
    assert "Set-Cookie" not in response.headers
    return json.loads(response.body)["msg"]


def token_error(error, status=400):
    """Return the ``replies`` with which the token endpoint answers every request with an error."""
    return {"/token": {"status": status, "body": {"error": error, "error_description": None}}}


class Browser:
    """Follows redirects and stores cookies."""

    def __init__(self, url):
        self.url, self.cookies, self.xsrf, self.user = url, {}, "", ""

    @property
    def person(self):
        cookie = "; ".join(f"{name}={value}" for name, value in self.cookies.items() if value)
        return Person(self.user, {"Cookie": cookie, "X-XSRF-Token": self.xsrf})

    async def ask(self, url, body=None):
        response = await ask(urljoin(self.url, url), self.person, body)
        self.cookies |= parse_cookie(cookie_of(response))
        return response

    async def submit(self, url, **form):
        options = {"follow_redirects": False, "raise_error": False, "request_timeout": PATIENCE_S}
        return await AsyncHTTPClient().fetch(
            urljoin(self.url, url),
            method="POST",
            body=urlencode(form),
            headers=self.person.headers,
            **options,
        )

    async def authorize(self, user="u1", path="/api/sso/start"):
        """Return the parameters with which the provider redirects back."""
        url = data_of(await self.ask(path, {}))["url"]
        while not url.startswith(f"{self.url}/"):
            response = await self.ask(f"{url}?user={user}" if "/interaction/" in url else url)
            url = urljoin(url, response.headers["Location"])
        return dict(parse_qsl(urlsplit(url).query))

    async def complete(self, parameters):
        return await self.ask("/api/sso/complete", parameters)

    async def sign_in(self, user="u1", path="/api/sso/start"):
        return await self.complete(await self.authorize(user, path))

    async def me(self):
        """Return the account, or None if it is signed out."""
        response = await self.ask("/api/me")
        if response.code == 401:
            return None
        account = data_of(response)
        self.xsrf, self.user = account["xsrf"], account["user"]
        return account
