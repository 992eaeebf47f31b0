"""Tables for the cluster's nodes and internal settings."""

from __future__ import annotations

import peewee

from zmqchat.store.models.base import Table


class NodeTable(Table):
    """A registered node: it keeps its number, and gets a higher incarnation with every start."""

    number = peewee.BigIntegerField(primary_key=True)
    name = peewee.CharField(64, unique=True)
    incarnation = peewee.BigIntegerField()
    http = peewee.CharField(255)
    url = peewee.CharField(255)
    mesh = peewee.CharField(255)


class SettingTable(Table):
    """An internal cluster-wide value, such as the cluster secret."""

    id = peewee.BigAutoField()
    key = peewee.CharField(64, unique=True)
    value = peewee.CharField(255)
