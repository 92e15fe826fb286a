"""Replaces the primary of a group of Redis or Valkey servers when it fails (docs/failover.md)."""
__version__ = "0.5.0"
