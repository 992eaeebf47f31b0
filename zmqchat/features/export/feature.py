"""What this feature adds to a node."""

from zmqchat.features.export import api
from zmqchat.features.record import Feature

FEATURE = Feature(routes={"Exports": [api]})
