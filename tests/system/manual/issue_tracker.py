"""A local stand-in for the three operations of GitHub's issues that docs/tracker.py uses."""

import contextlib
import json

from tornado.httpserver import HTTPServer
from tornado.netutil import bind_sockets
from tornado.web import Application, HTTPError, RequestHandler

TOKEN = "t" * 20


class Tracker:
    """A repository. The next ``lost_responses`` creations take effect, but report a failure."""

    def __init__(self, port):
        self.issues = []
        self.lost_responses = 0
        url = f"http://127.0.0.1:{port}/repos/acme/app"
        self.variables = {"TRACKER_URL": url, "TRACKER_TOKEN": TOKEN}


class IssuesHandler(RequestHandler):
    """Lists, reads and creates issues."""

    def initialize(self, tracker):
        self.tracker = tracker

    def prepare(self):
        if self.request.headers.get("Authorization") != f"Bearer {TOKEN}":
            raise HTTPError(401)

    def get(self, number):
        issues = self.tracker.issues
        if number:
            self.write(issues[int(number) - 1])
            return
        label, state = self.get_argument("labels"), self.get_argument("state", "open")
        found = [one for one in issues if label in one["labels"] and state in ("all", one["state"])]
        size, page = int(self.get_argument("per_page")), int(self.get_argument("page"))
        self.write(json.dumps(found[::-1][(page - 1) * size : page * size]))

    def post(self, _):
        issue = {"number": len(self.tracker.issues) + 1, "state": "open", "state_reason": None}
        issue |= json.loads(self.request.body)
        self.tracker.issues.append(issue)
        if self.tracker.lost_responses:
            self.tracker.lost_responses -= 1
            raise HTTPError(502)
        self.set_status(201)
        self.write(issue)


@contextlib.asynccontextmanager
async def issue_tracker():
    sockets = bind_sockets(0, "127.0.0.1")
    tracker = Tracker(sockets[0].getsockname()[1])
    route = (r"/repos/acme/app/issues(?:/(\d+))?", IssuesHandler, {"tracker": tracker})
    server = HTTPServer(Application([route], log_function=lambda _: None))
    server.add_sockets(sockets)
    try:
        yield tracker
    finally:
        server.stop()
        await server.close_all_connections()
