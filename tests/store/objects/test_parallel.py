"""Several objects at once."""

import itertools
import threading

import pytest

from tests.support.processes import PATIENCE_S
from zmqchat.store.objects.parallel import OBJECTS_AT_ONCE, run_parallel


def test_items_overlap_and_keep_their_results():
    together = threading.Barrier(OBJECTS_AT_ONCE, timeout=PATIENCE_S)

    def negate(number):
        together.wait()
        return -number

    numbers = range(3 * OBJECTS_AT_ONCE)
    assert sorted(run_parallel(negate, numbers)) == [(one, -one) for one in numbers]


def test_an_error_starts_no_further_item():
    numbers = itertools.count()
    with pytest.raises(ZeroDivisionError):
        list(run_parallel(lambda number: number / 0, numbers))
    assert next(numbers) == OBJECTS_AT_ONCE
