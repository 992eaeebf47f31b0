"""Finds answers that agents often write, and questions that nothing answers."""
