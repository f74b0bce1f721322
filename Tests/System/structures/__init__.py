"""The checks and measurements of collections and transactions."""
