"""zmqchat: a self-hosted support desk for live chat, e-mail and messengers."""

__version__ = "0.12.0.dev0"
