"""The list of features. The core reaches them only through this list."""

from importlib import import_module

from zmqchat.features.record import Feature
from zmqchat.store.declarations import FeatureData
from zmqchat.web.routes import Routes

# Folders of `zmqchat.features`. A feature may import only those that are listed before it.
NAMES = (
    "search",
    "replies",
    "announcements",
    "labels",
    "assignment",
    "alerts",
    "auto_close",
    "persons",
    "email",
    "messengers",
    "api_channel",
    "telegram",
    "whatsapp",
    "wechat",
    "suggestions",
    "proposals",
    "help_centre",
    "self_service",
    "assist",
    "first_answers",
    "orders",
    "customer_records",
    "statistics",
    "privacy",
    "notices",
    "export",
    "file_store",
    "backup",
    "importing",
)

FEATURES: tuple[Feature, ...] = tuple(
    import_module(f"zmqchat.features.{name}.feature").FEATURE for name in NAMES
)
ROUTES = Routes(feature.routes for feature in FEATURES)
DATA = FeatureData.join([feature.data for feature in FEATURES])
