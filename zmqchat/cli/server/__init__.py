"""`zmqchat server`: sets up, upgrades and removes the services of a machine with systemd."""
