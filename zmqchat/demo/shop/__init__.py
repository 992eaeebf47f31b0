"""The made-up shop of the demo: its content, its website, and how a cluster is filled."""
