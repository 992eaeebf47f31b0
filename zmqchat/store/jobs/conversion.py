"""Converts the old data for which a migration would need a frozen copy of many modules."""

from zmqchat.store.cases import topic_backfill
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData

_CONVERTED = "old_data_converted"


def convert_old_data(transactions: Transactions, features: FeatureData) -> None:
    """Run once per database: after the migrations, and before anyone is exported or erased.

    It can be interrupted, and several processes can run it at the same time.
    """
    if key_values.get(transactions.reader, _CONVERTED) is None:
        for convert in features.conversions:
            convert(transactions)
        topic_backfill.store_missing(transactions)
        with transactions.write():
            key_values.put(transactions.database, _CONVERTED, "1")
