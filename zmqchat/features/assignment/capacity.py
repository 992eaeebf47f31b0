"""How busy an agent is, and whether automatic assignment may add a conversation."""

from typing import NamedTuple

from zmqchat.config import Routing


class AgentLoad(NamedTuple):
    """An agent's conversations, without snoozed and dormant ones."""

    open: int = 0
    chats: int = 0  # open, with the customer in the chat now
    others: int = 0  # waiting, without the customer in the chat

    def plus(self, *, is_live: bool) -> AgentLoad:
        return AgentLoad(self.open + 1, self.chats + is_live, self.others + (not is_live))

    def room(self, routing: Routing, *, is_live: bool) -> int:
        """Return how many more live chats, or other conversations, the agent may get."""
        if routing.max_open is not None:
            return routing.max_open - self.open
        return routing.max_chats - self.chats if is_live else routing.max_others - self.others
