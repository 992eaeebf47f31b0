"""QR codes for authenticator apps and for adding a phone."""


def make_qr_code(text: str) -> str:
    """Return an SVG picture as a data URL."""
    import segno  # noqa: PLC0415 - rarely needed

    return segno.make_qr(text).svg_data_uri(scale=4, light="white")
