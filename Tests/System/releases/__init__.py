"""The checks against an earlier release."""
