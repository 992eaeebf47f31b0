"""Gets mail from a mailbox, by IMAP or over HTTP, and tests a mailbox."""
