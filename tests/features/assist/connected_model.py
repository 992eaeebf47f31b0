"""A node that is connected to a mock model."""

import contextlib

import pytest

from tests.settings.admin import admin_node
from tests.support.language_models.mock import MockModel
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.assist.endpoint import LanguageModel
from zmqchat.features.assist.failures import ModelFailure

CARD, TEST, STATUS = "assist/-", "/api/assist/test", "/api/assist/status"


@contextlib.asynccontextmanager
async def node_with_model(folder, *, is_tested=True, **quirks):
    with MockModel(**quirks) as mock:
        async with admin_node(folder, assist=AssistConfig(internal=True)) as admin:
            await admin.change(CARD, {"url": mock.url, "model": "mock"})
            if is_tested:
                await admin.call(TEST, {})
            yield admin, mock


def session(admin, agent="ann"):
    return admin.services.component(LanguageModel).session(agent)


async def complete(admin, text="Hello", agent="ann"):
    async with session(admin, agent) as model:
        return await model.complete("Translate.", text, 400)


async def reason_of(action):
    with pytest.raises(ModelFailure) as raised:
        await action
    return raised.value.data["reason"]
