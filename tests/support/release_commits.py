"""The commits of all releases, oldest first."""

RELEASES = (
    "819469a",
    "5e04755",
    "ab92aa19",
    "b8508815",
    "b7955d5e",
    "ad0efe93",
    "1b357052",
    "f86e7c2b",
    "31dbc0ca",
    "1ab9a7ae",
    "8fdaab48",
    "909ece59",
    "42cdb1ba",
)
