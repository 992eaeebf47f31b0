"""REST handlers of the settings pages."""
