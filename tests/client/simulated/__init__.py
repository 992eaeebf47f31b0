"""The Python client in simulated time, against scripted nodes.

A test takes the fixture ``cluster``, connects a program, disturbs the nodes, and lets time pass
with `asyncio.sleep`, which takes no real time. Retry delays are always their longest.
"""
