"""A node and a desk that take turns, so that their work does not depend on the machine."""
