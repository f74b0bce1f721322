"""The check that racing threads leave a linearizable history of each key."""
