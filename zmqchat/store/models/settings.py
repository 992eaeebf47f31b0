"""Tables for the settings that admins change in the browser."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names


class ShopSettingTable(Table):
    """The values of one *card*: a group of settings, such as a site; see `config.cards`."""

    id = peewee.BigAutoField()
    section = no_names(peewee.CharField(32))
    item = no_names(peewee.CharField(64))  # identifies the card among those of its section
    value = free_text(peewee.TextField())  # a JSON object, keyed by dotted path
    version = peewee.BigIntegerField()
    changed_at = peewee.BigIntegerField()
    changed_by = peewee.CharField(64)  # an account; "" for a CLI command

    class Meta:
        indexes = ((("section", "item"), True),)


class PastRulesTable(Table):
    """One version of the targets and opening hours; see `store.settings.past_rules`."""

    id = peewee.BigAutoField()
    since = peewee.BigIntegerField()  # it applies to waits that ended after this time
    value = no_names(peewee.TextField())  # JSON


class SecretTable(Table):
    """A secret setting. Stored separately, so that no export reads it by accident."""

    id = peewee.BigAutoField()
    name = no_names(peewee.CharField(128, unique=True))
    value = no_names(peewee.TextField())  # encrypted


class PictureTable(Table):
    """An uploaded logo or profile picture."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32, unique=True))  # its public id
    type = no_names(peewee.CharField(128))
    data = peewee.BlobField()
    uploader = peewee.CharField(64)
    created_at = peewee.BigIntegerField()


class WidgetLoadTable(Table):
    """When a site's widget was last loaded on an origin."""

    id = peewee.BigAutoField()
    site = no_names(peewee.CharField(64))
    origin = no_names(peewee.CharField(255))
    seen_at = peewee.BigIntegerField()

    class Meta:
        table_name = "site_sighting"
        indexes = ((("site", "origin"), True),)
