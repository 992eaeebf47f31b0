"""zmqchat: a self-hosted support desk for live chat, e-mail and messengers."""

__version__ = "0.14.0.dev0"
