"""Cases of ordinary use that once gave wrong answers on real processes."""
