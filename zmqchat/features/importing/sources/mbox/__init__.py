"""Reads the mbox files of a support mailbox, through the parser of incoming e-mail."""
