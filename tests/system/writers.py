"""Customers who write continuously and track acknowledgements."""

from tests.support.client import V1Client


class Writer:
    """A customer who writes numbered messages, the next one when the last is acknowledged."""

    def __init__(self, client: V1Client) -> None:
        self.client = client
        self.acknowledged: dict[str, int] = {}  # seq by text
        self.stopping = False

    async def write(self) -> None:
        """Write until told to stop."""
        number = 0
        while not self.stopping:
            number += 1
            text = f"{self.client.user} {number}"
            await self.client.say(text, client_id=f"c{number}")
            ack = (await self.client.wait_for(5, number))[-1]["data"]
            assert ack["clientId"] == f"c{number}"
            self.acknowledged[text] = ack["seq"]
