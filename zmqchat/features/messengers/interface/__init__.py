"""What the folder of a messenger implements, and what it can use."""
