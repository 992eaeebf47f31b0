"""Tables that all channels share; see `zmqchat.store.channels`."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names


class ChannelAddressTable(Table):
    """An outside address, and the customer whose conversation belongs to it."""

    id = peewee.BigAutoField()
    channel = no_names(peewee.CharField(32))
    address = no_names(peewee.CharField(255, index=True))  # "" if there is none to answer
    customer = peewee.CharField(64, unique=True)
    is_verified = peewee.BooleanField()  # a message has provably come from it
    created_at = peewee.BigIntegerField()
    handle = free_text(peewee.CharField(64, default=""))  # a phone number or a user name
    last_received_at = peewee.BigIntegerField(default=0)  # the sender's time; it only rises
    sent_count = peewee.BigIntegerField(default=0)  # messages to it since then
    is_blocked = peewee.BooleanField(default=False)  # the customer has blocked the shop
    block_changed_at = peewee.BigIntegerField(default=0)
    thread = no_names(peewee.CharField(32, default=""))  # "" if one conversation has all threads
    subject = free_text(peewee.CharField(255, default=""))  # of the thread
    via = no_names(peewee.CharField(255, default=""))  # another sender, who only named the address

    class Meta:
        indexes = (
            (("address", "channel", "thread"), True),
            (("address", "via"), False),
            (("address", "thread"), False),
        )


class ChannelKeyTable(Table):
    """The hash of something received. It is never deleted, so nothing is received twice."""

    id = peewee.BigAutoField()
    key_hash = no_names(peewee.CharField(64, unique=True))


class ChannelPositionTable(Table):
    """How far a channel has been read, in the channel's own format."""

    id = peewee.BigAutoField()
    channel = no_names(peewee.CharField(32, unique=True))
    position = no_names(peewee.TextField())


class ReplyRouteTable(Table):
    """Where the answers go that are written after message ``seq``."""

    id = peewee.BigAutoField()
    customer = peewee.CharField(64)  # by name, since an agent may write first
    answer = no_names(peewee.CharField(32))  # "", or the key of the only answer that it is for
    seq = peewee.BigIntegerField()
    route = free_text(peewee.TextField())  # a `ReplyRoute` in JSON
    at = peewee.BigIntegerField(index=True)

    class Meta:
        indexes = ((("customer", "answer", "seq"), False),)


class MessengerMessageTable(Table):
    """The messages that a customer's message in a messenger became. A late edit adds a row."""

    id = peewee.BigAutoField()
    key_hash = no_names(peewee.CharField(64, index=True))
    customer = peewee.CharField(64)
    seq = peewee.BigIntegerField()
    last_seq = peewee.BigIntegerField()
    is_editable = peewee.BooleanField()  # message ``seq`` has the whole text, and no other
    changed_at = peewee.BigIntegerField()  # the time of the last edit or of the deletion, or 0
    outside_id = no_names(peewee.CharField(255))
    at = peewee.BigIntegerField()

    class Meta:
        indexes = ((("customer", "seq"), False),)


class MessengerBacklogTable(Table):
    """An update that waits for the download of its files, or of the customer's earlier ones."""

    id = peewee.BigAutoField()
    customer = peewee.CharField(64, index=True)
    content = free_text(peewee.TextField())  # JSON
    at = peewee.BigIntegerField()
