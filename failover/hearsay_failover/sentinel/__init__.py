"""Answers the clients of Sentinel."""
