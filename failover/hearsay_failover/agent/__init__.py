"""Talks to the hearsay agent on this machine."""
