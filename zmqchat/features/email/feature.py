"""What e-mail adds to a node."""

from zmqchat.features.record import Feature

FEATURE = Feature()
