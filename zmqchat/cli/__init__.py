"""The command line interface; `main` is the entry point."""
