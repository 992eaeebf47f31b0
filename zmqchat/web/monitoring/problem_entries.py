"""One entry per kind of problem: what is wrong, its impact on customers, and what to do.

The cluster page, `zmqchat status`, `zmqchat doctor` and the admins' alerts all show these. An entry
is chosen by the process that shows it, so it also explains the reports of older nodes.
"""

from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import quote

from zmqchat.config import Config, sqlite_path
from zmqchat.config.image import is_in_image
from zmqchat.config.one_machine import GUIDE
from zmqchat.errors import REPLACED, REPLACED_ADVICE
from zmqchat.web.monitoring import advice as remedies
from zmqchat.web.monitoring.advice import Advice

if TYPE_CHECKING:
    from zmqchat.web.monitoring.health_report import ServiceHealth


class Entry(NamedTuple):
    """The explanation of a problem.

    In ``advice``, ``{0}`` is the name of its subject, and backticks enclose a command.
    """

    impact: str
    advice: str | Advice
    link: str = ""  # the page that can cure it; {item} is the id of its card
    short: str = "problem.other_remedy"  # the key of the advice, shortened and translated
    text: str = "{subject}: {detail}"  # what is wrong

    def advise(self, subject: str = "") -> str:
        return self.advice.format(subject)


def with_link(advice: str, link: str) -> str:
    """Join the two for a medium that has only text."""
    return f"{advice} (in the browser: {link})" if link else advice


def _in_settings(impact: str, advice: str, page: str) -> Entry:
    return Entry(impact, advice, f"/settings/{page}", "problem.settings_remedy")


_NONE = "none so far"
_NODE_DOWN = "they move to another node; if none is running, they cannot chat"
_DELAYED = "messages between nodes may arrive late; none is lost"
_SLOW = "messages arrive late"
_MAIL_WAITS = "e-mails to them wait, and are retried for a day; the chat works"
_ALERTS_WAIT = "they may wait longer, since agents miss alerts; alerts are retried for 15 minutes"
_NO_BACKUP = "none so far, but a failure would lose all since the last good backup"
_CERTIFICATE = "browsers cannot open the chat while the certificate is invalid"
_NO_DATABASE = "they cannot send messages or start a chat on a node without its database"
_LOCKED_OUT = "on every node, their messages wait, and they cannot start a chat"
_AFTER_OUTAGE = "if a database problem has just ended, so does this within a minute. Otherwise,"
_CHECK_MAIL_SERVER = (
    "check the mail server: is it running, and is its address right? The nodes retry by themselves;"
    " a test shows the result at once"
)
_DAILY_BACKUP = (
    "check that `zmqchat daily-backup` is running, and read its log; with Compose:"
    " `docker compose up --detach backup`; `docker compose logs backup`"
)

