"""The Debian package under a real systemd. `.ci/full/92-systemd` runs this inside a guest."""
