"""Lays the marks, links, tables and pictures of a mail's HTML over its stored text."""
