"""What this feature adds to a node."""

from zmqchat.features.labels import api
from zmqchat.features.labels.data import DATA
from zmqchat.features.record import Feature

FEATURE = Feature(routes={"Topics and labels": [api]}, data=DATA)
