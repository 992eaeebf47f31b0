"""A Kubernetes without zmqchat in it, to try the guide by hand. Needs root.

start           build the image of this checkout, and start an empty cluster
run COMMAND...  run a command on the cluster's machine, such as kubectl, curl or bash
stop            end the cluster
"""

import os
import sys

from tests.system.kubernetes.cluster import control, images, layout

SUMMARY = f"""
The cluster is running. It has no route out, and only commands of `run` can reach it.
  images       {layout.IMAGE} and {layout.NEXT_IMAGE}, as if pushed
  ingress      Traefik, the default class, at https://{layout.DOMAIN}
  certificate  {layout.CERTIFICATE} and {layout.KEY}
  database     {layout.DATABASE}, password {layout.DATABASE_PASSWORD}
  pods         {layout.POD_NETWORK}
  volumes      the default storage class
  logs         {layout.LOGS}
"""

match sys.argv[1:]:
    case ["start"]:
        if obstacle := control.find_obstacle():
            sys.exit(f"cannot start: {obstacle}; scripts/test --all installs the programs")
        if control.is_running():
            sys.exit("a cluster is running; stop it first")
        images.build()
        control.start(outlives_caller=True)
        sys.stdout.write(SUMMARY)
    case ["run", *command] if command:
        if not control.is_running():
            sys.exit("no cluster is running; start one first")
        os.execvp("nsenter", control.inside(*command))
    case ["stop"]:
        control.stop()
    case _:
        sys.exit(__doc__)
