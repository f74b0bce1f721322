"""The places where snapshots are kept, and the supervisors of nodes that keep them."""
