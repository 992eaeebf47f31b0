"""Suggests saved replies and articles for a question, and learns from their use."""
