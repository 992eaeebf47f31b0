"""zmqchat: a self-hosted support desk for live chat, e-mail and messengers."""

__version__ = "0.13.0.dev0"
