"""Follows docs/operators/three-machines.md, and fails each machine while the chat is in use."""

import contextlib
import json
import re
import shlex
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.support.browser import chromium
from tests.support.browser.pages import Windows
from tests.support.certificates import make_authority
from tests.support.mail_servers.servers import MailServers
from tests.support.processes import PATIENCE_S, ROOT, wait_until
from tests.system.hosts.capture import Capture
from tests.system.hosts.guide import DOMAIN, SETUP, UNPACK, ReturningVisitor, read_sections
from tests.system.hosts.network import Host, Lan, shell
from tests.system.hosts.traffic import MARKER, BrowserChat, MailExchange, move
from zmqchat.client import reconnecting

PAGE = ROOT / "docs/operators/three-machines.md"
URL = f"https://{DOMAIN}"
MAX_WAIT_S = 15
PORTS = {3306, 4444, 4567, 4568, 5561, 8001}
HEALTH_CHECK = "wsrep_local_state_comment'"
OFFSITE = "/mnt/chat"
# The provider's side: the load balancer that the page asks for, and the mail servers' addresses.
PROVIDER = """
defaults
    timeout connect 2s
    timeout client 75s
    timeout server 75s
listen chat
    mode http
    bind :443 ssl crt provider.pem alpn h2,http/1.1
    http-request set-header X-Forwarded-For %[src]
    http-request set-header X-Forwarded-Proto https
    balance roundrobin
    stick-table type integer size 100k expire 10m
    stick on url_param(via)
    option redispatch 1
    retry-on conn-failure empty-response 503
    http-request disable-l7-retry unless METH_GET
    option httpchk GET /readyz
    timeout check 5s
    option srvtcpka
    srvtcpka-idle 2s
    srvtcpka-intvl 1s
    use-server %[req.cook(node)] if {{ req.cook(node) -m beg chat }}
    default-server ssl ca-file node.pem check inter 1s fall 2 rise 1 tcp-ut 5s
    server chat1 10.0.0.1:8001
    server chat2 10.0.0.2:8001
    server chat3 10.0.0.3:8001
listen imap
    bind :993 ssl crt provider.pem
    server dovecot 127.0.0.1:{ports.imap}
listen smtp
    bind :465 ssl crt provider.pem
    server postfix 127.0.0.1:{ports.submission}
"""


def report(text):
    sys.stdout.write(f"{time.strftime('%T')} {text}\n")


def query(host, statement):
    return host.run(f"mariadb -Nse {shlex.quote(statement)}").splitlines()


def cut_power(hosts):
    for host in hosts:
        host.cut_off()
    for host in hosts:
        host.kill()
    for host in hosts:
        host.reconnect()


def recover_position(host):
    return int(re.search(r":(\d+)", host.run("galera_recovery"))[1])


def wait_for_member(host, **expected):
    def read_status():
        return dict(row.split("\t") for row in query(host, "SHOW STATUS LIKE 'wsrep%'"))

    wanted = {(f"wsrep_{name}", str(value)) for name, value in expected.items()}
    what = f"{expected} on {host.name}"
    wait_until(lambda: wanted <= read_status().items(), what, state=read_status, every_s=0.5)


class ThreadedVisitor(ReturningVisitor):
    """Playwright occupies the main thread's event loop."""

    def write(self, text):
        with ThreadPoolExecutor() as pool:
            pool.submit(super().write, text).result()


