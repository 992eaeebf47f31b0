"""What this feature adds to a node."""

from zmqchat.features.assist import api, setup_api
from zmqchat.features.assist.endpoint import LanguageModel
from zmqchat.features.record import Feature

FEATURE = Feature(
    routes={"Assist": [api, setup_api]}, components=lambda services: [LanguageModel(services)]
)
