"""Runs ``zmqchat`` with other constants: MODULE CONSTANTS_AS_JSON ARGUMENT..."""

import importlib
import json
import sys

from zmqchat.cli.main import main

if __name__ == "__main__":
    module = importlib.import_module(sys.argv.pop(1))
    vars(module).update(json.loads(sys.argv.pop(1)))
    main()
