"""The test suites of Redis and redis-py."""
