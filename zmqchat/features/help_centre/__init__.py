"""The public pages with a site's articles."""
