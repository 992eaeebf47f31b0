"""What this feature adds to a node."""

from zmqchat.features.proposals import api
from zmqchat.features.proposals.finder import ProposalFinder
from zmqchat.features.record import Feature

FEATURE = Feature(
    routes={"Proposed replies": [api]}, components=lambda services: [ProposalFinder(services)]
)
