"""Alerts by e-mail, to an agent or to a team's address."""

import datetime
import secrets
import zoneinfo

from zmqchat.config import Config
from zmqchat.config.site_hours import get_hours_site, site_hours, site_open_periods
from zmqchat.features.alerts.content import Alert, WaitingCustomer
from zmqchat.features.alerts.desk_links import DESK_PATH, conversation_path
from zmqchat.features.alerts.sender import Reload
from zmqchat.i18n.translator import StaffTranslator, Translator
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.gateway import MailGateway
from zmqchat.outbound.mail.mailer import UNSUBSCRIBE_LINK_LIFETIME_S, Mailer
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.mail.smtp import INCOMPLETE
from zmqchat.outbound.mail.templates import MailContent, MailLinks, MailQuote, render_email
from zmqchat.outbound.results import ObsoleteError, SendResult, UndeliverableError, Verdict
from zmqchat.outbound.text import inline, without_links
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import clean_email, smtp_address
from zmqchat.protocol.tokens import Purpose, Tokens, UserToken
from zmqchat.settings.live import LiveSettings
from zmqchat.store.db.health import clean_cause
from zmqchat.store.notifications.notifications import NotificationKind
from zmqchat.timeouts import scaled

SEND_NOW_TIMEOUT_S = scaled(90.0)  # longer than the pause of a failing server's gate


class AlertMailer:
    """An `AlertTransport` that sends e-mail using ``mailer``'s SMTP server."""

    def __init__(self, settings: LiveSettings, mailer: Mailer, tokens: Tokens) -> None:
        self._settings = settings
        self._mailer = mailer
        self._tokens = tokens

    async def send(self, alert: Alert, target: str, reload: Reload) -> SendResult | None:
        if not self._find_address(alert, target):
            return None
        if not self._mailer.server.is_complete:
            return INCOMPLETE

        async def build() -> OutgoingMail:
            return self._build(await reload(), target)

        result = await self._mailer.gateway.send(build, Priority.ALERT, alert.at_ms)
        if result.verdict is Verdict.DROPPED:
            raise UndeliverableError(clean_cause(result.reply.summary))
        return result.reply

    async def send_now(self, address: str, content: MailContent, t: Translator) -> bool:
        """Send without the queue; if the usual server fails, try those of the mailboxes."""
        merged, main = self._settings.merged, self._mailer.gateway
        others = [
            main.for_mailbox(one.config.id)
            for one in merged.mail_accounts.values()
            if one.is_active and one.config.smtp_server and one is not merged.default_mail_account
        ]
        for gateway in (main, *others):
            if gateway.server.is_complete and await self._submit(gateway, address, content, t):
                return True
        return False

    async def _submit(
        self, gateway: MailGateway, address: str, content: MailContent, t: Translator
    ) -> bool:
        """Return False if another attempt could help, and would cause no duplicate."""
        to, sender = smtp_address(clean_email(address)), gateway.server.sender
        branding, message_id = self._mailer.branding(), secrets.token_hex(16)
        mail = render_email(content, t, branding, sender=sender, to=to, message_id=message_id)

        async def build() -> OutgoingMail:
            return OutgoingMail(to, mail.as_bytes())

        now_ms = self._mailer.now_ms()
        result = await gateway.send(build, Priority.ALERT, now_ms, SEND_NOW_TIMEOUT_S)
        return result.reply.ok or result.is_unconfirmed or result.rejects_recipient

    def _find_address(self, alert: Alert, target: str) -> str | None:
        return alert.email if alert.agent else _team_address(self._settings.config, target)

    def _build(self, alert: Alert, target: str) -> OutgoingMail:
        config, mailer = self._settings.config, self._mailer
        if not (address := self._find_address(alert, target)):
            raise ObsoleteError
        to = smtp_address(clean_email(address))
        t = StaffTranslator(alert.language, config.alerts.language, custom=config.phrases)
        mail = render_email(
            describe_alert(alert, t, config, mailer.base_url, self._unsubscribe_token(alert)),
            t,
            mailer.branding(alert.customers[0].site if alert.total == 1 else ""),
            sender=mailer.server.sender,
            to=to,
            message_id=f"alert-{alert.id}-{alert.at_ms}",  # the same for every attempt
        )
        return OutgoingMail(to, mail.as_bytes())

    def _unsubscribe_token(self, alert: Alert) -> str:
        """Return an unsubscribe token, or "" for a team, which no single member may unsubscribe."""
        if alert.agent is None:
            return ""
        at_s = alert.at_ms // 1000
        token = UserToken(alert.agent, Role.AGENT, "", at_s, at_s + UNSUBSCRIBE_LINK_LIFETIME_S)
        return self._tokens.make(Purpose.UNSUBSCRIBE_ALERTS, token)


