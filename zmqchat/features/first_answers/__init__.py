"""First answers: a model chooses a passage of a published article, and never writes."""