# By `ProblemKind`. The kind "receiver" stands for all of `SERVICES`.
CLUSTER = {
    "database": Entry(
        _NO_DATABASE,
        "start the database server if it is down, and check the network to it; the nodes reconnect"
        " by themselves. For any other cause, run on the node's machine: `zmqchat doctor`",
        text="{subject} has a database problem: {detail}",
    ),
    "silent": Entry(_NODE_DOWN, remedies.START_NODE, text="{subject} is not responding: {detail}"),
    "refused": Entry(
        "unknown, since the node's state is unknown",
        "upgrade the node if it is outdated; all nodes must have the same ZMQCHAT_SECRET",
        text="{subject} did not report its status: {detail}",
    ),
    "forwarder": Entry(
        _DELAYED,
        Advice(
            "start or restart it: `systemctl restart zmqchat-forwarder@{0}`, or without systemd, in"
            " the folder of nodes.yaml: `zmqchat forwarder --name {0}`. If its port is in use, it"
            " may be hung: find it with `pgrep -af zmqchat`, and end it with `kill -9` first. If a"
            " restart does not help, check those nodes' mesh keys, their entry for {0}, and the"
            " firewall",
            "start or restart its container. If that does not help, check those nodes' mesh keys,"
            " their entry for {0}, and the firewall",
        ),
        text="forwarder {subject} is not connected to {detail}",
    ),
    "unheard": Entry(
        _DELAYED,
        "check that the nodes reach each other's mesh port through the firewall, and that they"
        " have the same mesh keys, if any",
        text="{subject} is not receiving heartbeats from {detail}",
    ),
    "twice": Entry(
        "they reconnect whenever one instance replaces the other",
        remedies.RENAME_NODE,
        text="{subject} was started twice: another instance was running at {detail}",
    ),
    "stranger": Entry(
        "none if the other node belongs to a copy; otherwise its messages arrive late",
        "give the copy its own forwarder, cluster name and mesh key; if there is no copy, check"
        " that the named node reaches the database and the mesh, and has the same version, cluster"
        " secret and mesh settings",
        text="{subject} is ignoring frames from {detail}",
    ),
    "restore": Entry(
        "they can chat, but get no answers by e-mail or messenger",
        "confirm the restore, unless this is a test or a copy of a running cluster",
        "/desk",
        text="a backup was restored: e-mail, messengers, webhooks and automatic deletion are paused"
        " until an admin confirms it, at the desk or with zmqchat confirm-restore",
    ),
    "other_secret": Entry(
        "they may lose their conversation when they move between these nodes",
        "give all nodes the same value, then restart the one that was wrong",
        text="{subject} has another ZMQCHAT_SECRET than {detail}, and refuses their visitors",
    ),
    "secret": Entry(
        "returning visitors get an empty chat, and channels with a stored secret have stopped",
        "restore the earlier value, or give it as ZMQCHAT_PREVIOUS_SECRET, and restart all nodes."
        " If the change was intended, this is reported for a day",
        text="ZMQCHAT_SECRET was replaced without a rotation at {detail}: visitors have lost their"
        " conversations, and earlier sign-ins, bot tokens, authenticator apps and stored secrets no"
        " longer work",
    ),
    "setting": Entry(
        "the setting does not apply to them",
        "correct it in the settings",
        "/settings",
        text="cannot use a stored setting: {detail}",
    ),
    "certificate": Entry(
        _CERTIFICATE,
        "renew it with `zmqchat certificate renew`, or replace tls.cert and send the nodes SIGHUP;"
        " see docs/operators/https.md",
        short="problem.tls_remedy",
        text="{subject} has a certificate problem: {detail}",
    ),
    "clock": Entry(
        "times may be wrong, and customers who signed in at your site may be refused",
        "synchronize the clocks of all machines with NTP, then restart each node whose message"
        " times are ahead",
        text="{subject} has a clock problem: {detail}",
    ),
    "busy": Entry(
        _SLOW,
        "check the CPU load on the node's machine, or add a node",
        text="{subject} is slow: its event loop was busy for {detail}",
    ),
    "commits": Entry(
        _SLOW,
        f"{_AFTER_OUTAGE} check the load on the database's disk",
        text="{subject} is slow: commits are taking {detail}",
    ),
    "deliveries": Entry(
        _SLOW,
        f"{_AFTER_OUTAGE} check the load on the database's disk, and on the node's CPU",
        text="{subject} is slow: messages are taking {detail}",
    ),
    "version": Entry(
        "new features may not work until all nodes have them",
        "finish the upgrade: restart the older nodes",
        text="{subject} is running a different version from the other nodes: {detail}",
    ),
    "config": Entry(
        "the chat may behave differently from node to node",
        "compare that section in `zmqchat config show` on the machines; it includes variables and"
        " the mesh keys' fingerprints. Correct the wrong one, then restart its node",
        text="{subject} is configured differently from the other nodes: {detail}",
    ),
}

# By `RequestFailure`, where the kind's own advice would be wrong.
ADVICE_BY_REASON: dict[str, str | Advice] = {
    # The kernel still accepts connections for a hung process, so its requests time out.
    "timeout": remedies.RESTART_HUNG_NODE,
    "other_database": "compare the key database in `zmqchat config show` on both machines, then"
    f" restart {{0}}. Machines cannot share an SQLite file; see {GUIDE}",
    "unregistered": "run `zmqchat db status` on the machine of {0}, and check its network",
    "wrong_node": "give {0} an address at which the other nodes reach it, then restart it",
    "loopback_mesh": "set each node's mesh to its machine's address in the network, then restart"
    f" the nodes; see {GUIDE}",
}

