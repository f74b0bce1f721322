"""The check of a healthy cluster against a sequential model."""
