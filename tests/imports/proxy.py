"""An HTTP proxy that gives a real store the habits of another one. It does not pass MinIO's events on."""
import contextlib
import dataclasses
import http.client
import http.server
import re
import threading
import urllib.parse


@dataclasses.dataclass
class Answer:
    status: int
    headers: dict  # names in lower case. Without a content-length the body goes in chunks
    body: bytes


def refusal(status, code):
    body = f"<Error><Code>{code}</Code></Error>".encode()
    return Answer(status, {"content-length": len(body)}, body)


def hiding(key, *calls):
    """A Proxy.answer that leaves `key` out of the listings with one of these query parameters: "versions", "list-type"."""
    def answer(request):
        got = request.forward()
        if set(calls) & set(request.query):
            got.body = re.sub(rb"<(Contents|Version)>((?!</\1>).)*<Key>%s</Key>.*?</\1>" % key.encode(), b"", got.body)
            got.headers["content-length"] = len(got.body)
        return got

    return answer


class Request(http.server.BaseHTTPRequestHandler):
    """Has `bucket`, `key` and `query` beside `command` and `headers`."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def reads_object(self):
        return self.command in ("GET", "HEAD") and self.key and set(self.query) <= {"versionId", "partNumber"}

    def forward(self):
        """The store's Answer. As Cloudflare does, it replaces Accept-Encoding, which breaks a signature that covers it."""
        headers = {name.lower(): value for name, value in self.headers.items()} | {"accept-encoding": "identity, br"}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.store.port)) as store:
            store.request(self.command, self.path, self.body, headers)
            got = store.getresponse()
            kept = {name.lower(): value for name, value in got.getheaders() if name.lower() not in ("connection", "transfer-encoding")}
            return Answer(got.status, kept, got.read())

    def do_GET(self):
        path, _, query = self.path.partition("?")
        self.bucket, _, self.key = urllib.parse.unquote(path[1:]).partition("/")
        self.query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        self.body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if "events" in self.query and self.server.seems_quiet:
            self.tell_no_events()
            return
        answer = refusal(501, "NotImplemented") if "events" in self.query else self.server.answer(self)
        chunked = "content-length" not in answer.headers and self.command != "HEAD" and answer.status != 204
        self.send_response_only(answer.status)
        for name, value in (answer.headers | ({"transfer-encoding": "chunked"} if chunked else {})).items():
            self.send_header(name, value)
        self.end_headers()
        if chunked:
            self.wfile.write(b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in dict.fromkeys([answer.body, b""])))
        elif self.command != "HEAD":
            self.wfile.write(answer.body)

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET

    def tell_no_events(self):
        self.send_response_only(200)
        self.send_header("connection", "close")
        self.end_headers()
        while not self.server.ended.wait(0.5):
            self.wfile.write(b"\n")


class Proxy(http.server.ThreadingHTTPServer):
    """Stands for `store` in Importer.begin(). `answer` makes an Answer of a Request, and may be replaced at any time."""
    request_queue_size = 128
    seems_quiet = False  # the stream of events is not refused: it stays alive, and has no events

    def __init__(self, store):
        super().__init__(("127.0.0.1", 0), Request)
        self.store, self.answer, self.ended = store, Request.forward, threading.Event()
        self.kind, self.key, self.ca, self.url = store.kind, store.key, None, f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.ended.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A node closes a connection whose body it does not want."""
