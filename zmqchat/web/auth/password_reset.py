"""REST handlers that reset passwords."""
