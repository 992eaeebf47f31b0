"""Ranking by meaning. These modules need numpy: import them only when the model is ready."""
