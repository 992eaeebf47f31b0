"""Fault injection from keyboard to screen: ``scripts/faults --browsers``.

People perform `actions` in their `tabs` while `faults` happen. Each text has a unique *mark*.
``observer.js`` reports the marks that are typed, sent and shown, and `checker` compares these
reports with the `database`. `letter_checker` compares them with the mails at the `post_office`.
"""
