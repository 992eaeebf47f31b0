"""Revokes the sign-in links that a mail shows to somebody besides their recipient."""

from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.reading.mail import Mail
from zmqchat.store.channels import mail_links
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile


def may_quote_link(mail: Mail) -> bool:
    """A bounce returns a chat mail only to us. The text of a mail with a problem is unknown."""
    return mail.report is None and (mail.had_token or mail.problem is not None)


def revoke(transactions: Transactions, mail: Mail, own: OwnAddresses) -> None:
    """Call this for a mail that `may_quote_link`. Repeating it changes nothing."""
    parties = (one.address for one in (mail.sender, *mail.to, *mail.cc) if one)
    readers = {address for address in parties if address not in own}
    if mail.links:
        name_hash = transactions.erased_names.hash_name
        keys = {customer_profile.entered_address_key(name_hash, one) for one in readers}
        if shared := [link.key for link in mail.links if keys - {link.address_key}]:
            mail_links.revoke(transactions, shared)
        return
    # The link is unreadable, such as behind a scanner's own, but the reply key names its mail.
    sent = sent_mails.find_for(transactions.database, mail)
    if sent and not sent.is_reply and readers - {sent.to}:
        mail_links.revoke_until(transactions, sent.customer, sent.at_ms)
