"""Tests of real processes. They run from the top of the checkout: `python3 -B -m Tests.System.model`."""
