"""Writes mbox files, and imports them."""

from tests.features.email.reading.mails import mail
from zmqchat.config import Config
from zmqchat.features.importing.loading.load import load
from zmqchat.features.importing.sources.mbox.source import MboxSource
from zmqchat.store.db.transactions import open_database

ANN, TOM, SHOP = "ann@home.example", "tom@work.example", "support@shop.example"
SEPARATOR = b"From 1626259434534554251@xxx Mon Mar 11 01:31:25 +0000 2019\r\n"  # as in Takeout


def question(number, content, parent=None, **headers):
    """Return a mail from Ann. ``number`` is its id and its minute."""
    defaults = {"Message_ID": f"<{number}@x>", "Date": f"4 Mar 2019 10:{number:02}:00 +0100"}
    if parent is not None:
        defaults |= {"In_Reply_To": f"<{parent}@x>", "Subject": "Re: My order"}
    return mail(content, **defaults | headers)


def answer(number, content, parent=None, **headers):
    return question(number, content, parent, **{"From": f"Sam <{SHOP}>", "To": ANN} | headers)


def write(path, *mails):
    path.parent.mkdir(parents=True, exist_ok=True)
    escaped = (raw.replace(b"\nFrom ", b"\n>From ") for raw in mails)
    path.write_bytes(b"".join(SEPARATOR + raw + b"\r\n\r\n" for raw in escaped))
    return path


def run_import(url, *paths, addresses=(SHOP,), mailboxes=(), **options):
    config = Config(nodes=[], database=url, mailboxes=list(mailboxes))
    with open_database(url) as transactions:
        source = MboxSource(paths, config, transactions, addresses=addresses)
        return load(transactions, config, source, **options)


def read_texts(db):
    """Return the messages by address. Answers start with "> "."""
    found = {}
    for address, is_answer, text in db.run(
        "SELECT a.address, m.author != c.customer, m.msg FROM message m"
        " JOIN conversation c ON c.id = m.conversation_id"
        " JOIN channel_address a ON a.customer = c.customer ORDER BY m.seq"
    ):
        found.setdefault(address, []).append("> " * is_answer + text)
    return found


def count(findings):
    return {reason: finding.count for reason, finding in findings.items()}
