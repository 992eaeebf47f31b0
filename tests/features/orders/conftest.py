"""The mock shop."""

import pytest

from tests.support.order_server import order_server


@pytest.fixture
def endpoint(tmp_path):
    with order_server(tmp_path) as running:
        yield running
