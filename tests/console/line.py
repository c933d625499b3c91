"""A network line between the browser and a box, which breaks when a test says so."""
import contextlib
import math
import socket
import threading


class Line:
    """Once `sent` has reached `breaks_at`, each connection ends as soon as the browser sends on it."""

    def __init__(self, target_port):
        self.target = ("127.0.0.1", target_port)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.sent, self.breaks_at = 0, math.inf
        threading.Thread(target=self._accept, daemon=True).start()

    def mend(self):
        self.breaks_at = math.inf

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                browser, box = self.listener.accept()[0], socket.create_connection(self.target)
                for ends in [(browser, box, True), (box, browser, False)]:
                    threading.Thread(target=self._carry, args=ends, daemon=True).start()

    def _carry(self, source, sink, counted):
        with contextlib.suppress(OSError):
            while (data := source.recv(1 << 18)) and not (counted and self.sent >= self.breaks_at):
                self.sent += len(data) * counted
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
        source.close()
