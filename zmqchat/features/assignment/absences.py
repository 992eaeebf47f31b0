"""Determines when disconnected assignees lose their waiting chats."""

from collections.abc import Mapping, Set

FALLBACK_GRACE_MS = 15_000


class Absences:
    """Applies the deadlines of `grace`, or a fallback if an agent's node has stored none."""

    def __init__(self) -> None:
        self._seen_at_ms: dict[str, int] = {}
        self._missed_at_ms: dict[str, int] = {}

    def track(self, assignees: Set[str], gone: Set[str], now_ms: int) -> None:
        self._seen_at_ms = {
            agent: self._seen_at_ms.get(agent, 0) if agent in gone else now_ms
            for agent in assignees
        }
        self._missed_at_ms = {agent: self._missed_at_ms.get(agent, now_ms) for agent in gone}

    def deadlines(self, stored: Mapping[str, int]) -> dict[str, int]:
        """A stored deadline is outdated if the agent was still connected after it."""
        return {
            agent: stored[agent]
            if stored.get(agent, 0) > self._seen_at_ms[agent]
            else missed_at_ms + FALLBACK_GRACE_MS
            for agent, missed_at_ms in self._missed_at_ms.items()
        }
