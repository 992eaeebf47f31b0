"""Tables for the search indexes, which nodes can rebuild."""

import peewee

from zmqchat.store.models.accounts import (
    UserTable,
)
from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.desk import (
    CaseEntryTable,
    CustomerDetailsTable,
)


class SearchTextTable(Table):
    """The search tokens of a message; see `ngrams`."""

    is_derived = True

    message = peewee.BigIntegerField(primary_key=True)
    tokens = no_names(peewee.TextField())


class IndexProgressTable(Table):
    """The sequence number of the last indexed message in a conversation."""

    is_derived = True

    conversation = peewee.BigIntegerField(primary_key=True)
    seq = peewee.BigIntegerField()

    class Meta:
        table_name = "search_mark"


class UserWordTable(Table):
    """A word of a customer's display name; see `features.search.customers`."""

    is_derived = True

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(UserTable, on_delete="CASCADE")
    word = no_names(peewee.CharField(64))

    class Meta:
        indexes = ((("word", "owner"), False),)


class DetailsWordTable(Table):
    """A part of a customer's e-mail address; see `features.search.customers`."""

    is_derived = True

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(CustomerDetailsTable, on_delete="CASCADE")
    word = no_names(peewee.CharField(64))

    class Meta:
        indexes = ((("word", "owner"), False),)


class DetailsFieldTable(Table):
    """The hash of a field's value in a customer's details; see `features.search.field_index`."""

    is_derived = True

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(CustomerDetailsTable, on_delete="CASCADE")
    word = no_names(peewee.CharField(32))

    class Meta:
        indexes = ((("word", "owner"), False),)


class RecordFieldTable(Table):
    """The hash of a field's value in a customer's record; see `features.search.field_index`."""

    is_derived = True

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(CustomerRecordTable, on_delete="CASCADE")
    word = no_names(peewee.CharField(32))

    class Meta:
        indexes = ((("word", "owner"), False),)


class NoteWordTable(Table):
    """The beginning of a word in an internal note; see `features.search.notes`."""

    is_derived = True

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(CaseEntryTable, on_delete="CASCADE")
    word = no_names(peewee.CharField(64))

    class Meta:
        indexes = ((("word", "owner"), False),)
