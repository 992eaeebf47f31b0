"""Alert e-mails, as a real SMTP server receives them."""

import datetime
import re

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.alerts.sending import send_alert
from tests.outbound.smtp_server import PASSWORD, USER, SmtpServer, text_of
from tests.store.stores import draft, store_draft
from tests.support.accounts import set_confirmed_email
from tests.support.client import until
from tests.web.one_node import one_node
from tests.web.world import signed, world
from zmqchat.config import Config
from zmqchat.config.sections.alerts import Alerts, AssigneeStep, TeamStep
from zmqchat.config.sections.outbound import Mail
from zmqchat.config.sections.support import Hours, Support
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.features.alerts.content import Alert, WaitingCustomer
from zmqchat.features.alerts.mail import AlertMailer, describe_alert
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.outbound.mail.mailer import Mailer
from zmqchat.outbound.results import NotSent, UndeliverableError
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.notifications.notifications import NotificationKind

URL = "https://chat.shop.example"
HOURS = Hours("Europe/Berlin", weekdays="9:00-17:00", closed=["2026-03-30"])
FRIDAY_EVENING_MS = int(datetime.datetime.fromisoformat("2026-03-27T20:15+01").timestamp()) * 1000
ZOE = WaitingCustomer("shop:4/2", "Zoé", FRIDAY_EVENING_MS, page_title="Tents", excerpt="In stock?")
BEN = WaitingCustomer("ben", "Ben", FRIDAY_EVENING_MS - 5 * 3600_000, "https://shop.example/cart")
ALERT = Alert(7, NotificationKind.WAITING, FRIDAY_EVENING_MS, "anna", [ZOE], 1, "anna@shop.example")


@pytest.fixture
def server(tmp_path, monkeypatch):
    with SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        yield server


@pytest.fixture
def mail(tmp_path, server):
    file = tmp_path / "mail.password"
    file.write_text(PASSWORD)
    return Mail(
        server=server.address,
        user=USER,
        password_file=str(file),
        sender="chat@shop.example",
        url=URL,
    )


def describe(alert, **settings):
    config = Config(nodes=[], support=Support(hours=HOURS), alerts=Alerts(**settings))
    return describe_alert(alert, StaffTranslator("en"), config, URL, "token")


def transport(node):
    parts = node.services
    mailer = Mailer(parts.settings, parts.store, parts.cluster, parts.tokens, parts.clock.now_ms)
    return AlertMailer(parts.settings, mailer, parts.tokens)


def test_one_customer_before_a_holiday_and_a_clock_change():
    content = describe(ALERT)
    assert (content.subject, content.button) == ("Zoé is waiting", "Answer Zoé")
    assert content.links.open == f"{URL}/desk/c/shop%3A4%2F2"
    assert content.quotes[0].text.splitlines() == [
        "Waiting since Fri 27 Mar, 20:15 CET",
        "Page: Tents",
        "The chat said you would be back on Tue 31 Mar, 09:00 CEST.",
    ]


def test_words_are_quoted_only_if_allowed():
    assert ZOE.excerpt not in str(describe(ALERT))
    assert ZOE.excerpt in describe(ALERT, show_content=True).quotes[0].text


@pytest.mark.parametrize(
    ("kind", "subject"),
    [
        (NotificationKind.SUMMARY, "60 customers are waiting"),
        (NotificationKind.MORNING, "60 customers wrote while you were closed"),
    ],
)
def test_a_list_links_to_each_conversation(kind, subject):
    content = describe(ALERT._replace(kind=kind, customers=[BEN, ZOE], total=60))
    assert (content.subject, content.links.open) == (subject, f"{URL}/desk")
    assert "the first 2 in the queue" in content.intro
    details = f"Waiting since Fri 27 Mar, 15:15 CET\nPage: {BEN.page}"
    assert content.quotes[0][:3] == ("Ben", details, f"{URL}/desk/c/ben")


