"""Temporary faults of the bucket."""

import contextlib
import io

import pytest

from zmqchat.store.messages import moved_chunks


@contextlib.contextmanager
def changed_object(garage, change=None):
    """Change the only object, or delete it."""
    ((name, _),), sealed = garage.bucket.list_objects(), io.BytesIO()
    garage.bucket.download(name, sealed)
    if change:
        garage.bucket.upload(name, change(sealed.getvalue()))
    else:
        garage.bucket.delete(name)
    yield
    garage.bucket.upload(name, sealed.getvalue())


@contextlib.contextmanager
def outage(garage):
    with pytest.MonkeyPatch.context() as patch, garage.frozen():
        patch.setattr(moved_chunks, "FETCH_TIMEOUT_S", 0.05)
        yield
