"""What this messenger adds to a node."""

from zmqchat.features.messengers.accounts.registry import messenger_feature
from zmqchat.features.wechat.messenger import WeChatMessenger

FEATURE = messenger_feature(WeChatMessenger)
