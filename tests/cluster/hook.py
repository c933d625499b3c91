"""A receiver of events on loopback. It can be away, and can refuse the events of some keys."""
import base64
import hmac
import http.server
import json
import threading
import urllib.parse

from local import wait_until


class Hook:
    def __init__(self, host="127.0.0.1", tls=None):
        self.away = False  # every request gets 503
        self.refuses = set()  # keys whose events get 400
        self.requests = []  # (path, headers, body) of those that were taken
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                status = 503 if hook.away else 400 if hook.refuses & {key for _, key in events_in(body)} else 200
                if status == 200:
                    hook.requests.append((self.path, self.headers, body))
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer((host, 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://{host}:{self.server.server_port}/in"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def keys(self, name="ObjectCreated:Put"):
        return {key for _, _, body in list(self.requests) for one, key in events_in(body) if one == name}

    def wait_for(self, keys, name="ObjectCreated:Put"):
        wait_until(f"the receiver has {name} of {len(keys)} keys", lambda: set(keys) <= self.keys(name))


def is_signed(request, signing_key):
    _, headers, body = request
    key = base64.b64decode(signing_key.removeprefix("whsec_"))
    digest = hmac.digest(key, f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body, "sha256")
    return headers["webhook-signature"] == "v1," + base64.b64encode(digest).decode()


def events_in(body):
    """(name, key) of each record."""
    return [(record["eventName"], urllib.parse.unquote_plus(record["s3"]["object"]["key"]))
            for record in json.loads(body).get("Records", [])]
