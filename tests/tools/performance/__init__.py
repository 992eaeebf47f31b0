"""``scripts/performance``: runs the other tools, and writes their figures into the manual."""
