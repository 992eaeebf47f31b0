"""Open pages continue after the database has gone back in time."""

import pytest
from playwright.sync_api import expect

from tests.store.snapshots import load_snapshot, take_snapshot
from tests.store.stores import TempMysql
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.faults.links import Network

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_pages_show_messages_that_reuse_lost_numbers(windows, server, tmp_path):
    db = TempMysql(server)
    address = f"127.0.0.1:{server.port}"
    with Network() as network:
        link = network.link(address)
        url = db.url.replace(address, link.address)
        with ClusterProcesses(tmp_path, nodes=1, database=url, keep_ports=True) as cluster:
            customer = windows.named_customer(cluster.urls[0], "Ann", "saved")
            desk = windows.desk(cluster.urls[0])
            desk.select("Ann")
            replica = take_snapshot(db)
            customer.say("lost")
            customer.sees("lost")
            desk.sees("lost")

            windows.expect_outage()
            link.cut()
            customer.say("question")
            db.cut_off()
            load_snapshot(db, replica)
            link.heal()

            expect(desk.bubble("lost")).to_have_count(0)
            desk.sees("question")
            desk.say("answer")
            for window in (customer, desk):
                window.sees("answer")
                texts = window.page.locator(".message > .text")
                expect(texts).to_have_text(["saved", "question", "answer"])

            def restore_unnoticed(snapshot, newest_texts):
                """With all nodes stopped, the epoch stays. No page reloads or loses its draft."""
                for window in (customer, desk):
                    window.box.fill("draft")
                    window.page.evaluate("window.isSamePage = true")
                cluster.stop(*cluster.nodes)
                load_snapshot(db, snapshot)
                cluster.start(*cluster.nodes)
                for window in (customer, desk):
                    texts = window.page.locator(".message > .text")
                    expect(texts).to_have_text(["saved", "question", "answer", *newest_texts])
                    expect(window.box).to_have_value("draft")
                    assert window.page.evaluate("window.isSamePage")

            shorter = take_snapshot(db)
            customer.say("first version")
            desk.sees("first version")
            equally_long = take_snapshot(db)
            restore_unnoticed(shorter, [])
            customer.say("second version")
            for window in (customer, desk):
                window.sees("second version")
            restore_unnoticed(equally_long, ["first version"])
            windows.close()
