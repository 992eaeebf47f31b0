"""REST requests of the shop's admin and programs."""

from __future__ import annotations

import json
from typing import Any

from aiohttp import ClientError, ClientSession

from zmqchat.errors import Unreachable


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
        url = f"{self._node}/api/{path}"
        try:
            async with self._session.post(url, data=body, headers=headers) as response:
                if response.ok:
                    return (await response.json())["data"]
                cause = await response.text()
        except ClientError as error:
            cause = str(error)
        raise Unreachable(f"cannot fill the demo's shop: {url}: {cause}")
