"""How the rest of the product treats imported data."""
