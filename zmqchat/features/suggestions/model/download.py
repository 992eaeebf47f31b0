"""Downloads the published files from Hugging Face, or from the mirror in ``HF_ENDPOINT``."""

import os
from collections.abc import Callable
from http import HTTPStatus
from http.client import HTTPException
from pathlib import Path
from typing import BinaryIO
from urllib.error import HTTPError
from urllib.request import HTTPSHandler, OpenerDirector, ProxyHandler, Request, build_opener

from zmqchat import __version__
from zmqchat.config.proxy import with_password
from zmqchat.features.suggestions.model.files import ModelError, PublishedFile
from zmqchat.outgoing_tls import load_tls_context

ATTEMPTS = 5
DEFAULT_TIMEOUT_S = 60  # without receiving anything
_CHUNK_BYTES = 1 << 20


def download(
    file: PublishedFile, folder: Path, proxy: str | None, on_size: Callable[[int], object]
) -> None:
    """Store a file in ``folder``, resuming after broken connections. Its hash is not checked."""
    endpoint = (os.environ.get("HF_ENDPOINT") or "https://huggingface.co").rstrip("/")
    if not endpoint.startswith(("https://", "http://")) or "@" in endpoint:
        raise ModelError("HF_ENDPOINT: expected an http or https URL without a user")
    url, opener = f"{endpoint}/{file.repository}/resolve/main/{file.name}", _make_opener(proxy)
    with (folder / file.name).open("xb") as target:
        for _ in range(ATTEMPTS):
            try:
                return _append(opener, url, target, file.size, on_size)
            except HTTPError as error:
                error.close()
                cause = f"HTTP status {error.code}"
                if error.code < HTTPStatus.INTERNAL_SERVER_ERROR:
                    break
            except (OSError, HTTPException, ValueError) as error:
                cause = str(getattr(error, "reason", error))
    raise ModelError(f"cannot download {file.name} from {endpoint}: {cause}")


def _append(
    opener: OpenerDirector, url: str, target: BinaryIO, size: int, on_size: Callable[[int], object]
) -> None:
    request = Request(url, headers={"User-Agent": f"zmqchat/{__version__}"})  # noqa: S310 - checked
    if target.tell():
        request.add_header("Range", f"bytes={target.tell()}-")
    with opener.open(request, timeout=_timeout_s()) as response:
        if response.status != HTTPStatus.PARTIAL_CONTENT:
            target.seek(0)
        while missing := size - target.tell():
            if not target.write(response.read(min(missing, _CHUNK_BYTES))):
                raise ConnectionError(f"received only {target.tell():,} of {size:,} bytes")
            on_size(target.tell())


def _timeout_s() -> int:
    text = os.environ.get("HF_HUB_DOWNLOAD_TIMEOUT", "")
    return min(max(int(text), 1), 3600) if text.isdecimal() else DEFAULT_TIMEOUT_S


def _make_opener(proxy: str | None) -> OpenerDirector:
    proxies = dict.fromkeys(("http", "https"), with_password(proxy)) if proxy else None
    https = HTTPSHandler(context=load_tls_context())
    return build_opener(https, ProxyHandler(proxies))  # None selects HTTPS_PROXY
