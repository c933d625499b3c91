"""An HTTP and HTTPS server for webhooks, in threads of the test. It keeps each request that it has answered with 200."""
import base64
import contextlib
import hmac
import http.server
import socket
import ssl
import threading

from site_of_servers import PASSWORD, USER

BASIC = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()


def signed_by(key, headers, body):
    """As docs/reference/notification-targets.md tells receivers to check."""
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
    mac = hmac.digest(base64.b64decode(key.removeprefix("whsec_")), signed, "sha256")
    return hmac.compare_digest(headers["webhook-signature"], "v1," + base64.b64encode(mac).decode())


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        receiver = self.server.receiver
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) < length:
            return
        topic = self.path[1:]
        known = self.headers["Authorization"] in (BASIC, f"Bearer {PASSWORD}")
        status = receiver.scripts.get(topic, lambda *_: 200)(self, body) if known else 401
        if status == 200:
            receiver.requests.setdefault(topic, []).append((self.headers, body, self.client_address))
        if status:
            self.wfile.write(f"HTTP/1.1 {status} -\r\nContent-Length: 2\r\nLocation: /elsewhere\r\n\r\nok".encode())

    def log_message(self, *_):
        pass


class Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, receiver, port, tls):
        super().__init__((receiver.site.host, port), Handler)
        self.receiver, self.tls = receiver, tls
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def get_request(self):
        connection, address = super().get_request()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.tls:
            connection = self.tls.wrap_socket(connection, server_side=True, do_handshake_on_connect=False)
        self.receiver.connections.append(connection)
        return connection, address

    def handle_error(self, *_):
        """Tests break connections on purpose."""


class Receiver:
    name, schemes = "webhook", ("http", "https")

    def __init__(self, site):
        self.site = site
        self.port, self.tls_port = next(site.ports), next(site.ports)
        self.listeners, self.connections = [], []
        self.requests = {}  # topic: [(headers, body, the sender's address)]
        self.scripts = {}  # topic: a function of (handler, body) that returns the status, or None if it has answered itself

    def start(self):
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.site.certificate, self.site.key)
        self.listeners = [Listener(self, self.port, None), Listener(self, self.tls_port, tls)]

    def hang_up(self):
        while self.connections:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(self.connections.pop(), socket.SHUT_RDWR)

    def kill(self):
        while self.listeners:
            listener = self.listeners.pop()
            listener.shutdown()
            listener.server_close()
        self.hang_up()

    close = kill

    def prepare(self, topic):
        """Every path is there."""

    def options(self, topic, tls, host=None):
        return ["--webhook", f"{self.schemes[tls]}://{host or self.site.host}:{self.tls_port if tls else self.port}/{topic}"]

    def read(self, topic):
        return [body for _, body, _ in list(self.requests.get(topic, []))]
