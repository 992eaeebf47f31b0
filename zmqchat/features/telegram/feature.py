"""What this messenger adds to a node."""

from zmqchat.features.messengers.accounts.registry import messenger_feature
from zmqchat.features.telegram.messenger import TelegramMessenger

FEATURE = messenger_feature(TelegramMessenger)
