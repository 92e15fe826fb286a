"""What the elected program does in its term. It gathers facts for `decisions`, and carries out the results."""
