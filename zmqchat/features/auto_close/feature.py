"""What this feature adds to a node."""

from zmqchat.features.auto_close.job import AutoCloser
from zmqchat.features.record import Feature

FEATURE = Feature(
    timed_jobs=lambda services: [
        AutoCloser(services.settings, services.store, services.chat, services.clock.now_ms).job
    ]
)
