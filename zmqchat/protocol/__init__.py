"""Pure encoders and decoders for the client protocol and the mesh protocol."""
