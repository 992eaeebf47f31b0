"""Screenshots of the pages on a real cluster: light and dark, wide and narrow."""
