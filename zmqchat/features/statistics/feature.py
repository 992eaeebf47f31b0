"""What this feature adds to a node."""

from zmqchat.features.record import Feature
from zmqchat.features.statistics import api

FEATURE = Feature(routes={"Statistics": [api]})
