"""What the readers of help desk APIs share."""
