"""An admin's requests to a running node."""

from typing import Any

from tests.support.accounts import Person, ask, data_of
from tests.web.world import World


def admin(here: World) -> Person:
    root = here["root"]
    return root._replace(headers={**root.headers, "X-XSRF-Token": root.xsrf})


async def post(here: World, path: str, **body: Any) -> Any:
    return data_of(await ask(f"{here.url}/api/{path}", admin(here), body))
