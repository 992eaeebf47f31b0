"""Customers of a messenger, written directly to a store."""

from zmqchat.store.channels import addresses
from zmqchat.store.models.channels import ChannelAddressTable


def add_customer(transactions, channel: str, address: str, kind: str = "pigeon", **columns) -> str:
    with transactions.write() as now_ms:
        contact = addresses.Contact(kind, channel, address)
        customer = addresses.get_or_create(transactions, now_ms, contact)
        change = ChannelAddressTable.update(**{"last_received_at": now_ms, **columns})
        change.where(ChannelAddressTable.customer == customer).execute(transactions.database)
    return customer
