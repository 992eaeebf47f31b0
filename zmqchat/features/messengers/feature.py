"""What messengers add to a node. Each part imports only `interface` and the parts before it."""

from zmqchat.features.messengers.accounts import part as accounts
from zmqchat.features.messengers.receiving import part as receiving
from zmqchat.features.messengers.sending import part as sending
from zmqchat.features.record import join

FEATURE = join(accounts.PART, sending.PART, receiving.PART)
