"""Compiles the modules that every message passes through, if ZMQCHAT_COMPILE=1.

This needs mypy, the package's dependencies and a C compiler. Otherwise the same files are installed
as plain Python. Everything else about the package is in setup.cfg.
"""

import os

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext
from setuptools.errors import OptionError

LIBRARY = "zmqchat.hot_path"  # `zmqchat.process.is_compiled` looks for it
# Newer type hints of a dependency must not fail the build over a module that is not compiled.
MYPY_OPTIONS = ("--follow-imports=silent", "--no-warn-unused-ignores", "--no-warn-redundant-casts")
# mypyc cannot compile modules that define msgspec structs or subclass Tornado's classes.
COMPILED_MODULES = (
    "chat/chat.py",
    "chat/messages/delivery.py",
    "chat/sessions/batching.py",
    "chat/sessions/event_filter.py",
    "chat/messages/feeds.py",
    "chat/messages/frame_tracker.py",
    "chat/sessions/hub.py",
    "chat/sessions/permissions.py",
    "chat/messages/recovery.py",
    "chat/messages/reorder.py",
    "mesh/dispatch.py",
    "mesh/parcel.py",
    "protocol/client_frames.py",
    "protocol/event_decoder.py",
    "protocol/mesh_codec.py",
    "protocol/names.py",
    "store/writer/batch.py",
    "store/cases/case_rules.py",
    "store/cases/message_rules.py",
    "store/cases/rule_steps.py",
    "store/db/dialects/sqlite_sql.py",
    "store/messages/drafts.py",
    "store/db/events.py",
    "store/writer/heads.py",
    "store/db/ids.py",
    "store/writer/pacing.py",
    "store/db/queue.py",
    "store/cases/wait_rules.py",
    "store/writer/writer.py",
    "web/limits/rates.py",
    "web/server/open_sockets.py",
    "web/server/frames.py",
)


class MypycBuild(build_ext):
    """Generates and compiles the C code. pip's metadata step then needs no mypyc run."""

    def run(self) -> None:
        """Refuse in-place and editable builds, whose files would shadow changes to the source."""
        if self.inplace:
            raise OptionError("a checkout cannot be compiled in place: build a wheel instead")
        from mypyc.build import mypycify  # noqa: PLC0415 - plain builds do not need mypy

        self.distribution.ext_modules = mypycify(
            [*MYPY_OPTIONS, *(f"zmqchat/{name}" for name in COMPILED_MODULES)],
            opt_level=os.environ.get("MYPYC_OPT_LEVEL", "2"),
            debug_level="0",
            group_name=LIBRARY,
        )
        compiler = build_ext(self.distribution)
        compiler.build_lib = self.build_lib
        compiler.ensure_finalized()
        compiler.run()


if os.environ.get("ZMQCHAT_COMPILE") == "1":
    # The placeholder makes setuptools run `MypycBuild`, and tag the wheel with its platform.
    setup(ext_modules=[Extension(LIBRARY, sources=[])], cmdclass={"build_ext": MypycBuild})
else:
    setup()
