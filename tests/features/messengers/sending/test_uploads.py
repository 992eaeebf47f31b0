"""An upload without a declared type gets one that its messenger takes."""

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.messengers.nodes import messenger_node
from tests.features.messengers.sending.pager import Pager, Talk
from tests.support.accounts import data_of
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.channels import Capabilities

OTHER = "application/octet-stream"


@pytest.mark.parametrize(
    ("file_types", "expected"),
    [(("text/plain",), ("route.gpx.txt", "text/plain")), ((), ("route.gpx", OTHER))],
)
async def test_a_text_is_renamed_only_where_it_could_not_leave(tmp_path, file_types, expected):
    class FilePager(Pager):
        capabilities = Capabilities(max_file_bytes=99, file_types=file_types)

    async def upload(name, content):
        response = await AsyncHTTPClient().fetch(
            f"{shop.url}/api/files/{talk.customer}?name={name}",
            method="POST",
            body=content,
            headers={**shop.person.headers, "Content-Type": OTHER},
            request_timeout=PATIENCE_S,
        )
        file = data_of(response)
        return file["name"], file["type"]

    async with messenger_node(tmp_path, FilePager, {"token": "hunter2-hunter2"}) as shop:
        talk = await Talk(shop.services.store).ask()
        assert await upload("route.gpx", b"<gpx/>") == expected
        assert await upload("plan.dwg", bytes(9)) == ("plan.dwg", OTHER)
