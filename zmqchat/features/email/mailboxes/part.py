"""What this part of the feature adds to a node."""

from zmqchat.features.email.mailboxes import raw_mail_api, setup_api
from zmqchat.features.email.mailboxes.readers import MailboxReaders
from zmqchat.features.record import Feature

PART = Feature(
    routes={"E-mail": [setup_api, raw_mail_api]},
    components=lambda services: [MailboxReaders(services), raw_mail_api.PostedBytes()],
    tasks=lambda services: [services.component(MailboxReaders).task],
    stop=lambda services: services.component(MailboxReaders).stop(),
)
