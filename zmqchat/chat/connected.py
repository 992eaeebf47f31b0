"""Makes open desks reload when an optional feature is connected or disconnected."""

from zmqchat.chat.sessions.hub import Hub
from zmqchat.protocol.client_frames import hidden_frame
from zmqchat.settings.live import LiveSettings


def announce_changes(settings: LiveSettings, hub: Hub) -> None:
    announced = settings.merged.connected

    def announce() -> None:
        nonlocal announced
        if settings.merged.connected == announced:
            return
        announced = settings.merged.connected
        for session in list(hub.agents):
            if session.v1:
                session.push(hidden_frame(None))

    settings.on_change(announce)
