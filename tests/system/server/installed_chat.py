"""What an operator and an admin do with the chat inside the machine."""

import json
import shlex
from typing import Any

from tests.system.server.machine import DIRECTORY, VirtualMachine

URL = "https://chat.example.com"
PASSWORD = "purple-kettle-on-tuesday"
CURL = "curl --silent --show-error --fail-with-body"
SERIAL = "openssl s_client -connect chat.example.com:443 2>/dev/null | openssl x509 -noout -serial"
UNPACK = "tar xf /srv/supplies/zmqchat-*.tar.gz"
INSTALL = "zmqchat-*/scripts/install"
SETUP = f"zmqchat server setup chat.example.com --yes --acme-directory {DIRECTORY}"


class InstalledChat:
    """All requests use HTTPS, and verify the certificate."""

    def __init__(self, machine: VirtualMachine) -> None:
        self._machine = machine
        self._xsrf = ""

    def add_admin(self) -> None:
        self._machine.run(f"zmqchat user add anna --role admin --password-stdin <<<{PASSWORD}")

    def sign_in(self, link: str | None = None) -> None:
        body = {"link": link} if link else {"name": "anna", "password": PASSWORD}
        self._xsrf = self.post("/api/sign-in", body)["xsrf"]

    def request(self, path: str, *options: str) -> Any:
        session = ("-b", "cookies", "-c", "cookies", "-H", f"X-XSRF-Token: {self._xsrf}")
        arguments = shlex.join((*session, *options, URL + path))
        return json.loads(self._machine.run(f"{CURL} {arguments}"))["data"]

    def post(self, path: str, body: object) -> Any:
        return self.request(path, "--json", json.dumps(body))

    def send(self, text: str) -> None:
        """Write as a new customer."""
        visitor = shlex.quote(json.dumps({"displayName": "Ida"}))
        identity = self._machine.run(f"{CURL} --json {visitor} {URL}/api/identity")
        token, body = json.loads(identity)["data"]["token"], shlex.quote(json.dumps({"msg": text}))
        self._machine.run(f"{CURL} --oauth2-bearer {token} --json {body} {URL}/api/messages")

    def exchange(self, text: str) -> None:
        """Pass a question and the answer ``text`` through WebSockets."""
        arguments = shlex.join((URL, PASSWORD, text))
        self._machine.run(f"/opt/zmqchat/bin/python /srv/supplies/guest/exchange.py {arguments}")

    def last_messages(self) -> list[str]:
        self.sign_in()
        return [item["lastMessage"]["msg"] for item in self.request("/api/conversations")]

    def wait_until_ready(self) -> None:
        self._machine.wait_for(f"{CURL} --max-time 60 {URL}/readyz")
