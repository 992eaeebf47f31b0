"""The steps of scripts/release. They work on the repository in the current folder."""
