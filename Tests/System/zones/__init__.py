"""Real nodes in zones with delay between them: what crosses, and how long requests take."""
