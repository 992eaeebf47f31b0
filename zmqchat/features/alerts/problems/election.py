"""Chooses the node that speaks for the cluster. A lease would fail on a full disk."""

from zmqchat.web.rest.services import Services


def is_elected(services: Services) -> bool:
    """Whether this node has the first name among the live ones."""
    cluster = services.cluster
    if cluster.not_ready_reason() is not None:
        return False
    earlier = {
        name
        for name, health in cluster.peers.health_by_name().items()
        if name < cluster.peers.own.name and health in ("alive", "suspect")
    }
    return not earlier
