"""The configuration in docs/developers/atp-tutorial.md admits the page that it names."""

import re

import pytest
from tornado.httpclient import HTTPClientError, HTTPRequest
from tornado.websocket import websocket_connect

from tests.support.client import ask_address, fetch
from tests.support.processes import ROOT, ZMQCHAT, Process

pytestmark = pytest.mark.cluster

ORIGIN = "http://localhost:8080"


async def test_only_the_listed_page_connects(tmp_path):
    page = (ROOT / "docs/developers/atp-tutorial.md").read_text(encoding="utf-8")
    (config,) = re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)
    (tmp_path / "nodes.yaml").write_text(re.sub(r"127\.0\.0\.1:\d+", "127.0.0.1:0", config))
    with Process(tmp_path / "up.log", [*ZMQCHAT, "up"], cwd=tmp_path) as cluster:
        url = cluster.expect(r".*n1 ready: (\S+).*")[1] + "/test/mq"
        response = await fetch(f"{url}/chatMsg/getUserList", Origin=ORIGIN)
        assert response.headers["Access-Control-Allow-Origin"] == ORIGIN

        address = await ask_address(url, "super_admin", Origin=ORIGIN)
        socket = await websocket_connect(HTTPRequest(address, headers={"Origin": ORIGIN}))
        assert await socket.read_message()
        socket.close()
        while await socket.read_message():
            pass

        unlisted = ORIGIN.replace("localhost", "127.0.0.1")
        with pytest.raises(HTTPClientError, match="403"):
            await websocket_connect(HTTPRequest(address, headers={"Origin": unlisted}))
