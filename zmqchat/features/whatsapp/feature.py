"""What this messenger adds to a node."""

from zmqchat.features.messengers.accounts.registry import messenger_feature
from zmqchat.features.whatsapp.messenger import WhatsAppMessenger

FEATURE = messenger_feature(WhatsAppMessenger)
