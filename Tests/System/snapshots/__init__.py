"""The checks and measurements of snapshots."""
