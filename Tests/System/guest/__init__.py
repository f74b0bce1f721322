"""The Debian package under a real systemd. `.ci/prerelease/15-systemd` runs this inside a guest."""
