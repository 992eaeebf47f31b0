"""Compares the members of a replicated database with those in the server's configuration.

Nothing is remembered, so a member that is removed from the configuration is no longer missed.
"""

import re
from collections.abc import Collection

import peewee

from zmqchat.store.db.dialects.base import Database

_TABLE_ACCESS_DENIED = 1142
_VARIABLES = (
    "SHOW GLOBAL VARIABLES WHERE variable_name IN ('wsrep_on', 'wsrep_cluster_address',"
    " 'group_replication_group_seeds', 'group_replication_local_address')"
)
_GALERA_STATUS = (
    "SHOW GLOBAL STATUS WHERE variable_name IN ('wsrep_cluster_size', 'wsrep_incoming_addresses')"
)
_ONLINE_HOSTS = (
    "SELECT member_host FROM performance_schema.replication_group_members"
    " WHERE member_state = 'ONLINE'"
)


def find_problem(database: Database) -> str:
    """Describe the missing members of a database server's cluster, or return ""."""
    variables = dict(database.execute_sql(_VARIABLES))
    if variables.get("wsrep_on") == "ON":
        return _check_galera(database, variables["wsrep_cluster_address"])
    if seeds := variables.get("group_replication_group_seeds"):
        # The seeds need not include the member itself.
        return _check_group(database, f"{seeds},{variables['group_replication_local_address']}")
    return ""


def _check_galera(database: Database, configured: str) -> str:
    status = dict(database.execute_sql(_GALERA_STATUS))
    hosts = [_host(one) for one in _split(status.get("wsrep_incoming_addresses", ""))]
    return describe_shortfall("Galera", configured, int(status["wsrep_cluster_size"]), hosts)


def _check_group(database: Database, configured: str) -> str:
    try:
        hosts = [host for (host,) in database.execute_sql(_ONLINE_HOSTS)]
    except peewee.OperationalError as error:
        if error.args[0] != _TABLE_ACCESS_DENIED:
            raise
        return ""  # the grant is optional
    return describe_shortfall("Group Replication", configured, len(hosts), hosts)


def describe_shortfall(product: str, configured: str, size: int, hosts: Collection[str]) -> str:
    """Compare a list of addresses with the cluster's size, and with its members' hosts.

    The size decides, since a member may report another name than the configured one.
    """
    addresses = _split(configured)
    if size >= len(addresses):
        return ""
    text = f"{product} has only {size} of {len(addresses)} members"
    missing = sorted(one for one in addresses if _host(one) not in hosts)
    are_names_comparable = len(missing) == len(addresses) - size
    return f"{text}; missing: {', '.join(missing)}" if are_names_comparable else text


def _split(addresses: str) -> set[str]:
    without_options = addresses.partition("?")[0]
    return set(without_options.replace("gcomm://", "").replace(",", " ").split())


def _host(address: str) -> str:
    return re.sub(r":\d+$", "", address).strip("[]")
