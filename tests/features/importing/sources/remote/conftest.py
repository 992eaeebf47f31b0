"""The mocks, with retries that do not wait."""

import pytest

from tests.support.help_desks.chatwoot import MockChatwoot
from tests.support.help_desks.intercom import MockIntercom
from zmqchat.features.importing.sources.remote import transport


@pytest.fixture(autouse=True)
def _no_delays(monkeypatch):
    for name in ("RETRY_DELAYS_S", "RATE_LIMIT_DELAYS_S"):
        monkeypatch.setattr(transport, name, [0] * len(getattr(transport, name)))


@pytest.fixture
def chatwoot():
    with MockChatwoot() as mock:
        yield mock


@pytest.fixture
def intercom():
    with MockIntercom() as mock:
        yield mock


@pytest.fixture(params=["chatwoot", "intercom"])
def desk(request):
    return request.getfixturevalue(request.param)