class ThreeMachines:
    """The operator's side."""

    def __init__(self, lan):
        self.lan = lan
        self.hosts = {1: self.new_host(1, DOMAIN)}
        self.followed = set()

    def new_host(self, number, alias=""):
        return Host(self.lan, f"chat{number}", number, alias)

    def follow(self, heading, host, changes=(), env=None):
        """Run a section's commands, after replacing the texts in ``changes``."""
        report(f"{host.name}: {heading}")
        script = read_sections(PAGE)[heading]
        for old, new in dict(changes).items():
            assert old in script, old
            script = script.replace(old, new)
        script = re.sub(r"(?m)^.* && .*$", r"\g<0> || exit", script)  # set -e overlooks these
        self.followed.add(heading)
        return host.run(f"cd; {script}", env)

    def set_up(self, visitor, mail_servers, mailbox):
        first = self.hosts[1]
        first.run(SETUP)
        visitor.write("on one machine")
        first.run(f"zmqchat server backup offsite {OFFSITE}")
        self.follow("Prepare", first)
        self.follow("Create the database", first)
        self._start_provider(mail_servers.ports)
        self._add_mailbox(mailbox)
        self.follow("Switch", first)
        self.lan.names |= {first.address: first.name, "10.0.0.254": DOMAIN}
        self.lan.publish_names()
        self.add(2)
        self.add(3)

    def _start_provider(self, ports):
        make_authority(Path.cwd(), "public", f"DNS:{DOMAIN}")
        Path("provider.cfg").write_text(PROVIDER.format(ports=ports))
        self.hosts[1].run("cp /etc/zmqchat/node.pem $TEST_FOLDER")
        shell("cat public.{pem,key} > provider.pem; haproxy -f provider.cfg &> provider.log &")

    def _add_mailbox(self, mailbox):
        settings = mailbox.settings(
            imap_server=f"{DOMAIN}:993",
            smtp_server=f"{DOMAIN}:465",
            smtp_security="tls",
            password_file="mail.password",
        )
        self.hosts[1].run(f"""
            cd /etc/zmqchat
            install --mode 640 {mailbox.password_file} mail.password
            cp $TEST_FOLDER/public.pem .
            echo SSL_CERT_FILE=$PWD/public.pem >> environment
            echo 'mail: {{internal: true}}' >> cluster.yaml
            echo 'mailboxes: [{json.dumps(settings)}]' >> cluster.yaml
        """)

    def add(self, number):
        working = next(iter(self.hosts.values()))
        self.hosts[number] = self.new_host(number)
        self.follow("Add or replace a machine", working, {"10.0.0.2": self.hosts[number].address})

    def boot(self, host):
        host.run(f"systemctl start haproxy mariadb zmqchat@{host.name}")

    def wait_until_complete(self):
        for host in self.hosts.values():
            wait_for_member(host, cluster_size=3, local_state_comment="Synced")

    def list_dead_connections(self):
        """The client addresses of database connections that only the server still has."""
        served = set()
        held = set()
        for host in self.hosts.values():
            for line in host.run("ss -Htn state established").splitlines():
                local, peer = line.split()[2:4]
                held.add(local)
                if local.endswith(":3306"):
                    served.add(peer)
        return served - held

    def reboot_together(self, *numbers):
        hosts = [self.hosts[number] for number in numbers]
        cut_power(hosts)
        with ThreadPoolExecutor() as pool:  # the members wait for each other
            list(pool.map(self.boot, hosts))
        self.wait_until_complete()
        report(f"{len(hosts)} machines are back after a power failure")

    def restart_without_first(self):
        cut_power(self.hosts.values())
        self.hosts.pop(1).destroy()
        older, newest = sorted(self.hosts.values(), key=recover_position)
        self.follow("If all machines fail", newest, {"/var/lib/mysql": "/run/mysql-data"})
        self.boot(newest)
        self.boot(older)

    def read_recovery_key(self):
        return json.loads(self.hosts[2].run("cat /etc/zmqchat/backup.json"))["recovery_key"]

    def lose_all(self):
        for number in list(self.hosts):
            self.hosts.pop(number).destroy()

    def recover_from_offsite(self):
        key = self.read_recovery_key()
        self.lose_all()
        self.hosts[2] = self.new_host(2)
        self.hosts[2].run(UNPACK)
        first_part = "--config-only $target\n"
        changes = {
            "s3:https://s3.example.com/chat": OFFSITE,
            first_part: first_part + read_sections(PAGE)["Create the database"],
        }
        self.follow("Restore a backup", self.hosts[2], changes, {"RESTIC_PASSWORD": key})


