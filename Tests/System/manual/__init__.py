"""The checks of the pages that a new user follows."""
