"""Each release has a level, by which nodes and databases decide what can run together."""

RELEASE_LEVEL = 21
# The oldest release whose nodes can run beside this one, and can use its tables.
PREVIOUS_RELEASE = "0.13"
PREVIOUS_LEVEL = 20
