"""What the failover decides. Nothing here has a socket, a clock or a thread, so tables can test all of it."""
