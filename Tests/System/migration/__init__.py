"""Imports from real Redis and Valkey servers and their dumps, and DUMP and RESTORE in both directions."""