DISK = Entry(
    "files are refused when space is low, and messages too once the disk is full",
    "enlarge the disk, or free up space on it, but delete none of the database's files. No restart"
    " is needed. If the database itself takes the space (see `zmqchat db status`), make a little"
    " room first, then delete old attachments: `zmqchat purge --files-only --older-than 365d`",
    short="problem.disk_remedy",
)
FULL_DISK = DISK._replace(impact="their messages wait until there is room, and files are refused")
REPLACED_FILE = Entry(
    "they cannot send messages until the nodes have a database again",
    "leave the nodes running until their log says that the data was saved in a copy, rescued-….db."
    " Then stop them, move the database's own files aside, run `zmqchat restore` with the copy in"
    " which `zmqchat verify` counts the most messages, start them, and run"
    " `zmqchat confirm-restore`;"
    f" {REPLACED_ADVICE}",
)
# For the cluster page, when no node can send it a status. Its HTML has them, and is served without
# a sign-in, so they must not reveal the database or the platform.
OUTAGES = {
    "noNode": {
        "impact": "they cannot chat, unless only this browser has lost its connection",
        "advice": "check this browser's network. Then run `zmqchat status` on the server, and start"
        " each node that is down: `systemctl start zmqchat@NAME`, or without systemd, in the"
        " folder of nodes.yaml: `zmqchat node --name NAME`. With containers, start them, and read"
        " their logs",
    },
    "noDatabase": {
        "impact": _NO_DATABASE,
        "advice": "leave the nodes running. With a database server, start it if it is down, and"
        " check the network to it. With SQLite, check that the file is in its place, writable, and"
        " on a disk with free space. To see the cause, run on the node's machine: `zmqchat doctor`",
    },
}

# By `ServiceKind`, or by the kind that a feature adds.
SERVICES = {
    "mail": _in_settings(_MAIL_WAITS, _CHECK_MAIL_SERVER, "mail"),
    "mailbox": _in_settings(
        "their e-mails wait on the mail server, unseen by agents",
        _CHECK_MAIL_SERVER,
        "mailbox?id={item}",
    ),
    "sender_check": _in_settings(
        "their e-mails arrive, but count as unverified",
        "correct or empty the name of the server that checks senders",
        "mailbox?id={item}",
    ),
    "messenger": _in_settings(
        "their messages do not reach the inbox",
        "check the account, then test it; its page shows how long the messenger keeps messages",
        "messenger?id={item}",
    ),
    "messenger_out": _in_settings(
        "answers do not reach them", "check the account, then test it", "messenger?id={item}"
    ),
    "webhook": _in_settings(
        "the chat works, but the receiving program gets no events; they are retried for a day",
        "start or repair the receiving program, or correct the webhook's address; then send a test",
        "webhooks",
    ),
    "push": Entry(
        _ALERTS_WAIT,
        "check that the nodes can reach this host, then send a test to a device",
        "/profile",
    ),
    "group_chat": _in_settings(_ALERTS_WAIT, "check its address, then send a test", "alerts"),
    "sso": _in_settings(
        "they may wait longer, since agents cannot sign in with it",
        "check the identity provider, then test it, and sign in with it; `zmqchat user link NAME`"
        " signs a user in without it",
        "sign-in",
    ),
    "assist": _in_settings(
        "they get no first answers, and agents no translations or drafts",
        "test the model's address, name and key",
        "integrations#assist",
    ),
    "orders": _in_settings(
        "agents cannot see their orders",
        "check the shop's endpoint, then test it on the Orders card",
        "integrations#orders",
    ),
    "job": Entry(
        "the job's work is delayed",
        "the log of a node has the traceback; the job is retried within 10 minutes",
    ),
    "model": Entry(
        "suggested answers fit less well, since the node finds them by words",
        "run `zmqchat model download` on that node's machine, which also replaces a damaged file",
    ),
    "certificate": Entry(
        _CERTIFICATE,
        "check that the domain points to the server and that port 80 is open, then run there:"
        " `zmqchat certificate renew`",
        short="problem.certificate_remedy",
    ),
    "tls": CLUSTER["certificate"],
    "disk": DISK,
    "node_disk": DISK._replace(
        advice="enlarge the disk of that node's machine, or free up space on it"
    ),
    "database": Entry(
        "their latest messages may be gone, and erased customers may be back",
        "repeat the erasures and the changes of access since that time, then run:"
        ' `zmqchat db dismiss-loss`; see "After a loss" in docs/operators/replicas.md',
        short="problem.database_remedy",
    ),
    "date": Entry(_NONE, 'see "A wrong date" in docs/operators/troubleshooting.md'),
    "database_members": Entry(
        "none so far, but another failure can stop the chat",
        'start the missing database server; if it is gone for good, see "Database members" in'
        " docs/operators/monitoring.md",
        short="problem.members_remedy",
    ),
    "backup": Entry(
        _NO_BACKUP,
        Advice(
            "make one now, which shows any error: `zmqchat server backup`; check the nightly ones:"
            " `systemctl status zmqchat-backup.timer zmqchat-backup`",
            _DAILY_BACKUP,
        ),
        short="problem.backup_remedy",
    ),
    "file_store": Entry("older files may not open", "run `zmqchat files check`"),
    "moved_files": Entry(
        "some older files do not open", 'see "Recover a lost bucket" in docs/operators/backup.md'
    ),
    "heartbeat": Entry(
        _NONE, "check ZMQCHAT_HEARTBEAT_URL, and restart the nodes after changing it"
    ),
    "machine": Entry(_NODE_DOWN, remedies.START_NODE),
}
DAILY_BACKUP = Entry(_NO_BACKUP, _DAILY_BACKUP, short="problem.backup_files_remedy")
_NEWER_SERVICE = Entry("unknown to this version", "run `zmqchat doctor` on an upgraded node")

