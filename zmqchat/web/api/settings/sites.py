"""REST handler that reports the status of a site."""

from typing import override

import msgspec

from zmqchat.config.site_hours import site_open_periods
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.settings import sightings
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class Sighting(msgspec.Struct, frozen=True, rename="camel"):
    """When a page on an origin last loaded the widget, accurate to a minute."""

    origin: str
    seen_at: str


class SiteStatus(msgspec.Struct, frozen=True, rename="camel"):
    """The origins that have loaded a site's widget, and whether customers can expect a reply."""

    sightings: list[Sighting]
    openings: list[tuple[int, int]]
    agent_available: bool


class SiteStatusHandler(ApiHandler):
    """Reports the site status shown on the settings pages."""

    @override
    @operation(
        "/api/sites/{name}/status",
        Right.ADMIN,
        "Get a site's next opening hours, and where its widget was loaded",
        response=SiteStatus,
        accounts_only=True,
    )
    async def get(self, name: str) -> None:
        """`openings` has the start and end of each period, in milliseconds since 1970.

        For the name `-`, or a site that does not exist yet, the default hours are returned.
        """
        services = self.services
        site_sightings = []
        if (site := services.config.find_site(name)) is not None:
            seen_at_ms = await services.store.read(sightings.read, name)
            site_sightings = [
                Sighting(url, iso_time(seen_at_ms[url]))
                for url in site.origins
                if url in seen_at_ms
            ]
        is_available = services.chat.desk_status.is_here_for_site(name)
        periods = site_open_periods(services.config, name, services.clock.now_ms())
        self.respond(SiteStatus(site_sightings, periods, is_available))
