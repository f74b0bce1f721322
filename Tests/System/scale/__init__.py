"""Checks at sizes and durations that the other suites do not reach."""
