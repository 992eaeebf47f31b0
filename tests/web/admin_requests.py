"""An admin's requests to a running node."""

from typing import Any

from tornado.httpclient import HTTPResponse

from tests.support.accounts import Person, ask, sign_in
from tests.web.world import World


async def as_admin(url: str) -> Person:
    admin = await sign_in(url, "root")
    return admin._replace(headers={**admin.headers, "X-XSRF-Token": admin.xsrf})


ACCOUNTS = "/api/team/accounts"


async def post(here: World, who: Person, path: str, body: dict[str, Any]) -> HTTPResponse:
    """Post with the token that goes with a cookie."""
    return await ask(here.url + path, who, body, **{"X-XSRF-Token": who.xsrf})
