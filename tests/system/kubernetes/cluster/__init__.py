"""A real Kubernetes on one machine, which needs root but no image registry."""
