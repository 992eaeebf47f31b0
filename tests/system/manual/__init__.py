"""Runs the recipes and example programs of the manual."""
