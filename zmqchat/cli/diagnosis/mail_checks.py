"""The checks of `zmqchat doctor` for stored e-mail."""

from collections.abc import Iterator

from zmqchat import config
from zmqchat.cli.common import open_database
from zmqchat.cli.counts import format_count
from zmqchat.cli.diagnosis.checks import Finding, warning_finding
from zmqchat.errors import ConfigError, StartError

SUBJECT = "e-mail"
MAX_NAMED = 10  # conversations per finding


def check_shared_addresses(cfg: config.Config) -> Iterator[Finding]:
    """Name what a person must correct where stored threads took several people for one."""
    from zmqchat.features.email.corrections import merged_senders

    try:
        with open_database(cfg) as transactions:
            rules = list(merged_senders.list_spam_rules(transactions.database))
            blocked = merged_senders.list_blocked(transactions.database)
            mixed = merged_senders.list_mixed(transactions.database)
            hidden = merged_senders.list_hidden_records(transactions.database)
    except ConfigError, StartError:  # reported by `check_database`
        return
    for mailbox, address in rules:
        yield warning_finding(
            SUBJECT,
            f"mailbox {mailbox}: a spam rule for {address} may hit the wrong customers, since"
            " each +tag of it can be another person",
            "remove it in the mailbox's settings, and check the e-mails that were set aside; to"
            " stop all of this sender's e-mail, add a rule of your own",
        )
    for address, names in blocked.items():
        yield warning_finding(
            SUBJECT,
            f"a block of {address} may hit the wrong customers, since each +tag of it can be"
            f" another person; it covers {_list(names)}",
            "unblock them at the desk, then block again only those that you meant",
        )
    if mixed:
        yield warning_finding(
            SUBJECT,
            f"e-mails of several people were merged in {_list(mixed)}",
            "answer with Reply on each person's own e-mail, then mark the conversation as done",
        )
    for address in hidden:
        yield warning_finding(
            SUBJECT,
            f"no conversation shows the team's note or fields about {address}, since each +tag"
            " of it is a separate contact",
            "write to that address at the desk to see them again, or read customer-records in"
            " zmqchat export --all; they may be about only one of those contacts",
        )


def _list(names: list[str]) -> str:
    listed = ", ".join(names[:MAX_NAMED]) + (", ..." if names[MAX_NAMED:] else "")
    return f"{format_count(len(names), 'conversation')}: {listed}"
