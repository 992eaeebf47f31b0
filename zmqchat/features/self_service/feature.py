"""What this feature adds to a node."""

from zmqchat.features.record import Feature
from zmqchat.features.self_service import api
from zmqchat.features.self_service.matcher import ArticleMatcher

FEATURE = Feature(
    routes={"Articles in the chat": [api]}, components=lambda services: [ArticleMatcher(services)]
)
