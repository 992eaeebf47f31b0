"""The readers of help desk APIs, against their mocks."""
