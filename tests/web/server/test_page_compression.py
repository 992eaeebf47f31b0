"""The choice of an encoding for page files."""

from __future__ import annotations

import gzip

import brotli
import pytest
from tornado.httputil import HTTPHeaders, HTTPServerRequest, RequestStartLine

from zmqchat.web.server.compression import Compression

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
