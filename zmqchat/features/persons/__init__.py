"""Links the conversations of one person, for the team."""
