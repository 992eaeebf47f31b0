"""The forms in which servers list their members."""

import pytest

from zmqchat.store.db.members import describe_shortfall

TWO_OF_THREE = "Galera has only 2 of 3 members"


@pytest.mark.parametrize(
    ("configured", "hosts", "expected"),
    [
        ("gcomm://a,b,c", "a b", f"{TWO_OF_THREE}; missing: c"),
        ("gcomm://a:1, b:1, c:1,?pc.wait_prim=no", "a b", f"{TWO_OF_THREE}; missing: c:1"),
        ("gcomm://[fd::1]:1,[fd::2],[fd::3]", "fd::1 fd::2", f"{TWO_OF_THREE}; missing: [fd::3]"),
        ("gcomm://a,b,c", "10.0.0.1 10.0.0.2", TWO_OF_THREE),
        ("gcomm://a:1,a:2,a:3", "a a", TWO_OF_THREE),
        ("gcomm://a,b,a", "10.0.0.1 10.0.0.2", ""),
        ("gcomm://a", "a b", ""),
        ("gcomm://", "a b", ""),
    ],
)
def test_missing_members_are_named_only_if_the_names_match(configured, hosts, expected):
    assert describe_shortfall("Galera", configured, 2, hosts.split()) == expected
