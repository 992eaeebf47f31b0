"""What all messengers share: their accounts, receiving exactly once, and sending."""
