"""The check that cost and memory stay flat."""
