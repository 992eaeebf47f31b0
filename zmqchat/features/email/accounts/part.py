"""What this part of the feature adds to a node."""

from zmqchat.features.email.accounts import api
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.record import Feature
from zmqchat.web.rest.services import Services


def _components(services: Services) -> list[object]:
    return [MailAccounts(services.settings, services.outbound.mailer.gateway)]


PART = Feature(routes={"E-mail": [api]}, components=_components)
