"""Translations, drafts and summaries for agents, by a language model that the owner connects."""
