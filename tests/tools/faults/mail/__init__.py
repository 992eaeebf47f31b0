"""Fault injection for e-mail, with real mail servers: ``scripts/faults --mails 2000``.

`people` write and answer while `faults` happen. Each text has a unique *mark*. `observer` finds the
marks in the conversations and inboxes, and `checker` compares them with those that were written.
"""
