"""Runs ``zmqchat`` with a short `FORGET_AFTER_S`, and prints a line for each forgotten feed."""

import os
import sys
from unittest import mock

from tests.support.cluster_processes import ClusterProcesses, OwnArgv
from tests.support.processes import ZMQCHAT
from zmqchat.chat.messages import feeds
from zmqchat.cli.main import main
from zmqchat.store.messages.versions import ConversationVersion

_LINE = "forgot an idle conversation\n"


def forgetting_after(seconds: float) -> OwnArgv:
    return lambda _, argv: (sys.executable, "-m", __name__, str(seconds), *argv[len(ZMQCHAT) :])


def count_forgotten(cluster: ClusterProcesses) -> int:
    return sum(cluster.log(name).count(_LINE) for name in cluster.nodes)


def _run() -> None:
    forget = feeds.Feeds.forget_if_settled

    def forget_and_print(self: feeds.Feeds, state: ConversationVersion) -> bool:
        had_messages = self.has_messages(state.conversation)
        if (is_forgotten := forget(self, state)) and had_messages:
            os.write(1, _LINE.encode())
        return is_forgotten

    mock.patch.object(feeds, "FORGET_AFTER_S", float(sys.argv.pop(1))).start()
    mock.patch.object(feeds.Feeds, "forget_if_settled", forget_and_print).start()
    main()


if __name__ == "__main__":
    _run()
