"""E-mails that were begun at the desk of release 0.5 are sent after the upgrade."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.letters import open_mail
from tests.support.mail_servers.accounts import text_of
from tests.support.processes import wait_until
from tests.support.releases import V0_5, by_release, unpack
from tests.support.template_database import copy_template

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

ALIAS = "trade@shop.example"


def write_at_0_5(desk, kind, people):
    page = desk.page
    page.locator("#letter-from").select_option(ALIAS)
    page.get_by_role("button", name="Bcc").click()
    for field in ("cc", "bcc") if kind == "answer" else ("to", "cc", "bcc"):
        page.locator(f"#letter-{field}").fill(people[field].address)
        page.keyboard.press("Enter")
    page.locator("#letter-subject").fill(f"About the {kind}")
    desk.box.fill(f"Text of the {kind}")
    file = {"name": f"{kind}.txt", "mimeType": "text/plain", "buffer": kind.encode()}
    page.locator("#picker").set_input_files(file)

    def read_storage():
        return page.evaluate("JSON.stringify(localStorage)")

    wait_until(lambda: file["name"] in read_storage(), "the saved draft", state=read_storage)


def send_and_check(desk, kind, people):
    expect(desk.box).to_have_value(f"Text of the {kind}")
    expect(desk.page.locator("#letter-signature")).not_to_be_empty()
    desk.send_letter()
    for account in people.values():
        (mail,) = account.await_mails(1)
        assert (mail["To"], mail["Cc"]) == (people["to"].address, people["cc"].address)
        assert mail["From"].addresses[0].addr_spec == ALIAS
        assert mail["Subject"] == f"About the {kind}"
        assert f"Text of the {kind}" in text_of(mail)
        assert ("Is it in stock?" in text_of(mail)) == (kind == "answer")
        assert ("An edited question" in text_of(mail)) == (kind == "forward")
        (file,) = mail.iter_attachments()
        assert (file.get_filename(), file.get_content()) == (f"{kind}.txt", kind)


def test_each_kind_of_draft_arrives_complete(windows, mail_servers, start_cluster, tmp_path):
    unpack(V0_5, source := tmp_path / V0_5)
    upgraded = set()
    mailbox = mail_servers.account("support")
    settings = mailbox.settings(since="2020-01-01", conversation_per="thread", aliases=[ALIAS])
    copy_template(tmp_path / "zmqchat.db")  # migrated, as after the first node's upgrade
    own_argv = by_release(source, upgraded)
    staff = start_cluster(own_argv=own_argv, keep_ports=True, mailboxes=[settings])
    people = {
        kind: {field: mail_servers.account(f"{field}-{kind}") for field in ("to", "cc", "bcc")}
        for kind in ("answer", "forward", "new")
    }
    desk = staff.desk(windows, staff.hire("Ben"))
    page = desk.page
    page.on("dialog", lambda dialog: dialog.accept())  # before leaving a page with files
    desk.open_tab("All")

    open_mail(desk, mailbox, people["answer"]["to"], "Boxes")
    conversation_url = page.url
    page.get_by_role("button", name="Subject").click()
    with page.expect_response("**/channel"):  # an answer's copies are stored at the node
        write_at_0_5(desk, "answer", people["answer"])
    page.locator(".letter-menu").click()
    page.get_by_role("menuitem", name="Forward…").click()
    expect(page.locator("#letter-subject")).to_have_value("Fwd: Boxes")
    page.get_by_label("Forwarded text").fill("An edited question")
    write_at_0_5(desk, "forward", people["forward"])
    page.locator("#mail-new").click()
    expect(desk.box).to_be_empty()
    write_at_0_5(desk, "new", people["new"])
    page.goto("about:blank")

    staff.cluster.stop("n1")
    upgraded.add("n1")
    staff.cluster.start("n1")

    page.goto(conversation_url)
    page.locator("#field-notice").get_by_role("button", name="Open").click()
    send_and_check(desk, "forward", people["forward"])
    desk.wait_for_actions()
    send_and_check(desk, "answer", people["answer"])
    page.locator("#drafts-open").click()
    page.locator("#drafts .draft", has_text="About the new").click()
    send_and_check(desk, "new", people["new"])