# By `CauseCode`: what differs from the service's entry.
_BY_CAUSE: dict[str, dict[str, Any]] = {
    "sign_in_refused": {
        "advice": "the mail server refuses the sign-in. If nodes.yaml names a password_file for it,"
        " correct that file, and restart the nodes one at a time. Otherwise, change the user name"
        " and password in the settings, or sign in again, then send a test. Some providers require"
        " an app password"
    },
    "sending_limit": {
        "impact": "e-mails to them wait for up to a day, and are sent once the limit ends, answers"
        " first; the chat works",
        "advice": "the mail server works: wait, or ask the provider for a higher limit",
        "short": "problem.limit_remedy",
    },
    "disk_full": {"advice": DISK.advice, "link": "", "short": DISK.short},
    "sender_quota": {
        "impact": "one sender's e-mails are skipped; those of others arrive",
        "advice": "read them in a mail program, or raise limits.sender_bytes_per_week",
        "link": "",
        "short": "problem.other_remedy",
    },
    "database_vanished": {
        "advice": 'see "A vanished database" in docs/operators/backup.md',
        "short": "problem.other_remedy",
    },
}


def for_service(health: ServiceHealth) -> Entry:
    entry = SERVICES.get(health.kind, _NEWER_SERVICE)
    if health.kind == "backup" and (health.item == "files" or is_in_image()):
        entry = DAILY_BACKUP
    elif health.kind == "disk" and remedies.FULL in health.cause:
        entry = FULL_DISK
    elif health.kind == "mail" and health.name != "mail":  # a mailbox's own server
        entry = entry._replace(link=SERVICES["mailbox"].link)
    if health.state == "failing":  # otherwise the cause is that of a failure that is over
        entry = entry._replace(**_BY_CAUSE.get(health.cause_code or health.reason, {}))
    return entry._replace(link=entry.link.format(item=quote(health.item, safe="")))


def for_database(config: Config, error: str, *, is_node: bool) -> Entry:
    """Explain a database that a running node, or else the command itself, cannot use."""
    if REPLACED in error:
        return REPLACED_FILE
    if remedies.FULL in error:
        return FULL_DISK
    entry = CLUSTER["database"]
    if sqlite_path(config.database) is not None:
        if remedies.LOCKED in error:
            return entry._replace(impact=_LOCKED_OUT, advice=remedies.UNLOCK_SQLITE_FILE)
        entry = entry._replace(advice=remedies.CHECK_SQLITE_FILE)
    elif not is_node:
        return entry._replace(advice=remedies.for_database_server(error))
    return entry._replace(advice=remedies.for_node_database(error) or entry.advice)
