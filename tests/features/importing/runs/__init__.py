"""Tests of running imports."""
