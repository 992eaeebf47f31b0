"""The letter editor works while a node of the last release is running."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.letters import holding_letters, open_mail
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers.accounts import text_of
from tests.support.releases import by_release, unpack

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_a_letter_survives_a_reload_undo_and_the_new_node(tmp_path_factory, windows, mail_servers):
    release = tmp_path_factory.mktemp("release")
    unpack(release)
    runners = {"n1": holding_letters, "n2": by_release(release, ())}
    mailbox = mail_servers.account("support")
    eva = mail_servers.account("eva")
    with ClusterProcesses(
        tmp_path_factory.mktemp("mixed"),
        own_argv=lambda name, argv: runners[name](name, argv),
        auth={"mode": "accounts"},
        mailboxes=[mailbox.settings(since="2020-01-01", conversation_per="thread")],
    ) as cluster:
        staff = Staff(cluster)
        desk = staff.desk(windows, staff.hire("Mia"))
        page = desk.page
        desk.open_tab("All")
        open_mail(desk, mailbox, eva, "Tent")
        desk.box.fill("It ships today.")
        page.reload()
        expect(desk.box).to_have_value("It ships today.")
        expect(page.locator("#letter-customer")).to_be_enabled()
        desk.box.press("Control+Enter")
        desk.log.get_by_role("button", name="Undo").click()
        expect(desk.box).to_have_value("It ships today.")

        windows.expect_outage()
        cluster.stop("n1")
        desk.box.fill("It ships tomorrow.")
        desk.wait_for_actions()
        with page.expect_response(f"{cluster.url_of['n2']}/api/drafts/*/send"):
            desk.box.press("Alt+Enter")
        expect(page.locator(".toast", has_text="done")).to_be_visible()
        (mail,) = eva.await_mails()
        assert text_of(mail).startswith("It ships tomorrow.")
