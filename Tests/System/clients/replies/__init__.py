"""The comparison of replies with those of Redis."""
