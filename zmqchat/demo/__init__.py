"""The made-up shop of `zmqchat demo`. It uses only the public interfaces of the product."""
