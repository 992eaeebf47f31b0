"""Mesh kinds as test parameters; the direct mesh is marked long, since most other tests use it."""

import pytest

MESHES = [pytest.param("direct", 0, marks=pytest.mark.long), pytest.param("forwarder", 2)]
