"""Follows docs/operators/several-machines.md, with the commands of the page."""

import asyncio
import datetime
import re
import sys

import pytest

from tests.support.processes import PATIENCE_S, ROOT, unverified_tls
from tests.system.hosts.network import PROGRAMS, Host, Lan
from zmqchat import __version__
from zmqchat.client import Client, Token, Visitor, reconnecting
from zmqchat.protocol.client_events import Message

PAGE = ROOT / "docs/operators/several-machines.md"
DOMAIN = "chat.example.com"
RELEASE = "zmqchat-" + re.match(r"\d+\.\d+\.\d+", __version__)[0]
REPLACEMENT = "Replace the first machine"  # first_machine.py follows this section
UNPACK = f"""
    cd
    mkdir -p {RELEASE}/scripts {RELEASE}/docs
    cp -r {ROOT}/docs/databases {ROOT}/docs/deploy {RELEASE}/docs
    echo 'install -D {PROGRAMS}/zmqchat /opt/zmqchat/bin/zmqchat' > {RELEASE}/scripts/install
    chmod +x {RELEASE}/scripts/install
    touch variables
"""
SETUP = f"""{UNPACK}
    {RELEASE}/scripts/install
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \\
        -addext subjectAltName=DNS:localhost -keyout api.key -out api.pem
    echo '{{"pebble": {{"listenAddress": "127.0.0.1:14000", "httpPort": 80,
        "certificate": "api.pem", "privateKey": "api.key"}}}}' > pebble.json
    PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json &> pebble.log &
    until : < /dev/tcp/127.0.0.1/14000; do kill -0 $!; sleep 0.1; done
    export SSL_CERT_FILE=~/api.pem
    zmqchat server setup {DOMAIN} --yes --acme-directory https://localhost:14000/dir
"""


def read_sections(page=PAGE):
    """Return the commands below each heading that has any."""
    sections = {
        text.partition("\n")[0]: "".join(re.findall(r"```sh\n(.*?)```", text, re.DOTALL))
        for text in page.read_text().split("\n## ")
    }
    return {heading: script for heading, script in sections.items() if script}


def run_commands(host, script, env=None):
    """Run commands of the page, with the variables of those that the host ran before."""
    script = re.sub(r"(?m)^.* && .*$", r"\g<0> || exit", script)  # set -e overlooks these
    # A busy machine can cause passing problems; wait_for_clean_status follows.
    script = script.replace("zmqchat status", "zmqchat status || true")
    save = "declare -p first release > variables"
    return host.run(f"cd; source ./variables; {script}{save}", env)


class ReturningVisitor:
    """Logs in with the same token each time, which depends on the cluster secret."""

    def __init__(self):
        self._login, self._since = Visitor("Ann"), datetime.datetime.now(datetime.UTC)
        self.texts = []

    def write(self, text, url=f"https://{DOMAIN}"):
        """Send a message, and check that the conversation has all earlier ones."""
        self.texts.append(text)
        asyncio.run(asyncio.wait_for(self._write(text, url), PATIENCE_S))

    async def _write(self, text, url):
        options = {"since": self._since, "timeout": PATIENCE_S, "tls": unverified_tls()}
        async with Client.connect(url, self._login, **options) as client:
            self._login = Token(client.token)
            await client.send(text)
            shown = []
            async for event in client:
                if isinstance(event, Message):
                    shown.append(event.msg)
                    if event.msg == text:
                        break
            assert shown == self.texts, shown


def main():
    lan, sections, followed = Lan("10.0.0"), read_sections(), set()
    first = Host(lan, "chat1", 1, DOMAIN)
    second, third, relay = (Host(lan, f"chat{number}", number) for number in (2, 3, 4))

    def follow(heading, host=None):
        script = sections[heading]
        if host:
            script = re.sub(r"^(new|old)=.*", rf"\1={host.address}", script)
        sys.stdout.write(f"## {heading}\n{run_commands(first, script)}")
        followed.add(heading)

    first.run(SETUP)
    visitor = ReturningVisitor()
    visitor.write("on one machine")
    follow("Prepare")
    follow("Rehearse")
    visitor.write("after the rehearsal")
    follow("Switch")
    visitor.write("after the switch")
    follow("Complete the backups")

    second.run(f"ip route add prohibit {first.address}")  # as a firewall would
    with pytest.raises(AssertionError, match=r"10\.0\.0\.1:3306"):
        follow("Add a node", second)
    second.run(f"test ! -e /var/lib/zmqchat; ip route delete prohibit {first.address}")
    follow("Add a node", second)
    follow("Add a node", third)
    first.wait_for_clean_status(["chat1", "chat2", "chat3"])
    assert "10.0.0.3:8001 10.0.0.2:8001 10.0.0.1:8001" in first.run("cat /etc/caddy/Caddyfile")
    assert "backup" not in third.run("ls /etc/zmqchat")
    visitor.write("on three machines", f"http://{third.address}:8001")

    follow("Remove a node")
    first.wait_for_clean_status(["chat1", "chat2"])
    assert third.address not in first.run("cat /etc/caddy/Caddyfile")

    follow("Add a forwarder")
    first.wait_for_clean_status(["chat1", "chat2"])
    assert second.address in relay.run("ss --tcp --numeric")
    assert not re.search("SECRET|PASSWORD", relay.run("cat /etc/zmqchat/*"))
    assert relay.run("stat -c %G /etc/zmqchat/environment") == "zmqchat\n"
    visitor.write("with a forwarder")

    follow("Remove a node", second)
    follow("Go back")
    del visitor.texts[2:]
    visitor.write("on one machine again")
    assert followed == set(sections) - {REPLACEMENT}


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    main()
