"""Pure functions on the body of an e-mail: HTML becomes text, and quoted history is folded."""
