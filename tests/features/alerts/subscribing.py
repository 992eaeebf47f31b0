"""Subscribes a device to the tests' push service."""

from tests.outbound.admin_requests import post
from tests.support.accounts import ask, data_of
from zmqchat.config.sections.alerts import Alerts

LOCAL_PUSH = {"alerts": Alerts(internal_push=True, show_content=True)}


async def get_key(here):
    return data_of(await ask(f"{here.url}/api/push/key", here["root"]))["key"]


async def subscribe(here, service, language="en"):
    phone = service.subscribe(await get_key(here))
    await post(here, "push/subscribe", **phone.subscription, language=language)
    return phone
