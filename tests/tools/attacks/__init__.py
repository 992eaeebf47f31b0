"""What the dearest requests cost a node, and whether others notice them."""
