"""HTTP connections that open only when a test allows it."""

import asyncio

import aiohappyeyeballs


class SlowNetwork:
    """Holds up each HTTP connection until ``resume`` is set."""

    def __init__(self, monkeypatch):
        self.connections = 0
        self.resume = asyncio.Event()
        self._open_connection = aiohappyeyeballs.start_connection
        monkeypatch.setattr(aiohappyeyeballs, "start_connection", self._open)

    async def _open(self, **options):
        self.connections += 1
        await self.resume.wait()
        return await self._open_connection(**options)
