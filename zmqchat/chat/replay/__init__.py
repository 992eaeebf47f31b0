"""Sends a desk that has reconnected the events that it missed, so that it need not reload.

An example, in which a desk moves from node A to node B:

12:00:00  A's slowest poll begins. Once its findings are in the outboxes, this time becomes A's
          checkpoint (`checkpoints`), and the next pong carries it to the desk.
12:00:07  A dies. The desk holds the rows of Ann, up to message 4, and of Ben, up to message 9.
12:00:08  Ann writes message 5, and Ben withdraws message 9.
12:00:09  The desk connects to B, and sends RESUME with the checkpoint and its rows' versions.

B reads what has changed since 11:59:50, and the edits since 11:59:00, because a change can commit
later than it is dated (`changes`). It compares that with the desk's versions (`replay`), and sends
Ann's row, Ben's EDIT and row, and a response with ``complete: true``. Message 5 is not part of the
replay: the desk resumes its open conversation separately.

Had a person been erased at 12:00:08, B would answer ``complete: false``, and the desk would reload.
"""
