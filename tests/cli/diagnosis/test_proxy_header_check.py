"""The log and `zmqchat doctor` report a proxy whose headers switch a protection off."""

import asyncio

import aiohttp
import msgspec
import pytest
from aiohttp import test_utils, web

from tests.support.accounts import ask
from tests.web.one_node import one_node
from tests.web.world import world
from zmqchat.cli.diagnosis.proxy_header_check import check_proxy_headers
from zmqchat.config import Limits

URL = "https://chat.example.com"


@pytest.mark.cluster
async def test_a_proxy_is_reported_until_it_is_corrected(tmp_path, caplog):
    headers = {"Origin": URL, "X-Forwarded-For": "unknown", "X-Forwarded-Proto": "http"}
    operators = ["127.0.0.1", "10.0.0.0/8"]

    async def forward(request):
        url = f"http://{node.record.http}{request.path}"
        async with aiohttp.request("GET", url, headers=headers) as response:
            return web.Response(body=await response.read(), headers=response.headers)

    async with (
        one_node(tmp_path, url=URL, trusted_proxies=["127.0.0.1"], operators=operators) as node,
        test_utils.RawTestServer(forward) as proxy,
    ):
        url = f"http://127.0.0.1:{proxy.port}"
        address, scheme = await asyncio.to_thread(
            list, check_proxy_headers(url, node.services.config)
        )
        assert "limits per address are off" in address.text
        assert "cookies are not marked as secure" in scheme.text
        assert "X-Forwarded" not in caplog.text

        for _ in range(2):
            async with aiohttp.request("GET", f"{url}/api/socket-check"):
                assert caplog.text.count("X-Forwarded-For") == 1
                assert caplog.text.count("X-Forwarded-Proto") == 1

        headers |= {"X-Forwarded-For": "192.0.2.1:50000", "X-Forwarded-Proto": "https"}
        assert await asyncio.to_thread(list, check_proxy_headers(url, node.services.config)) == []

        headers["X-Forwarded-For"] = "10.0.0.1"  # a gateway in front of the proxy
        (hidden,) = await asyncio.to_thread(list, check_proxy_headers(url, node.services.config))
        assert "from 127.0.0.1 arrived from 10.0.0.1, which is in operators" in hidden.text

        headers["X-Forwarded-For"] = "127.0.0.1"  # the real address of this client
        assert await asyncio.to_thread(list, check_proxy_headers(url, node.services.config)) == []


async def test_visitors_who_waited_behind_an_untrusted_proxy_are_reported(tmp_path):
    async with world(tmp_path, {"limits": Limits(identities_per_address_per_min=3)}) as here:
        config = here.node.services.config
        assert await asyncio.to_thread(list, check_proxy_headers(here.url, config)) == []
        for _ in range(4):
            await ask(f"{here.url}/api/identity", body={"displayName": "Eva"}, Via="1.1 proxy")
        (found,) = await asyncio.to_thread(list, check_proxy_headers(here.url, config))
        assert "new visitors had to wait" in found.text
        assert "trusted_proxies" in repr(found)


@pytest.mark.cluster
@pytest.mark.parametrize("appends", [False, True])
async def test_a_proxy_that_passes_on_a_forged_hop_is_reported(tmp_path, appends):
    async def forward(request):
        hops = request.headers.getall("X-Forwarded-For", []) + ["192.0.2.1"] * appends
        headers = {"X-Forwarded-For": ", ".join(hops)} if hops else {}
        url = f"http://{node.record.http}{request.path}"
        async with aiohttp.request("GET", url, headers=headers) as response:
            return web.Response(body=await response.read(), headers=response.headers)

    async with (
        one_node(tmp_path, trusted_proxies=["127.0.0.0/8"], operators=["10.0.0.5"]) as node,
        test_utils.RawTestServer(forward) as proxy,
    ):
        url, config = f"http://127.0.0.1:{proxy.port}", node.services.config
        assert await asyncio.to_thread(list, check_proxy_headers(url, config)) == []
        # As if the command ran on a machine that is no proxy.
        elsewhere = msgspec.structs.replace(config, trusted_proxies=[])
        found = await asyncio.to_thread(list, check_proxy_headers(url, elsewhere))
        assert ["pose as an operator" in one.text for one in found] == [True] * (not appends)