def _team_address(config: Config, team_id: str) -> str | None:
    team_email = next((team.email for team in config.teams if team.id == team_id), None)
    return team_email or config.alerts.team.email


def describe_alert(
    alert: Alert, t: Translator, config: Config, base_url: str, unsubscribe_token: str
) -> MailContent:
    """Describe the waiting customers. If there are several, the button opens the desk."""
    first, is_list = alert.customers[0], alert.total > 1
    values = {"name": inline(without_links(first.name), t.direction), "count": alert.total}
    kind = "morning" if alert.kind is NotificationKind.MORNING else "waiting"
    intro = t(f"alert_mail.{kind}_intro", **values)
    if alert.total > len(alert.customers):
        intro += "\n" + t("alert_mail.truncated", count=len(alert.customers))
    quotes = [
        MailQuote(
            without_links(customer.name),
            _describe_customer(customer, t, config),
            base_url + conversation_path(customer.account) if is_list else "",
        )
        for customer in alert.customers
    ]
    return MailContent(
        subject=t(f"alert_mail.{kind}_subject", **values),
        intro=intro,
        quotes=quotes,
        button=t("alert_mail.open", **values),
        note=t("alert_mail.note" if alert.agent else "alert_mail.team_note"),
        links=MailLinks(
            base_url + (DESK_PATH if is_list else conversation_path(first.account)),
            f"{base_url}/mail#stop-alerts={unsubscribe_token}"
            if unsubscribe_token
            else f"{base_url}/settings/alerts",
            unsubscribe_token and f"{base_url}/api/mail/stop-alerts?token={unsubscribe_token}",
            "mail.stop" if unsubscribe_token else "alert_mail.settings",
        ),
    )


def _describe_customer(customer: WaitingCustomer, t: Translator, config: Config) -> str:
    zone = site_hours(config, customer.site or get_hours_site(config, customer.account)).time_zone
    lines = []
    if config.alerts.show_content and customer.excerpt:
        words = inline(without_links(customer.excerpt), t.direction)
        lines.append(t("alert_mail.quote", words=words))
    lines.append(t("alert_mail.since", time=_format_time(customer.since_ms, zone, t)))
    if customer.channel:
        lines.append(t("alert_mail.channel", channel=customer.channel_name(t)))
        lines.append(t("alert_mail.due", time=_format_time(customer.deadline_ms, zone, t)))
        return "\n".join(lines)
    if page := without_links(customer.page_title) or customer.page:
        lines.append(t("alert_mail.page", page=inline(page, t.direction)))
    periods = site_open_periods(config, customer.site, customer.since_ms)
    if periods and periods[0][0] > customer.since_ms:
        lines.append(t("alert_mail.back_at", time=_format_time(periods[0][0], zone, t)))
    return "\n".join(lines)


def _format_time(at_ms: int, zone: str, t: Translator) -> str:
    return t.format_time(datetime.datetime.fromtimestamp(at_ms // 1000, zoneinfo.ZoneInfo(zone)))
