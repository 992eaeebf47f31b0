"""Compares a response of the last release with one of this version."""

# Durations of waits and failures that continue between two requests.
CLOCKS = {"longestMs", "medianMs", "mostMs", "failingSeconds", "queueAgeSeconds"}


def differences(old, new, path="", clocks=CLOCKS):
    """Yield each place where ``new`` lacks or changes a value of ``old``; additions are free."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old.keys() - set(clocks):
            yield from differences(old[key], new.get(key, "<missing>"), f"{path}.{key}", clocks)
    elif path.endswith(".cards"):  # a new section is an addition
        sections = {card["section"] for card in old}
        yield from differences(
            old, [one for one in new if one["section"] in sections], f"{path}[:]", clocks
        )
    elif path.startswith("/api/messenger-kinds") and path.endswith(".fields"):
        names = {field["name"] for field in old}  # a new field is an addition if it is optional
        kept = [one for one in new if one["name"] in names or one["default"] is None]
        yield from differences(old, kept, f"{path}[:]", clocks)
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for pair in zip(old, new, strict=True):
            yield from differences(*pair, f"{path}[*]", clocks)
    elif path.endswith(".maxFileBytes") and isinstance(new, int) and new > old > 0:
        return  # every file that fitted still does
    elif path.startswith(".space.") and isinstance(old, int) and isinstance(new, int):
        return  # the disk is written to between two commands
    elif old != new:
        yield f"{path}: {old!r:.300} became {new!r:.300}"
