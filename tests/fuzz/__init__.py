"""Fuzz tests: arbitrary input sent to running nodes."""