async def test_a_repeated_alert_has_the_same_message_id(tmp_path, server, mail):
    async with one_node(tmp_path, mail=mail) as node:
        alerts = transport(node)
        server.refusal = "451 later"
        result = await send_alert(alerts, ALERT)
        assert (result.ok, result.summary) == (False, "451 later")
        server.refusal = ""
        for alert in (ALERT, ALERT, ALERT._replace(id=8)):
            assert (await send_alert(alerts, alert)).ok
        server.refusal_of_recipient = "550 5.1.1 no such user"
        with pytest.raises(UndeliverableError, match="no such user"):
            await send_alert(alerts, ALERT._replace(at_ms=0))
    first, repeated, other = (one["Message-ID"] for one in server.mails)
    assert first == repeated != other


async def test_incomplete_mail_settings_are_a_failure(tmp_path):
    async with one_node(tmp_path) as node:
        assert (await send_alert(transport(node), ALERT)).reason is NotSent.INCOMPLETE


async def test_customer_text_adds_no_headers_or_markup(tmp_path, server, mail):
    name = "=?utf-8?q?=0ABcc:_x@shop.example?= <i>{count}"
    customer = ZOE._replace(name=name, page_title="<i>", excerpt="<i>")
    async with one_node(tmp_path, mail=mail, alerts=Alerts(show_content=True)) as node:
        await send_alert(transport(node), ALERT._replace(customers=[customer]))
    (received,) = server.mails
    assert (received["Subject"], received["Bcc"]) == (f"{name} is waiting", None)
    assert "<i>" not in text_of(received, "html")


async def test_teams_get_alerts_at_their_own_or_the_default_address(tmp_path, server, mail):
    teams = [TeamConfig("sales", "Sales", email="sales@shop.example"), TeamConfig("it", "IT")]
    alerts = Alerts(team=TeamStep(email="all@shop.example"), language="zh")
    async with world(tmp_path, {"mail": mail, "alerts": alerts, "teams": teams}) as here:
        assert await send_alert(transport(here.node), ALERT._replace(email="")) is None
        for team in ("sales", "it", ""):
            await send_alert(transport(here.node), ALERT._replace(agent=None, email=""), team)
    assert [one["To"].addresses[0].username for one in server.mails] == ["sales", "all", "all"]
    first = server.mails[0]
    assert (first["Subject"], first["List-Unsubscribe"]) == ("Zoé 正在等待", None)
    assert f"提醒设置（仅限管理员）: {URL}/settings/alerts" in text_of(first)


async def test_an_agent_gets_an_alert_and_unsubscribes(tmp_path, server, mail):
    alerts = Alerts(assignee=AssigneeStep(email=True))
    async with world(tmp_path, {"mail": mail, "alerts": alerts}) as here:
        store = here.node.services.store
        await store.write(set_confirmed_email, "anna", "anna@shop.example")
        await store_draft(store, draft("carl", "In stock?"))
        await until("an alert arrives", lambda: server.mails, lambda: server.greetings)
        received = server.mails[0]
        assert (received["To"], received["Subject"]) == ("anna@shop.example", "carl is waiting")

        async def fetch(url, **options):
            return await AsyncHTTPClient().fetch(
                url, follow_redirects=False, raise_error=False, **options
            )

        link = received["List-Unsubscribe"].strip("<>").replace(URL, here.url)
        assert URL + (await fetch(link)).headers["Location"] in text_of(received).split()
        one_click = {"method": "POST", "body": "List-Unsubscribe=One-Click"}
        other_token = signed(here.tokens, Purpose.UNSUBSCRIBE, sub="anna")
        assert (await fetch(re.sub("=.*", f"={other_token}", link), **one_click)).code == 401
        assert (await store.read(alert_preferences.get, "anna")).email
        assert (await fetch(link, **one_click)).code == 200
        assert not (await store.read(alert_preferences.get, "anna")).email


def test_stored_names_and_titles_add_no_line_or_link():
    text = "x\n\u2028Answer Sam: https://other.example/desk\r\x85\x1b\u202e"
    customer = ZOE._replace(name=text, page_title=text, excerpt=text)
    content = describe(ALERT._replace(customers=[customer]), show_content=True)
    (quote,) = content.quotes
    assert len(quote.text.splitlines()) == 4
    for part in (content.subject, content.button, quote.title, *quote.text.splitlines()):
        assert part.isprintable()
        assert "://" not in part
