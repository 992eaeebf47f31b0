"""Tables for the cluster's nodes and internal settings."""

import peewee

from zmqchat.store.models.base import Table, no_names


class NodeTable(Table):
    """A registered node. Its number is stable, and ``incarnation`` increases with every start."""

    number = peewee.BigIntegerField(primary_key=True)
    name = no_names(peewee.CharField(64, unique=True))
    incarnation = peewee.BigIntegerField()
    http = no_names(peewee.CharField(255))  # the listen address, or "" once the node has stopped
    url = no_names(peewee.CharField(255))  # the public URL
    mesh = no_names(peewee.CharField(255))  # the ZeroMQ endpoint that other nodes connect to


class SettingTable(Table):
    """An internal cluster-wide value, such as the cluster secret."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(64, unique=True))
    value = no_names(peewee.CharField(255))
