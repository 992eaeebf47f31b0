"""The sites in nodes.yaml: where the widget runs, and how it looks; see `schema`."""

from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    COLOUR,
    FILE,
    IDENTIFIER,
    IMAGE_URL,
    LANGUAGE,
    LINK_URL,
    QUESTION_ARTICLE,
    QUESTIONS,
    SITE_ORIGIN,
    TITLE,
    is_app_origin,
)
from zmqchat.config.key_specs import EDITABLE
from zmqchat.config.sections.support import Hours


class ContactForm(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The form that asks for a visitor's name and e-mail address."""

    ask: Annotated[
        Literal["off", "optional", "required"], "Whether the form is hidden, optional or required."
    ] = "optional"
    when: Annotated[Literal["before", "after"], "Ask before or after the first message."] = "after"
    question: Annotated[dict[str, str], "Custom text for the form's question."] = {}


class Appearance(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Appearance of the chat on a site. Attributes of the widget tag override it."""

    colour: Annotated[
        str | None,
        COLOUR,
        "Colour of the launcher, the header and the customer's own messages. Text colours are"
        " adjusted automatically for contrast.",
    ] = None
    name: Annotated[str | None, TITLE, "Name of the chat, such as the name of the shop."] = None
    logo: Annotated[str | None, IMAGE_URL, "Picture for the header, square or round."] = None
    greeting: Annotated[dict[str, str], "Greeting shown to customers."] = {}
    position: Annotated[
        Literal["auto", "right", "left"],
        "Corner of the page for the launcher. 'auto' is right, or left in right-to-left languages.",
    ] = "auto"
    theme: Annotated[
        Literal["system", "light", "dark"],
        "'system' follows the customer's device. Customers can change the theme in the settings.",
    ] = "system"


class Site(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A website that embeds the chat and can identify its signed-in users."""

    name: Annotated[
        str,
        IDENTIFIER,
        "Name of the site, and issuer of its identity tokens.",
        Meta(examples=["shop"]),
    ]
    secret_file: Annotated[
        str | None,
        FILE,
        "File containing the secret that signs the site's identity tokens, at least 32 bytes"
        " long. Without it, the site cannot identify users. The path is relative to nodes.yaml.",
    ] = None
    origins: Annotated[
        list[Annotated[str, SITE_ORIGIN]],
        EDITABLE,
        "Origins of the pages that may embed the chat, or call the API as this site's customers.",
    ] = []
    look: Annotated[Appearance, EDITABLE] = Appearance()
    hours: Annotated[
        Hours, EDITABLE, "Opening hours for customers of this site, instead of support.hours."
    ] = Hours()
    language: Annotated[
        str, LANGUAGE, EDITABLE, "Fallback for texts that are missing in the customer's language."
    ] = "en"
    chat_language: Annotated[
        str | None,
        LANGUAGE,
        EDITABLE,
        "Language of the chat, unless the customer, the widget tag or the page sets one. Without"
        " it, the browser's language applies.",
    ] = None
    away_message: Annotated[
        dict[str, str], EDITABLE, "Shown while no agent is available, instead of the built-in text."
    ] = {}
    questions: Annotated[
        dict[str, str],
        QUESTIONS,
        EDITABLE,
        "Up to three questions that customers can tap below the greeting, one per line.",
    ] = {}
    contact: Annotated[ContactForm, EDITABLE] = ContactForm()
    privacy_url: Annotated[
        str | None,
        LINK_URL,
        EDITABLE,
        "The privacy notice. The chat links it until the first message, and with the contact form.",
    ] = None
    question_articles: Annotated[
        list[Annotated[str, QUESTION_ARTICLE]],
        EDITABLE,
        "Questions to tap that open a help article. Each entry is the last part of the article's"
        " address, a space and the question.",
    ] = []
    offer_articles: Annotated[
        bool, EDITABLE, "Offer help articles that fit a question while no agent is available."
    ] = True

    @property
    def website(self) -> str:
        """The first origin that a link can lead to, or ""."""
        return next((origin for origin in self.origins if not is_app_origin(origin)), "")
