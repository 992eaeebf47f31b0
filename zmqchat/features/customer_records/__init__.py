"""The team's lasting note about a customer, and the fields from the shop's back end."""
