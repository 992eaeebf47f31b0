"""What customer records add to a node."""

from zmqchat.features.customer_records import api, overview
from zmqchat.features.customer_records.data import DATA
from zmqchat.features.record import Feature
from zmqchat.web.api.customers import RecordHooks

FEATURE = Feature(
    routes={"Customer records": [api]},
    data=DATA,
    components=lambda _: [RecordHooks(overview.read, api.set_fields)],
)
