"""What this feature adds to a node."""

from zmqchat.features.privacy import api, customers_api
from zmqchat.features.privacy.customer_requests import CustomerRequests
from zmqchat.features.privacy.read_log_expiry import read_log_expiry_job
from zmqchat.features.privacy.retention import retention_job
from zmqchat.features.record import Feature
from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.web.rest.services import Services


def _timed_jobs(services: Services) -> list[TimedJob]:
    store, now_ms = services.store, services.clock.now_ms
    data = services.component(FeatureData)
    return [
        retention_job(store, data, lambda: services.config.retention, now_ms),
        read_log_expiry_job(store, lambda: services.config.read_log.days, now_ms),
    ]


FEATURE = Feature(
    routes={"Retention": [api], "Customer export and erasure": [customers_api]},
    components=lambda services: [CustomerRequests(services)],
    timed_jobs=_timed_jobs,
)