class Failures:
    """Each public method is a part of the scenario, and leaves three working machines."""

    def __init__(self, machines, chats, mail):
        self.chat_waits_s = {}
        self._machines = machines
        self._hosts = machines.hosts
        self._chats = chats
        self._mail = mail

    @contextlib.contextmanager
    def _measuring(self, event, *, is_limited=True):
        start = time.time()
        yield
        self._mail.wait_for_answer()
        chat_s = max(chat.longest_wait_s(start, time.time()) for chat in self._chats)
        mail_s = max(self._mail.round_trips_s(start, time.time()))
        report(f"{event}: longest wait {chat_s:.1f} s in a chat, {mail_s:.0f} s for a mail")
        if is_limited:
            self.chat_waits_s[event] = chat_s

    @contextlib.contextmanager
    def _failing(self, number, event):
        """Put a customer and a desk on this host, and their partners on the other two."""
        host = self._hosts[number]
        others = [one for one in self._hosts.values() if one is not host]
        move(self._chats[0].customer, host.name)
        move(self._chats[0].desk, others[0].name)
        move(self._chats[1].customer, others[1].name)
        move(self._chats[1].desk, host.name)
        with self._measuring(f"{host.name} {event}"):
            yield host
            wait_for_member(others[0], cluster_size=2, cluster_status="Primary")

    def cut_off(self, number):
        with self._failing(number, "is cut off") as host:
            host.cut_off()
        with self._measuring(f"{host.name} is reconnected"):
            host.reconnect()
            self._machines.wait_until_complete()

    def kill(self, number):
        with self._failing(number, "is killed") as host:
            host.kill()
        with self._measuring(f"{host.name} boots"):
            self._machines.boot(host)
            self._machines.wait_until_complete()

    def lose_first(self, visitor):
        with self._failing(1, "is lost"):
            self._hosts.pop(1).destroy()
        with self._measuring("chat2 makes a backup"):
            visitor.write("without the first machine")
            self._hosts[2].run("zmqchat server backup")
            self._hosts[3].run("""
                zmqchat server backup extract --offsite ~/newest.backup
                grep --quiet 'without the first machine' ~/newest.backup
            """)
        with self._measuring("chat1 is replaced"):
            self._machines.add(1)
            self._machines.wait_until_complete()

    def lose_two(self):
        last = self._hosts[3]
        with self._measuring("two are lost, and the last continues", is_limited=False):
            self._hosts.pop(1).destroy()
            self._hosts.pop(2).destroy()
            wait_for_member(last, cluster_size=1, cluster_status="non-Primary")
            self._machines.follow("If two machines fail", last)
        with self._measuring("both are replaced"):
            self._machines.add(1)
            self._machines.add(2)
            self._machines.wait_until_complete()


def open_chats(browser, host):
    windows = Windows(browser)
    windows.context = {"ignore_https_errors": True, "reduced_motion": "reduce"}
    chats = []
    for name in ("Bea", "Carl"):
        link = host.run("zmqchat user link super_admin").strip().partition("#link=")[2]
        chats.append(BrowserChat(windows, URL, name, link))
    return chats


def read_messages(host):
    return query(host, "SELECT msg FROM zmqchat.message ORDER BY conversation_id, seq")


def read_epoch(host):
    return query(host, "SELECT value FROM zmqchat.setting WHERE `key` = 'database_epoch'")[0]


def stop_and_check(machines, chats, mail):
    def read_delivery(answer):
        url = f"{URL}/api/conversations/{answer.conversation}/delivery"
        states = chats[0].desk.page.request.get(url).json()["data"]["states"]
        return {one["seq"]: one["state"] for one in states}.get(answer.seq)

    mail.stop(read_delivery)
    for chat in chats:
        chat.stop()
    machines.hosts[1].wait_for_clean_status(["chat1", "chat2", "chat3"])
    for host in machines.hosts.values():
        stored = read_messages(host)
        for traffic in (*chats, mail):
            traffic.check(stored)
    report(f"{len(stored)} messages; {len(mail.unknown)} answers by mail ended as unknown")


def main(mail_servers, browser, lan):
    shell("mount -t tmpfs -o mode=755 none /mnt")
    capture = Capture(PORTS, [MARKER, HEALTH_CHECK])
    mailbox = mail_servers.account("support")
    visitor = ThreadedVisitor()
    machines = ThreeMachines(lan)
    machines.set_up(visitor, mail_servers, mailbox)
    third = machines.hosts[3]
    epoch = read_epoch(third)
    token = third.run("zmqchat token create answers").strip()
    mail = MailExchange(mail_servers, mailbox, URL, token)
    chats = open_chats(browser, third)

    failures = Failures(machines, chats, mail)
    for number in (1, 2, 3):
        failures.cut_off(number)
    list_dead = machines.list_dead_connections
    wait_until(lambda: not list_dead(), "no dead connection", state=list_dead, every_s=1)
    for number in (1, 2, 3):
        failures.kill(number)
    failures.lose_first(visitor)
    failures.lose_two()
    stop_and_check(machines, chats, mail)
    machines.follow("Check the cluster", third)
    assert capture.used == PORTS, capture.used
    assert capture.readable == {MARKER: set(), HEALTH_CHECK: {3306}}, capture.readable

    stored = read_messages(third)
    machines.reboot_together(1, 2)
    machines.reboot_together(1, 2, 3)
    machines.restart_without_first()
    assert read_messages(third) == stored
    visitor.write("after a power failure")
    assert read_epoch(third) == epoch

    machines.recover_from_offsite()
    visitor.texts.remove("after a power failure")  # newer than the last backup
    visitor.write("after the loss of all three")
    assert machines.followed == set(read_sections(PAGE))
    assert max(failures.chat_waits_s.values()) <= MAX_WAIT_S, failures.chat_waits_s


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    network = Lan("10.0.0")
    with MailServers() as servers, chromium() as program:
        main(servers, program, network)
