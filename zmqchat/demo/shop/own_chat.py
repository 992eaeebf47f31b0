"""Serves the example of the JavaScript client, with the sign-in that a real shop would have."""

from collections.abc import Callable
from pathlib import Path

from aiohttp import web

EXAMPLE = Path(__file__).parent / "example"
_PATH = "/own-chat/"
_COOKIE = "demo_signed_in"
_CUSTOMER = {"sub": "robin", "name": "Robin Hale"}  # made up, and so without a password


def own_chat_routes(
    chat: str, site: str, make_token: Callable[[dict[str, str]], str]
) -> list[web.RouteDef]:
    """The example connects to the origin ``chat``, as a customer of ``site``."""
    script = (EXAMPLE / "chat.js").read_text(encoding="utf-8")
    script = script.replace("https://chat.example.com", chat).replace('"shop"', f'"{site}"')

    async def show_script(_request: web.Request) -> web.Response:
        return web.Response(text=script, content_type="text/javascript")

    async def issue_token(request: web.Request) -> web.Response:
        token = make_token(_CUSTOMER) if _COOKIE in request.cookies else None
        return web.json_response({"token": token}, headers={"Cache-Control": "no-store"})

    return [
        web.get(_PATH, _show_file),
        web.get(_PATH + r"{name:chat\.css}", _show_file),
        web.get(_PATH + "chat.js", show_script),
        web.get(_PATH + "token", issue_token),
        web.post(_PATH + "sign-in", _sign_in),
        web.post(_PATH + "sign-out", _sign_out),
    ]


async def _show_file(request: web.Request) -> web.FileResponse:
    return web.FileResponse(EXAMPLE / request.match_info.get("name", "index.html"))


async def _sign_in(_request: web.Request) -> web.Response:
    response = web.Response()
    response.set_cookie(_COOKIE, "yes", path=_PATH, httponly=True, samesite="Strict")
    return response


async def _sign_out(_request: web.Request) -> web.Response:
    response = web.Response()
    response.del_cookie(_COOKIE, path=_PATH)
    return response
