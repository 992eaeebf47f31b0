"""The parts of the carry-over that a restore can do without, if they are damaged."""

import enum

from zmqchat.features.backup.table_copy import RowReader

GAPS_KIND = "gaps"


class CarryOverGap(enum.Enum):
    """Values are for the operator. Names are stored in a saved carry-over."""

    AUDIT_LOG = "the audit log, which must prove that revocations are newer than the backup"
    ACCOUNTS = (
        "the accounts; disabled ones, old passwords and roles, ended sign-ins and bots' revoked"
        " tokens may work again: check zmqchat user list, zmqchat token list --all and the blocked"
        " customers"
    )
    FACTORS = "the second factors; those of the backup work again: reset the ones that were lost"
    MEMBERSHIPS = "the changes of teams; removed members and leads may be back: check the teams"
    SECRETS = "the changes of stored secrets; replaced ones may be back: replace them again"
    RECEIVERS = (
        "the webhooks, group chats, mailboxes, messengers, Assist and order lookups; deleted or"
        " switched-off ones may be on: check them"
    )
    CONSENTS = "the unsubscriptions; people may get messages that they have turned off"
    PERSON_LINKS = "the links between conversations; unlinked ones may be linked again"
    EDITS = "the edited messages; withdrawn and edited ones may show their earlier text"
    ONE_TIME_LINKS = "the one-time links; used or replaced ones may work again until they expire"
    SCOPED_TOKENS = "the API tokens; revoked ones may work again: check zmqchat token list --all"
    SETTING_TOKENS = (
        "the tokens for reports and mailboxes; revoked ones may work again:"
        " check zmqchat token list --all and the mailboxes' tokens"
    )
    MAIL_LINKS = "the customer details; corrected addresses and revoked e-mailed links may be back"
    RESTORE_HOLD = "the state of an earlier restore; if that asked you to repeat erasures, do so"
    DELETED_MESSAGES = (
        "the list of received messages; deleted ones may arrive again, and revoked e-mailed links"
        " may work again: delete erased people's recent e-mails in the mailbox"
    )
    ERASED_ADDRESSES = (
        "the addresses that imports skip; an import may bring back people who were erased since"
        " the backup: erase them again after it"
    )
    DRAFTS = "the e-mail drafts; sent or discarded ones may return: ask agents to check theirs"
    CANCELLATIONS = "the cancellations; cancelled messages may be scheduled again: check them"
    OBJECTS = "the list of moved files; objects written since the backup may never be pruned"
    USED_IDS = "the id counters; ids may repeat, so programs may take new events for duplicates"
    MONITORED_BACKUPS = "the health records; daily backups are not monitored until the next one"


def read_gaps(read: RowReader) -> list[CarryOverGap]:
    """List the gaps. A gap is certain to be listed only once its rows were read to their end."""
    names = {name for (name,) in read(GAPS_KIND)}
    return [gap for gap in CarryOverGap if gap.name in names]
