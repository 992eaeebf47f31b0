"""The two requests of *Write to all*."""

TEXT = "The export works again."


async def preview(shop, names, who="", **fields):
    """Return each conversation's reach, or why it is skipped."""
    body = {"clientId": "n1", "conversations": list(names), **fields}
    found = await shop.call("/api/notices/preview", body, who)
    return [one["skipped"] or one["reach"] for one in found]


def make_body(names, text=TEXT, client_id="n1"):
    return {"clientId": client_id, "messages": [{"conversation": x, "msg": text} for x in names]}


async def send(shop, names, text=TEXT, client_id="n1", who=""):
    """Return each message's seq, or why it is skipped."""
    results = await shop.call("/api/notices", make_body(names, text, client_id), who)
    return [one["skipped"] or one["seq"] for one in results]
