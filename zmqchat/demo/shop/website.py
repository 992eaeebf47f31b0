"""The shop's own server: its page, its orders, and the receiver of its messenger."""

from string import Template

from aiohttp import web

from zmqchat.demo.shop.content import DATA, FILES, address_of, load, user_id_of

ORDERS_PATH = "/shop/orders"
MESSENGER_PATH = "/shop/messenger"


def make_routes(chat: str) -> list[web.RouteDef]:
    """The page loads the widget from the origin ``chat``."""
    page = Template((DATA / "page.html").read_text(encoding="utf-8"))

    async def show_page(_request: web.Request) -> web.Response:
        return web.Response(text=page.substitute(chat=chat), content_type="text/html")

    return [
        web.get("/", _open_shop),
        web.get("/shop", show_page),
        web.get(r"/shop/{name:logo\.png|tent\.svg}", _show_picture),
        web.post(ORDERS_PATH, _list_orders),
        web.post(MESSENGER_PATH, _discard_answer),
    ]


async def _open_shop(_request: web.Request) -> web.Response:
    raise web.HTTPSeeOther("/shop")


async def _show_picture(request: web.Request) -> web.FileResponse:
    return web.FileResponse(FILES / request.match_info["name"])


async def _list_orders(request: web.Request) -> web.Response:
    """The orders are made up, so unlike a real shop, this does not verify the signature."""
    try:
        asked = await request.json()
        user_id, email = asked["userId"], asked["email"]
    except ValueError, LookupError, TypeError:
        raise web.HTTPBadRequest(text="expected a JSON object with userId and email") from None
    items = [
        {"title": f"Order {number}", "fields": {"Item": item, "Status": status, "Total": total}}
        for name, orders in load("orders").items()
        if user_id_of(name) == user_id or address_of(name) == email
        for number, item, status, total in orders
    ]
    return web.json_response({"items": items})


async def _discard_answer(request: web.Request) -> web.Response:
    await request.release()
    return web.Response()
