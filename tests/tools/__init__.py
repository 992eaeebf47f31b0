"""Benchmarks, fault injection and simulation. The wrappers in ``scripts/`` run them."""
