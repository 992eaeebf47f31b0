"""E-mail as a channel: reads mailboxes, and answers by e-mail."""
