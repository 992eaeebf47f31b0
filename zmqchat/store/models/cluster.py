"""Tables for the cluster's nodes and internal settings."""

from __future__ import annotations

import peewee

from zmqchat.store.models.base import Table


class NodeTable(Table):
    """A registered node. Its number is stable, and ``incarnation`` increases with every start."""

    number = peewee.BigIntegerField(primary_key=True)
    name = peewee.CharField(64, unique=True)
    incarnation = peewee.BigIntegerField()
    http = peewee.CharField(255)  # the listen address, or "" once the node has stopped
    url = peewee.CharField(255)  # the public URL
    mesh = peewee.CharField(255)  # the ZeroMQ endpoint that other nodes connect to


class SettingTable(Table):
    """An internal cluster-wide value, such as the cluster secret."""

    id = peewee.BigAutoField()
    key = peewee.CharField(64, unique=True)
    value = peewee.CharField(255)
