"""Reads the packets of a scenario's hosts, to check that their links are encrypted."""

import socket
import struct
import threading

ALL_PROTOCOLS = 3
SO_RCVBUFFORCE = 33
ETHERNET_BYTES = 14
IPV4 = b"\x08\x00"


class Capture:
    """Records which of ``ports`` have carried data, and where each of ``texts`` was readable."""

    def __init__(self, ports, texts):
        self.used = set()
        self.readable = {text: set() for text in texts}
        self._ports = ports
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 2**28)  # a database's copy fits
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        while True:
            frame, (device, *_) = self._socket.recvfrom(2**17)
            if device.startswith("host") and frame[12:ETHERNET_BYTES] == IPV4:
                self._record(frame[ETHERNET_BYTES:])

    def _record(self, packet):
        if packet[9] != socket.IPPROTO_TCP:
            return
        segment = packet[4 * (packet[0] & 15) :]
        payload = segment[4 * (segment[12] >> 4) :]
        ports = self._ports.intersection(struct.unpack_from("!HH", segment))
        if payload:
            self.used |= ports
        for text, found in self.readable.items():
            if text.encode() in payload:
                found.update(ports)
