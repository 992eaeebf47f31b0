"""The records that every source yields, and the report of an import."""
