"""The benchmarks of ``scripts/bench``: real nodes under load from a separate process.

`servers` runs the processes under test, and `baselines` bare Tornado for comparison. `clients`
generates load and verifies delivery. Only loopback addresses are used.
"""
