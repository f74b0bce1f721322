"""Real applications against a cluster, and against Redis or memcached."""
