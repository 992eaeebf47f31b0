"""The choice of an encoding for page files."""

import gzip
import time

import brotli
import pytest
from tornado.httpclient import AsyncHTTPClient
from tornado.httputil import HTTPHeaders, HTTPServerRequest, RequestStartLine

from tests.web.one_node import one_node
from zmqchat.web.assets.bundle import page_script
from zmqchat.web.assets.static import version
from zmqchat.web.server.compression import Compression, compress_cached

STYLES = b"a{top:0}" * 100
DECODERS = {"br": brotli.decompress, "gzip": gzip.decompress, None: bytes}


@pytest.mark.parametrize(
    ("accepted", "encoding"),
    [("gzip, deflate, br, zstd", "br"), ("gzip", "gzip"), ("gzip, br;q=0", "gzip"), ("", None)],
)
def test_page_files_use_the_best_accepted_encoding(accepted: str, encoding: str | None) -> None:
    sent = HTTPHeaders({"Host": "localhost", "Accept-Encoding": accepted})
    start_line = RequestStartLine("GET", "/", "HTTP/1.1")
    compression = Compression(HTTPServerRequest(start_line=start_line, headers=sent))
    _, headers, body = compression.transform_first_chunk(
        200, HTTPHeaders({"Content-Type": "text/css"}), STYLES, finishing=True
    )
    assert headers.get("Content-Encoding") == encoding
    assert headers["Vary"] == "Accept-Encoding"
    assert DECODERS[encoding](body) == STYLES


async def test_the_first_request_for_the_largest_script_costs_little(tmp_path) -> None:
    """Every node compresses it after its start, while customers wait for their own pages."""
    script = page_script("desk", version())
    start = time.process_time()
    gzip.compress(script)
    gzip_s = time.process_time() - start
    compress_cached.cache_clear()
    async with one_node(tmp_path) as node:
        url = f"{node.record.url}/pages/{version()}/page-desk.js"
        start = time.process_time()
        response = await AsyncHTTPClient().fetch(
            url, headers={"Accept-Encoding": "gzip, br"}, decompress_response=False
        )
        request_s = time.process_time() - start
    assert brotli.decompress(response.body) == script
    assert request_s < 10 * gzip_s
