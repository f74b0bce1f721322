"""Tests of the program that runs the steps of .ci."""
