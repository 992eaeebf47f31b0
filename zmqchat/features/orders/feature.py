"""What order lookups add to a node."""

from zmqchat.features.orders import api
from zmqchat.features.orders.shop import ShopClient
from zmqchat.features.record import Feature
from zmqchat.web.rest.services import Services


async def _stop(services: Services) -> None:
    await services.component(ShopClient).close()


FEATURE = Feature(
    routes={"Orders": [api]}, components=lambda services: [ShopClient(services)], stop=_stop
)
