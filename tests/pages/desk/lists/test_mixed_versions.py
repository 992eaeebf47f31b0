"""The desk's lists stay current while pages and nodes of the last release run beside new ones."""

import re
import time
from contextlib import closing
from typing import NamedTuple

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import unpin
from tests.support.browser.sites import Widget, shop_and_cluster, who
from tests.support.browser.staff import Staff
from tests.support.processes import wait_until
from tests.support.releases import LAST, by_release, unpack
from tests.support.waits import StoredWait, store_waits
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

OLD, NEW = 0, 1  # indexes of the nodes
BACKLOG = 250  # per team
UNLOADED = range(160, 200)  # on the first page of no list
# Further down, the rows of "All" depend on how much a desk has loaded.
READ_ROWS = """(rows) => rows.slice(0, 35).map((row) => {
    const parts = row.querySelectorAll(".name, .unread, .line, .tag, .assignee, .presence");
    return [...parts].map((part) => (part.hidden ? "" : part.textContent)).join("|");
})"""


class Seat(NamedTuple):
    """An agent, the node that serves their page, and the node of its WebSocket."""

    user: str
    page_node: int
    socket_node: int


def set_up_teams(staff, admins, seats):
    """All seats belong to Support, and may not see Sales."""
    admin = admins[NEW]
    start = int(time.time() - 3600) * 1000
    waits = []
    for team in ("support", "sales"):
        admin.request(f"/api/settings/team/{team}", {"changes": {"name": team.title()}})
        waits += [StoredWait(f"{team}{n}", start + n, start - n, team=team) for n in range(BACKLOG)]
    with staff.transactions() as transactions:
        store_waits(transactions, waits)
    for seat in seats:
        membership = {"user": seat.user, "member": True, "lead": seat is seats[-1]}
        admin.request("/api/teams/support/members", membership)
    routing = {"default_team": "support", "visibility": "teams"}
    admin.request("/api/settings/routing/-", {"changes": routing})
    admins[OLD].request("/api/teams")  # makes that node reload its settings


def open_desk(staff, windows, seat):
    def prepare(page):
        page.set_viewport_size({"width": 1280, "height": 2600})
        staff.steer(page, staff.urls[seat.socket_node])

    desk = staff.desk(windows, seat.user, node=seat.page_node, prepare=prepare)
    desk.is_connected(f"n{seat.socket_node + 1}")
    unpin(desk.page)
    return desk


def change_cases(admin, numbers, seats):
    def act(owner, **body):
        admin.request(f"/api/conversations/{owner}{next(numbers)}/case", body)

    admin.request("/api/messages", {"msg": "It ships", "receiver": f"support{next(numbers)}"})
    act("support", act="take")
    admin.request(f"/api/conversations/support{next(numbers)}/entries", {"msg": "Asked the depot"})
    act("support", act="snooze", msg="Ask again", seq=1)
    act("support", act="done", seq=1)
    act("support", act="urgent")
    act("support", act="give", team="sales")
    act("sales", act="give", team="support")
    act("sales", act="urgent")
    for seat in seats:
        act("sales", act="give", to=seat.user)


def read_list(desk, tab):
    rows = desk.page.locator(f"#{tab}-panel .person").evaluate_all(READ_ROWS)
    count = desk.page.locator(f"#{tab}-count").inner_text()
    return [re.sub(r"\d+\+", "more", count), *rows]  # "50+" depends on how much is loaded


def check_same_list(desks, tab):
    def read():
        return [read_list(desk, tab) for desk in desks]

    def is_same():
        used, fresh = read()
        return used == fresh and len(fresh) > 1

    for desk in desks:
        desk.open_tab(tab)
    wait_until(is_same, f"equal lists in {tab}", state=read)


def test_desks_end_like_fresh_ones(windows, tmp_path):
    unpack(source := tmp_path / LAST)
    own_argv = by_release(source, {"n2"})
    with (
        shop_and_cluster(tmp_path, own_argv=own_argv) as (shop, cluster),
        closing(windows),
    ):
        staff = Staff(cluster)
        greta = staff.hire("Greta", role=Role.ADMIN)
        admins = [windows.peers.agent(url, staff.link(greta)) for url in staff.urls]
        seats = [
            Seat(staff.hire("Olga"), OLD, NEW),
            Seat(staff.hire("Nina"), NEW, OLD),
            Seat(staff.hire("Lea"), NEW, NEW),
        ]
        set_up_teams(staff, admins, seats)
        desks = [open_desk(staff, windows, seat) for seat in seats]

        shop.chat = staff.urls[NEW]
        identify = f'zmqchat("identify", {who("zita", "Zita")})'
        widget = Widget(windows.page(shop.origin + shop.page(identify)))
        widget.launcher.click()
        widget.say("Do you sell tents?")
        widget.close()
        widget.page.goto(shop.origin + shop.page(identify))
        for count, desk in enumerate(desks, 1):
            desk.open_tab("All")
            desk.select("Zita")
            desk.say(f"Answer {count}")
            expect(widget.launcher).to_contain_text(str(count))
            desk.open_tab("Waiting")

        loaded, unloaded = iter(range(BACKLOG)), iter(UNLOADED)
        for node, admin in enumerate(admins):
            change_cases(admin, loaded, seats)
            change_cases(admin, unloaded, seats)
            customer = windows.peers.customer(staff.urls[node], f"Mia {node}")
            customer.request("/api/messages", {"msg": "Hello"})

        for seat, desk in zip(seats, desks, strict=True):
            fresh = open_desk(staff, windows, seat)
            for tab in ("waiting", "mine", "all", "online"):
                check_same_list((desk, fresh), tab)
            desk.open_tab("Waiting")
            expect(desk.person("sales7")).to_be_visible()  # handed over to Support
            expect(desk.person("support6")).to_have_count(0)  # handed over to Sales
            expect(desk.page.locator("#problem")).to_be_empty()
            fresh.page.close()
