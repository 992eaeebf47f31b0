"""A shop's articles."""

from zmqchat.features.replies import queries, sections
from zmqchat.features.replies.records import SectionChange

RETURNS = "Send unused yarn back within **30 days**.\n## How it works\n1. Write to us\n2. Post it"


def publish(transactions, name, texts, **details):
    return queries.save(transactions, name, texts, public=True, **details)


def fill(transactions):
    sections.save(transactions, SectionChange(titles={"en": "Orders", "ar": "الطلبات"}))
    texts = {"en": RETURNS, "de": "Innerhalb von 30 Tagen.", "ar": "يمكنك الإرجاع خلال 30 يومًا."}
    titles = {"en": "Returns", "de": "Rückgabe", "ar": "الإرجاع"}
    publish(transactions, "Returns", texts, titles=titles, section="orders", slug="returns")
    publish(transactions, "Delivery times", {"en": "Parcels take three days."}, section="orders")
    publish(transactions, "付款", {"zh": "我们接受信用卡。"})
    queries.save(transactions, "Secret discount", {"en": "Secret: yarn is free."}, slug="discount")
