"""The checks under faults and rollouts."""
