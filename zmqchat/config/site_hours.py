"""Looks up a site's opening hours. Sites without their own hours use those of the desk."""

import datetime
import functools

import msgspec

from zmqchat.config.opening_hours import open_periods, parse_shifts
from zmqchat.config.schema import Config
from zmqchat.config.sections.support import Hours
from zmqchat.protocol.names import get_customer_channel, get_customer_site

_cached_periods = functools.lru_cache(maxsize=1024)(open_periods)


def get_hours_site(config: Config, customer: str) -> str:
    """Return the site whose hours apply. A channel needs no site while the shop has only one."""
    site, sites = get_customer_site(customer), config.auth.sites
    is_implied = not site and len(sites) == 1 and get_customer_channel(customer)
    return sites[0].name if is_implied else site


def site_hours(config: Config, site: str) -> Hours:
    """Return the effective hours; the holidays of both the site and the desk apply."""
    default = config.support.hours
    site_specific = next(
        (entry.hours for entry in config.auth.sites if entry.name == site), default
    )
    hours = site_specific if any(site_specific.week) else default
    return msgspec.structs.replace(hours, closed=[*default.closed, *site_specific.closed])


def find_first_weekday(config: Config) -> int:
    """Return the day on which the week begins, with 0 for Monday.

    It follows the longest run of days on which no site opens. Without a single longest run, it is
    Monday.
    """
    sites = [site.name for site in config.auth.sites] or [""]
    days = zip(*(site_hours(config, site).week for site in sites), strict=True)
    opens = [any(map(parse_shifts, hours)) for hours in days]
    open_days = [day for day in range(7) if opens[day]]
    gaps = {day: (day - open_days[index - 1]) % 7 for index, day in enumerate(open_days)}
    candidates = [day for day, gap in gaps.items() if gap == max(gaps.values())]
    return candidates[0] if len(candidates) == 1 else 0


def site_open_periods(config: Config, site: str, at_ms: int) -> list[tuple[int, int]]:
    """Return the open periods from ``at_ms`` onwards; see `open_periods`."""
    hours = site_hours(config, site)
    minute = datetime.datetime.fromtimestamp(at_ms // 60_000 * 60, datetime.UTC)
    return [*_cached_periods(tuple(hours.week), hours.time_zone, tuple(hours.closed), minute)]


def is_open(config: Config, site: str, at_ms: int) -> bool:
    """Whether a time is within the opening hours; always true if none are set."""
    if not any(site_hours(config, site).week):
        return True
    day_ms = at_ms - at_ms % 86_400_000  # one cache entry per day
    return any(start <= at_ms < end for start, end in site_open_periods(config, site, day_ms))
