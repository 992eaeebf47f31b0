"""Saved replies, and help articles: the replies that customers can read."""
