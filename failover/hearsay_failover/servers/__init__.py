"""Talks to Redis and Valkey servers."""
