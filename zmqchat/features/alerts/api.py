"""REST API for the state of alerts: who is on duty, and who wrote outside the opening hours."""

from typing import override

import msgspec

from zmqchat.features.alerts import job
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.outbound.outbound import SendResult
from zmqchat.protocol.scopes import Scope
from zmqchat.store.notifications.notifications import Medium
from zmqchat.web.auth.rights import Right
from zmqchat.web.monitoring.health_report import ServiceState
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class AgentDuty(msgspec.Struct, rename="camel"):
    """Whether alerts reach an agent; ``pausedUntil`` is in milliseconds since 1970."""

    user: str
    name: str
    on_duty: bool
    paused_until: int | None
    has_push: bool
    has_email: bool


class DutyList(msgspec.Struct):
    """Whether any site is within its opening hours, and all enabled agents.

    ``failing`` lists the delivery methods that keep failing. The list is empty if the caller is
    restricted to teams.
    """

    open: bool
    agents: list[AgentDuty]
    failing: list[str]


class AfterHoursCustomers(msgspec.Struct):
    """The accounts of customers, longest wait first."""

    customers: list[str]


class DutyHandler(ApiHandler):
    """The agents on duty."""

    @override
    @operation("/api/alerts/duty", Right.AGENT, "List who is on duty", response=DutyList)
    async def get(self) -> None:
        config, now_ms = self.services.config, self.services.clock.now_ms()
        any_open = self.services.monitor.is_desk_open
        store = self.services.store
        contacts = await store.read(job.list_contacts, config, now_ms)
        agents = [
            AgentDuty(user, name, any_open and not pause_end, pause_end, bool(devices), has_email)
            for user, name, pause_end, devices, has_email in contacts
        ]
        failing = [] if self.viewer.restricted else await self._list_failing()
        self.respond(DutyList(any_open, agents, [medium.value for medium in failing]))

    async def _list_failing(self) -> list[Medium]:
        report = await self.services.monitor.health.read()
        failing = {
            queue.medium
            for service, health, *_ in report.services
            if health.state == ServiceState.FAILING
            for queue in service.queues
        }
        return [medium for medium in Medium if medium in failing]


class AfterHoursHandler(ApiHandler):
    """The customers who wrote while the desk was closed."""

    @override
    @operation(
        "/api/alerts/closed",
        Right.AGENT,
        "List the waiting customers who wrote outside the opening hours",
        response=AfterHoursCustomers,
    )
    async def get(self) -> None:
        services = self.services
        customers = await services.store.read(
            job.list_after_hours, services.config, self.viewer, services.clock.now_ms()
        )
        self.respond(AfterHoursCustomers(customers))


class GroupChatTestHandler(ApiHandler):
    """Tests a group chat."""

    @override
    @operation(
        "/api/group-chats/{item}/test",
        Right.ADMIN,
        "Send a test message to a group chat",
        response=SendResult,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, card_id: str) -> None:
        """Returns the start of the response, or the `reason` why the service was not contacted."""
        await self.services.settings.reload()  # another node may have just saved the group chat
        self.respond(await self.services.component(AlertDelivery).send_test_group_chat(card_id))
