"""What this messenger adds to a node."""

from zmqchat.features.api_channel import api
from zmqchat.features.api_channel.messenger import ApiMessenger
from zmqchat.features.messengers.accounts.registry import messenger_feature

FEATURE = messenger_feature(ApiMessenger, routes={"API channel": [api]})
