"""Cache, session, lock and rate-limit libraries against a cluster."""
