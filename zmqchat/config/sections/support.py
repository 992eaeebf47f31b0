"""The ``support`` section of nodes.yaml: the desk, and its opening hours; see `schema`."""

from typing import Annotated

import msgspec

from zmqchat.config.formats import (
    ACCOUNT,
    DAYS_OFF,
    SHIFTS,
    TIME_ZONE,
)
from zmqchat.config.key_specs import EDITABLE
from zmqchat.protocol.names import DESK


class Hours(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Opening hours of the desk."""

    time_zone: Annotated[str, TIME_ZONE, "Time zone of all hours below."] = "UTC"
    weekdays: Annotated[
        str, SHIFTS, "Default for Monday to Friday; each day's own key overrides it."
    ] = ""
    mon: Annotated[str, SHIFTS, "Monday."] = ""
    tue: Annotated[str, SHIFTS, "Tuesday."] = ""
    wed: Annotated[str, SHIFTS, "Wednesday."] = ""
    thu: Annotated[str, SHIFTS, "Thursday."] = ""
    fri: Annotated[str, SHIFTS, "Friday."] = ""
    sat: Annotated[str, SHIFTS, "Saturday."] = ""
    sun: Annotated[str, SHIFTS, "Sunday."] = ""
    closed: Annotated[
        list[Annotated[str, DAYS_OFF]],
        "Days on which the desk is closed: dates such as 2026-12-25, yearly dates such as 12-25"
        " (month first), and ranges of either, such as 2026-12-24..2027-01-02.",
    ] = []

    @property
    def week(self) -> list[str]:
        """The effective hours of each day, Monday first."""
        days = [self.mon, self.tue, self.wed, self.thu, self.fri]
        return [*(day or self.weekdays for day in days), self.sat, self.sun]


class Support(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The desk, which customers write to."""

    account: Annotated[
        str, ACCOUNT, "Account name of the desk; customers see it as the sender."
    ] = DESK
    hours: Annotated[
        Hours,
        EDITABLE,
        "Opening hours of the desk. If set, customers see the next opening time while no agent is"
        " available.",
    ] = Hours()
    visits: Annotated[
        bool,
        EDITABLE,
        "Show agents the customer's current page, language, browser and local time. If false,"
        " browsers do not send these details.",
    ] = True
    show_agents: Annotated[
        bool,
        EDITABLE,
        "Show customers the picture and first name of agents who opt in on their profile page.",
    ] = False
