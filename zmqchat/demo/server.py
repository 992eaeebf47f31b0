"""The demo's web server: the link that signs in to the desk, and the shop's website."""

import contextlib
import socket
from collections.abc import AsyncIterator, Sequence

import aiohttp
from aiohttp import web
from aiohttp.typedefs import Handler

from zmqchat.demo.shop.content import SITE, user_id_of

# Cookies are shared by all ports of a host. `zmqchat up` prints links to 127.0.0.1, so under this
# name the demo does not replace the sign-in of a real installation.
HOST = "localhost"


@contextlib.asynccontextmanager
async def serving(listener: socket.socket, routes: Sequence[web.RouteDef]) -> AsyncIterator[None]:
    """Serve ``routes`` while the block runs."""
    own_host = f"{HOST}:{listener.getsockname()[1]}"

    @web.middleware
    async def check_host(request: web.Request, handler: Handler) -> web.StreamResponse:
        if request.host != own_host:  # another site could point its name at this machine
            raise web.HTTPMisdirectedRequest(text=f"The demo is at http://{own_host}/desk")
        return await handler(request)

    app = web.Application(middlewares=[check_host])
    app.add_routes(routes)
    runner = web.AppRunner(app, shutdown_timeout=0.1)
    await runner.setup()
    try:
        await web.SockSite(runner, listener).start()
        yield
    finally:
        await runner.cleanup()


def desk_route(path: str, customer: str, chat: str, name: str, password: str) -> web.RouteDef:
    """Return the route that signs in, and redirects to a customer in the desk at ``chat``.

    If the password was changed, the desk asks for the new one.
    """
    location = f"{chat}/desk/c/{SITE}:{user_id_of(customer)}"

    async def open_desk(request: web.Request) -> web.Response:
        body = {"name": name, "password": password}
        headers = {"User-Agent": request.headers.get("User-Agent", "")}
        with contextlib.suppress(aiohttp.ClientError):
            sign_in = aiohttp.request("POST", f"{chat}/api/sign-in", json=body, headers=headers)
            async with sign_in as answer:
                redirect = web.Response(status=303, headers={"Location": location})
                for cookie in answer.headers.getall("Set-Cookie", ()):
                    redirect.headers.add("Set-Cookie", cookie)
                return redirect
        raise web.HTTPServiceUnavailable(text="No node is running. Try again in a few seconds.")

    return web.get(path, open_desk)
