"""The Kubernetes guide on a real cluster, which the package `cluster` starts."""
