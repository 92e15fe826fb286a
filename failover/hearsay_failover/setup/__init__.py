"""Commands that help to set up a group, and change no server."""
