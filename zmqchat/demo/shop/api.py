"""REST requests of the shop's admin and programs."""

import json
from typing import Any

from aiohttp import ClientError, ClientSession

from zmqchat.errors import StartError


class ShopApi:
    """Posts to one node, and returns the ``data`` of each response."""

    def __init__(self, session: ClientSession, node: str) -> None:
        self._session = session
        self._node = node

    async def sign_in(self, name: str, password: str) -> None:
        signed_in = await self.post("sign-in", name=name, password=password)
        self._session.headers["X-XSRF-Token"] = signed_in["xsrf"]

    async def post(self, path: str, /, **fields: object) -> Any:
        return await self.upload(path, json.dumps(fields).encode())

    async def upload(self, path: str, body: bytes, headers: dict[str, str] | None = None) -> Any:
        answer = await self._request("POST", f"api/{path}", data=body, headers=headers)
        return json.loads(answer)["data"]

    async def load_widget(self, site: str, origin: str) -> None:
        """Send the request of a page view, which completes that step of the desk's checklist."""
        await self._request("GET", "widget-look.js", params={"site": site, "host": origin})

    async def _request(self, method: str, path: str, **options: Any) -> str:
        failure = f"cannot fill the demo's shop: {method} /{path}"
        try:
            async with self._session.request(method, f"{self._node}/{path}", **options) as response:
                text = await response.text()
        except ClientError as error:
            raise StartError(f"{failure}: {error}") from None
        if not response.ok:
            raise StartError(f"{failure}: {text}")
        return text
