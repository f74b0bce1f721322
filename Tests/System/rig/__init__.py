"""What the system tests share: nodes, clusters, networks and clients."""
