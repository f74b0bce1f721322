"""The checks of what Redis and memcached clients rely on."""
