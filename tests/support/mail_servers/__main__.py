"""Run Dovecot and Postfix on this machine until Ctrl-C, to try e-mail by hand."""

import argparse
import signal
from contextlib import suppress

from tests.support.mail_servers import MISSING, MailServers, is_installed

ADDRESSES = ["support@shop.example", "ann@home.example", "bob@home.example"]
PASSWORD = "mail-secret"
READY = """\
accounts:  {addresses}
password:  {password}
IMAP:      127.0.0.1:{ports.imaps} (TLS), 127.0.0.1:{ports.imap} (STARTTLS or none)
SMTP:      127.0.0.1:{ports.smtps} (TLS), 127.0.0.1:{ports.submission} (STARTTLS or none)
send:      curl smtp://127.0.0.1:{ports.smtp} --mail-from FROM --mail-rcpt TO --crlf -T FILE
inboxes:   {folder}/mail/ADDRESS/new
logs:      {folder}/*.log
Start zmqchat with SSL_CERT_FILE={folder}/ca.pem, and mail.internal: true in nodes.yaml.
Mail to other addresses that end in .example bounces. Ctrl-C stops the servers."""


def main() -> None:
    parser = argparse.ArgumentParser("python -m tests.support.mail_servers", description=__doc__)
    parser.add_argument("addresses", nargs="*", default=ADDRESSES, help="NAME@DOMAIN.example")
    addresses = list(dict.fromkeys(map(str.lower, parser.parse_args().addresses)))
    if not all("@" in one and one.endswith(".example") for one in addresses):
        parser.error("each address must have the form NAME@DOMAIN.example")
    if not is_installed():
        parser.error(f"{MISSING}; scripts/test installs them")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt), MailServers() as servers:
        for address in addresses:
            servers.account(address, PASSWORD)
        values = {"password": PASSWORD, "ports": servers.ports, "folder": servers.folder}
        print(READY.format(addresses=", ".join(addresses), **values), flush=True)
        signal.pause()


if __name__ == "__main__":
    main()
