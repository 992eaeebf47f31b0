"""REST API for a messenger's approved template."""

from typing import override

from zmqchat.errors import NotApplicable
from zmqchat.features.messengers.sending import template
from zmqchat.protocol.client_events import Message, Role
from zmqchat.store.cases.case_state import Author
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class MessengerTemplateHandler(ApiHandler):
    """Reaches a customer whose reply window has closed."""

    @override
    @operation(
        "/api/conversations/{user}/template",
        Right.AGENT,
        "Send the approved template, and snooze the conversation",
        response=Message,
    )
    async def post(self, user: str) -> None:
        """The message is `interim`, and the snooze lasts three days. Bots cannot send it.

        A refusal has the reason `bot`, `no_template`, `blocked`, `window_open`, or
        `template_sent`: the customer has not replied to one from the last three days.
        """
        name, services, caller = await self.checked_conversation(user), self.services, self.caller
        if caller.role is Role.BOT:
            raise NotApplicable("bot", "only a person can send a template")
        services.limiter.events.check(caller.user, len(self.request.body), agent=True)
        store = services.store
        by = Author(caller.user, caller.display_name)
        stored, updates = await store.write(
            template.send, store, name, by, self.viewer, services.config.support.account
        )
        services.chat.delivery.publish([stored])
        for update in updates:
            services.chat.cases.publish(name, *update)
        self.respond(stored.message)
