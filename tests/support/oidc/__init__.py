"""npm's oidc-provider as a test fixture; scripts/test installs it."""

import contextlib
import http.client
import json
import sys
from pathlib import Path

import pytest

from tests.support.processes import PATIENCE_S, Process

INSTALLED = Path(sys.prefix) / "oidc"
MIA = {"preferred_username": "mia", "name": "Mia", "email": "mia@shop.example", "groups": ["sales"]}


class Provider:
    """Controls provider.mjs."""

    def __init__(self, issuer):
        self.issuer = issuer

    def set(self, **state):
        self._post("/control", state)

    def register(self, url, logout_url, secret=None):
        """Reset the provider's behaviour; return the id and secret of a new client."""
        self.set(users={"u1": MIA}, refresh=True, down=False, keys=None, token=None)
        self.set(replies={}, refreshedIdToken="always", secret=secret, decodesBasic=True)
        metadata = {
            "redirect_uris": [f"{url}/sign-in"],
            "grant_types": ["authorization_code", "refresh_token"],
            "backchannel_logout_uri": f"{logout_url}/api/sso/logout",
            "backchannel_logout_session_required": True,
        }
        client = self._post("/reg", metadata)
        return client["client_id"], client["client_secret"]

    def register_public(self, redirect_uri):
        """Return the id of a new client that has no secret."""
        self.set(users={"u1": MIA}, refresh=True, refreshedIdToken="always")
        metadata = {
            "redirect_uris": [redirect_uri],
            "grant_types": ["authorization_code", "refresh_token"],
            "token_endpoint_auth_method": "none",
        }
        return self._post("/reg", metadata)["client_id"]

    def _post(self, path, body):
        host = self.issuer.removeprefix("http://")
        with contextlib.closing(http.client.HTTPConnection(host, timeout=PATIENCE_S)) as connection:
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
            return json.load(connection.getresponse())


@contextlib.contextmanager
def running_provider(folder):
    if not (INSTALLED / "installed").exists():
        pytest.skip("oidc-provider is missing")
    script = Path(__file__).with_name("provider.mjs")
    with Process(folder / "provider.log", ["node", str(script), str(INSTALLED)]) as process:
        try:
            yield Provider(process.expect(r"ready: (\S+)\n")[1])
        finally:
            process.kill()
