"""A server with a real systemd, in a virtual machine without a network device."""
