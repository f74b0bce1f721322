"""The checks and measurements of `gridsim plan`."""
