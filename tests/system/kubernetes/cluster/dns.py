"""A stand-in for CoreDNS, which knows the addresses of Services and of the chat's domain."""

import socket
import socketserver
import struct

import requests

from tests.system.kubernetes.cluster.layout import ADDRESS, API, API_CERTIFICATE, DOMAIN, TOKEN

HEADER = struct.Struct("!6H")
ANSWER, NO_SUCH_NAME = 0x8580, 0x8583
TYPE_A = CLASS_IN = 1
NAME_OF_QUESTION = 0xC000 | HEADER.size  # a pointer into the message
TTL_S = 5


def resolve(name):
    """Return the IPv4 address of a name, or None."""
    match name.split("."):
        case [service, namespace, "svc", "cluster", "local"]:
            response = requests.get(
                f"{API}/api/v1/namespaces/{namespace}/services/{service}",
                headers={"Authorization": f"Bearer {TOKEN.read_text()}"},
                verify=API_CERTIFICATE,
            )
            if response.status_code == 404:
                return None
            address = response.json()["spec"].get("clusterIP", "None")
            return None if address == "None" else address
    return ADDRESS if name == DOMAIN else None


def answer(query):
    labels, position = [], HEADER.size
    while length := query[position]:
        labels.append(query[position + 1 : position + 1 + length].decode().lower())
        position += 1 + length
    (kind,) = struct.unpack_from("!H", query, position + 1)
    question = query[HEADER.size : position + 5]
    address = resolve(".".join(labels))
    record = b""
    if address and kind == TYPE_A:
        fields = (NAME_OF_QUESTION, TYPE_A, CLASS_IN, TTL_S, 4, socket.inet_aton(address))
        record = struct.pack("!HHHIH4s", *fields)
    query_id = HEADER.unpack_from(query)[0]
    header = HEADER.pack(query_id, ANSWER if address else NO_SUCH_NAME, 1, bool(record), 0, 0)
    return header + question + record


class Handler(socketserver.BaseRequestHandler):
    """Answers one query."""

    def handle(self):
        query, server = self.request
        server.sendto(answer(query), self.client_address)


if __name__ == "__main__":
    socketserver.ThreadingUDPServer((ADDRESS, 53), Handler).serve_forever()
