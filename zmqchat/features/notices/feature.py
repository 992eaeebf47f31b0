"""What this feature adds to a node."""

from zmqchat.features.notices import api
from zmqchat.features.record import Feature

FEATURE = Feature(routes={"Notices to many": [api]})
