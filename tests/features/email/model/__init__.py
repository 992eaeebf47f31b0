"""A seeded model test of who gets which e-mail, and of where it waits.

`story` plays people and agents at random against a real node (`shop`). `ledger` records what they
wrote and to whom, without any of the product's code, and `checks` compares the two after each step.
Every text and subject has a unique *mark*, by which it is found again.

`desks` is a story of drafts, whose requests come from `tabs` and are judged by `witness`.
`addresses` is a story of chats that change, lose and share their addresses.
"""
