"""The checks of `zmqchat doctor` for stored e-mail."""

from __future__ import annotations

from collections.abc import Iterator

from zmqchat import config
from zmqchat.cli.common import open_database
from zmqchat.cli.counts import format_count
from zmqchat.cli.diagnosis.checks import Finding, warning_finding
from zmqchat.errors import ConfigError, StartError

SUBJECT = "e-mail"
MAX_NAMED = 10  # conversations per address


def check_shared_addresses(cfg: config.Config) -> Iterator[Finding]:
    """Name the blocks and spam rules on an address through which several people write."""
    from zmqchat.features.email.corrections import merged_senders

    try:
        with open_database(cfg) as transactions:
            rules = list(merged_senders.list_spam_rules(transactions.database))
            blocked = merged_senders.list_blocked(transactions.database)
    except (ConfigError, StartError):  # reported by `check_database`
        return
    for mailbox, address in rules:
        yield warning_finding(
            SUBJECT,
            f"mailbox {mailbox}: a spam rule for {address} can set aside all customers who write"
            " through it with a +tag",
            "remove the rule in the mailbox's settings, and check the e-mails that were set aside",
        )
    for address, names in blocked.items():
        listed = ", ".join(names[:MAX_NAMED]) + (", ..." if names[MAX_NAMED:] else "")
        yield warning_finding(
            SUBJECT,
            f"a block of {address} also hits customers who write through it with a +tag;"
            f" it covers {format_count(len(names), 'conversation')}: {listed}",
            "unblock them at the desk, then block again only those that you meant",
        )
