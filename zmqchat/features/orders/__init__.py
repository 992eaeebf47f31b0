"""Shows a customer's orders, which the node requests from the shop and never stores."""
