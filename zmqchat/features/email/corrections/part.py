"""What this part of the feature adds to a node."""

from zmqchat.features.email.corrections import sender_rules_api, set_aside_api
from zmqchat.features.email.corrections.data import DATA
from zmqchat.features.record import Feature

PART = Feature(routes={"E-mail": [set_aside_api, sender_rules_api]}, data=DATA)
