"""The time zones that a menu offers. Browsers list outdated names, such as Asia/Calcutta."""

import functools
from importlib import resources


@functools.cache
def list_time_zones() -> dict[str, list[str]]:
    """Map each place's zone to its former names, sorted by the current name.

    >>> list_time_zones()["Asia/Kolkata"]
    ['Asia/Calcutta']
    """
    from babel.core import get_global  # noqa: PLC0415 - slow to import

    table = resources.files("tzdata").joinpath("zoneinfo/zone.tab").read_text(encoding="utf-8")
    names = sorted(row.split("\t")[2] for row in table.splitlines() if not row.startswith("#"))
    zones: dict[str, list[str]] = {name: [] for name in names}
    for alias, name in get_global("zone_aliases").items():
        # The other aliases, such as US/Eastern, were never the name of a place.
        if name in zones and alias.partition("/")[0] == name.partition("/")[0]:
            zones[name].append(alias)
    return zones
