"""Web push in headless Chromium, which has neither a push client nor a notification centre.

Both are replaced here, so the browser never contacts its vendor's push service. The service worker
is real, and receives its pushes through the developer protocol.
"""

import json
from typing import Any

from playwright.sync_api import Page, Worker

from tests.support.processes import wait_until
from tests.support.push_service import Subscriber

_PUSH_CLIENT = """(json) => {
    Object.defineProperty(Notification, "permission",
        { get: () => localStorage.permission ?? "default" });
    Notification.requestPermission = async () => (localStorage.permission = "granted");
    const subscription = {
        toJSON: () => json,
        unsubscribe: async () => delete localStorage.serverKey,
    };
    PushManager.prototype.getSubscription = async () => localStorage.serverKey && subscription;
    PushManager.prototype.subscribe = async ({ applicationServerKey }) => {
        if (window.pushFails) throw new DOMException("push service error", "AbortError");
        localStorage.serverKey = applicationServerKey;
        return subscription;
    };
}"""
_NOTIFICATION_CENTRE = """() => {
    self.shown = [];
    self.closedTags = [];
    registration.showNotification = async (title, options) => shown.push({ title, ...options });
    registration.getNotifications = async ({ tag }) =>
        shown.filter((one) => one.tag === tag)
            .map(() => ({ timestamp: Date.now(), close: () => closedTags.push(tag) }));
    // Only a real click may open or focus a window.
    clients.openWindow = async (url) => url;
    WindowClient.prototype.focus = async () => null;
}"""
_CLICK = """(notification) => new Promise((waitUntil) => dispatchEvent(Object.assign(
    new Event("notificationclick"), { notification: { ...notification, close() {} }, waitUntil })))
"""


def use_push_service(page: Page, subscriber: Subscriber) -> None:
    """Make a page that is about to be loaded subscribe at the local push service."""
    subscription = json.dumps(subscriber.subscription)
    page.add_init_script(f"if (window.PushManager) ({_PUSH_CLIENT})({subscription})")


class PushWorker:
    """The registered service worker of a page's browser."""

    def __init__(self, page: Page, origin: str) -> None:
        context = page.context
        self._origin = origin
        self.worker: Worker = next(iter(context.service_workers), None) or context.wait_for_event(
            "serviceworker"
        )
        self.worker.evaluate(_NOTIFICATION_CENTRE)
        self._registrations: list[dict[str, Any]] = []
        self._devtools = context.new_cdp_session(context.new_page())
        self._devtools.on(
            "ServiceWorker.workerRegistrationUpdated",
            lambda event: self._registrations.extend(event["registrations"]),
        )
        wait_until(self._is_listed, "the registration", state=lambda: context.service_workers)

    def _is_listed(self) -> bool:
        self._devtools.send("ServiceWorker.enable")  # also lets Playwright dispatch events
        return bool(self._registrations)

    def deliver(self, message: dict[str, Any]) -> Any:
        """Deliver a push message, and return the notification that it shows."""
        shown = f"shown[{self.worker.evaluate('shown.length')}]"
        target = {
            "origin": self._origin,
            "registrationId": self._registrations[0]["registrationId"],
        }
        self._devtools.send(
            "ServiceWorker.deliverPushMessage", target | {"data": json.dumps(message)}
        )
        return wait_until(lambda: self.worker.evaluate(shown), "a notification", state=message.copy)

    def click(self, notification: dict[str, Any]) -> Any:
        """Return the path of the window that a click opens, or None if it focuses an open one."""
        return self.worker.evaluate(_CLICK, notification)
