"""Somebody on the line to a port."""
import contextlib
import socket
import threading

from process import set_lines

SUITES = {0x1301: "aes", 0x1302: "aes", 0x1303: "chacha"}


class Tap:
    """Listens at a port of 127.0.0.2, passes all on to that port of 127.0.0.1, and records it."""

    def __init__(self, port):
        self.port, self.streams = port, []  # one for each direction of each connection
        self.listener = socket.create_server(("127.0.0.2", port))
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    @property
    def ciphers(self):
        """Of each TLS connection. In a ServerHello the cipher follows the session's id (RFC 8446, 4.1.3)."""
        hellos = [one for one in self.streams if len(one) >= 78 and one[0] == 22 and one[5] == 2]
        return [SUITES.get(int.from_bytes(one[44 + one[43]:][:2], "big"), "other") for one in hellos]

    def shows(self, text):
        return any(text in one for one in self.streams)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, client):
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            threading.Thread(target=self.copy, args=(client, server), daemon=True).start()
            self.copy(server, client)

    def copy(self, source, target):
        self.streams.append(seen := bytearray())
        with contextlib.suppress(OSError):
            while piece := source.recv(65536):
                seen += piece
                target.sendall(piece)
            target.shutdown(socket.SHUT_WR)


def tapped(stack, node):
    """Other nodes reach this OwnNode through the tap that is returned."""
    set_lines(node.config, advertise='"127.0.0.2"', gossip_listen=f'"127.0.0.2:{node.port("gossip")}"')
    return stack.enter_context(Tap(node.port("rpc")))
