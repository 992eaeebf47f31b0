"""HTTPS requests to the certificate authority: trusted CAs, the proxy, nonces and Retry-After."""

import ipaddress
import socket
import ssl
import time
from typing import Any, override
from urllib.parse import urlsplit

import requests
from acme import client, messages
from josepy.jwa import ES256
from josepy.jwk import JWK
from requests.adapters import HTTPAdapter

from zmqchat import __version__
from zmqchat.config import Tls
from zmqchat.config.proxy import proxy_headers
from zmqchat.web.certificates.order_process import OrderRequest
from zmqchat.web.server.tls import client_context

NONCE_RETRIES = 5


class AcmeTransport(client.ClientNetwork):
    """Signs and sends requests. ``retry_after_ms`` is the delay that the last error asked for."""

    def __init__(self, key: JWK, request: OrderRequest) -> None:
        super().__init__(key, alg=ES256, user_agent=f"zmqchat/{__version__}")
        self.retry_after_ms = 0
        self.session.trust_env = False  # nodes ignore HTTPS_PROXY everywhere
        context = client_context(Tls(ca=request.ca_file))  # an order has its own process
        self.session.mount("https://", _ContextAdapter(context))
        self.session.hooks["response"].append(self._on_response)
        if request.proxy_url and not _is_internal(request.acme.directory):
            self.session.proxies = {"https": request.proxy_url}

    @override
    def post(self, *args: Any, **kwargs: Any) -> requests.Response:
        """Repeat a request whose nonce was rejected. The library does that only once."""
        for _ in range(NONCE_RETRIES):
            try:
                return super().post(*args, **kwargs)
            except messages.Error as error:
                if error.code != "badNonce":
                    raise
        return super().post(*args, **kwargs)

    def _on_response(self, response: requests.Response, **_: object) -> None:
        if not response.ok:
            retry_at = client.ClientV2.retry_after(response, default=0)
            self.retry_after_ms = round((retry_at.timestamp() - time.time()) * 1000)


class _ContextAdapter(HTTPAdapter):
    """Adds the CAs of a context. By itself, requests ignores those of the system."""

    def __init__(self, context: ssl.SSLContext) -> None:
        super().__init__()
        self._context = context

    @override
    def proxy_headers(self, proxy: str) -> dict[str, str]:
        return proxy_headers(proxy)  # requests would encode a password in the URL as Latin-1

    @override
    def build_connection_pool_key_attributes(self, *args: Any, **kwargs: Any) -> Any:
        host, pool = super().build_connection_pool_key_attributes(*args, **kwargs)
        return host, {**pool, "ssl_context": self._context}


def _is_internal(url: str) -> bool:
    try:
        found = socket.getaddrinfo(urlsplit(url).hostname, None)
    except OSError:  # perhaps only the proxy can resolve public names
        return False
    return not any(ipaddress.ip_address(address[0]).is_global for *_, address in found)
