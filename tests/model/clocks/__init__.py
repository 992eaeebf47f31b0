"""Real nodes and clients in simulated time, whose clocks are stepped at random."""
