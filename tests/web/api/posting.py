"""POST requests with the XSRF header."""

from tornado.httpclient import HTTPResponse

from tests.support.accounts import Person, ask


async def post(url: str, person: Person, body: object) -> HTTPResponse:
    """POST as a user with a token, or with a cookie."""
    return await ask(url, person, body, **({"X-XSRF-Token": person.xsrf} if person.xsrf else {}))
