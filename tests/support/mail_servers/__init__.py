"""Real Dovecot and Postfix on loopback; tests get them from the fixture ``mail_servers``.

    shop, ann = mail_servers.account("support"), mail_servers.account("ann")
    ann.send(shop.address, "Where is my parcel?")
    (answer,) = ann.await_mails(1)
    ann.reply(answer, "Thank you")

Only domains that end in ``.example`` exist, and nothing is relayed or looked up. Mail to an unknown
name there bounces. SMTP itself refuses names that start with ``refused`` (550) or ``later`` (450).
To try them by hand, run ``python -m tests.support.mail_servers``.
"""

from tests.support.mail_servers.accounts import Account, text_of
from tests.support.mail_servers.servers import MISSING, MailServers, is_installed

__all__ = ["MISSING", "Account", "MailServers", "is_installed", "text_of"]
