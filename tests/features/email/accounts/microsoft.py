"""A local stand-in for Microsoft's device code and token endpoints.

It follows "OAuth 2.0 device authorization grant" and "Refresh tokens" in the documentation of the
Microsoft identity platform: each use of a refresh token issues a new one, and old ones stay valid.
"""

import json
import re
import secrets
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl

SCOPES = {
    "https://outlook.office.com/IMAP.AccessAsUser.All",
    "https://outlook.office.com/SMTP.Send",
    "offline_access",
}


def failure(error, words=""):
    return 400, {"error": error, "error_description": f"{words or error}\r\nTrace ID: 1"}


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        status, content = self.server.respond(self.path, form)
        body = content if isinstance(content, bytes) else json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Microsoft(HTTPServer):
    """A context manager. Nodes need ``mail: {oauth_url: URL}``."""

    CLIENT_ID = "00001111-aaaa-2222-bbbb-3333cccc4444"
    USER_CODE = "KQ7M2XPLD"

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.access_token, self.lifetime_s = None, 3599
        self.refresh_tokens, self.tenants = [], set()
        self.override = None  # a status and a body for every request
        self._device_codes, self._is_declined = set(), False

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def approve(self, access_token):
        """Enter the code. The mail servers accept an account's password as its token."""
        self.access_token, self._is_declined = access_token, False

    def decline(self):
        self._is_declined = True

    def respond(self, path, form):
        tenant, endpoint = re.fullmatch(r"/([^/]+)/oauth2/v2\.0/(devicecode|token)", path).groups()
        self.tenants.add(tenant)
        if self.override:
            return self.override
        if form["client_id"] != self.CLIENT_ID:
            return failure("unauthorized_client", "AADSTS700016: no such application")
        if form.get("grant_type") == "urn:ietf:params:oauth:grant-type:device_code":
            return self._redeem(form["device_code"])
        if set(form["scope"].split()) != SCOPES:
            return failure("invalid_scope")
        if endpoint == "devicecode":
            return self._issue_code()
        if form["grant_type"] == "refresh_token" and form["refresh_token"] in self.refresh_tokens:
            return self._issue_tokens()
        return failure("invalid_grant", "AADSTS50173: the grant was revoked")

    def _issue_code(self):
        self._device_codes.add(code := secrets.token_urlsafe(700))
        return 200, {
            "device_code": code,
            "user_code": self.USER_CODE,
            "verification_uri": f"{self.url}/devicelogin",
            "expires_in": 900,
            "interval": 1,
        }

    def _redeem(self, code):
        if code not in self._device_codes:
            return failure("bad_verification_code")
        if self._is_declined:
            return failure("authorization_declined")
        if self.access_token is None:
            return failure("authorization_pending")
        self._device_codes.remove(code)
        return self._issue_tokens()

    def _issue_tokens(self):
        self.refresh_tokens.append(secrets.token_urlsafe(1500))
        return 200, {
            "token_type": "Bearer",
            "expires_in": self.lifetime_s,
            "access_token": self.access_token,
            "refresh_token": self.refresh_tokens[-1],
        }
