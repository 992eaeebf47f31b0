"""A simulated month: `stories` act in a `shop`, and `count` works out its figures."""
