"""`covey import s3` from a made-up store with the oddities of those that cannot run here."""
import http.server
import json
import threading
import urllib.parse
from typing import NamedTuple

import pytest

from holdings import listed

BUCKET = "odd"
BODY = bytes(range(256)) * 40


class Stored(NamedTuple):
    key: bytes
    id: str
    second: int
    etag: str = ""  # as it is listed; empty: a delete marker
    sent_etag: str = ""
    refusal: tuple = ()  # status and code


# Not by key. Within a key the newest comes first.
STORED = [
    Stored(b"z", "3/x+y=", 3, "tag-of-z"), Stored(b"z", "2", 2), Stored(b"z", "1", 1, "older"),
    Stored(b"hidden", "2", 2), Stored(b"hidden", "1", 2, "0x8D"),
    Stored(b"other etag", "1", 1, "listed", "sent"),
    Stored(b"damaged", "1", 1, "e", refusal=(500, "InternalError")),
    Stored(b"archived", "1", 1, "e", refusal=(403, "InvalidObjectState")),
    Stored(b"latin-\xe9", "1", 1, "e"), Stored(b"../out", "1", 1, "e"), Stored(b"a", "1", 1, "e"),
]
PAGE = 4


class Handler(http.server.BaseHTTPRequestHandler):
    """It has versions, no tags and no parts. A page has the versions first, and then the delete markers."""
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body, headers=()):
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(body))):
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body if isinstance(body, bytes) else body.encode())

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code></Error>")

    def do_GET(self):
        path, _, query = self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True, encoding="latin-1"))
        key = urllib.parse.unquote_to_bytes(path)[len(BUCKET) + 2:]
        if self.server.behind_dead_proxy:
            self.answer(404, "404 page not found")
        elif path == "/":
            self.answer(200, f"<ListAllMyBucketsResult><Buckets><Bucket><Name>{BUCKET}</Name></Bucket></Buckets></ListAllMyBucketsResult>")
        elif "versioning" in query:
            self.answer(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        elif "versions" in query:
            self.list_versions(query)
        elif key and list(query) == ["versionId"]:
            self.read(next(one for one in STORED if (one.key, one.id) == (key, query["versionId"])))
        else:
            self.refuse(501, "NotImplemented")

    do_HEAD = do_GET

    def list_versions(self, query):
        found = [one for one in STORED if one.key.startswith(query.get("prefix", "").encode("latin-1"))]
        marker = query.get("key-marker", "").encode("latin-1")
        passed = [at for at, one in enumerate(found) if one.key == marker and query.get("version-id-marker", one.id) == one.id]
        found = found[passed[-1] + 1 if passed else 0:]
        text = f"<EncodingType>url</EncodingType><IsTruncated>{str(len(found) > PAGE).lower()}</IsTruncated>"
        if len(found) > PAGE:
            last = found[PAGE - 1]
            text += f"<NextKeyMarker>{urllib.parse.quote(last.key)}</NextKeyMarker><NextVersionIdMarker>{last.id}</NextVersionIdMarker>"
        for one in sorted(found[:PAGE], key=lambda one: not one.etag):
            kind, latest = "Version" if one.etag else "DeleteMarker", one is next(first for first in STORED if first.key == one.key)
            text += (f"<{kind}><Key>{urllib.parse.quote(one.key)}</Key><VersionId>{one.id}</VersionId><IsLatest>{str(latest).lower()}"
                     f"</IsLatest><LastModified>2020-01-01T00:00:0{one.second}Z</LastModified><ETag>{one.etag}</ETag>"
                     f"<Size>{len(BODY)}</Size></{kind}>")
        self.answer(200, f"<ListVersionsResult>{text}</ListVersionsResult>")

    def read(self, one):
        etag = f'"{one.sent_etag or one.etag}"'
        if one.refusal:
            self.refuse(*one.refusal)
        elif self.headers.get("If-Match", etag) != etag:
            self.refuse(412, "PreconditionFailed")
        elif asked := self.headers.get("Range"):
            first, last = map(int, asked.removeprefix("bytes=").split("-"))
            self.answer(206, BODY[first:last + 1], [("ETag", etag), ("Content-Range", f"bytes {first}-{last}/{len(BODY)}")])
        else:
            self.answer(200, BODY, [("ETag", etag)])


class OddStore(http.server.ThreadingHTTPServer):
    kind, ca, key = "s3", None, {"access_key": "odd-access-key", "secret_key": "odd-secret-key-of-the-test"}
    behind_dead_proxy = False

    def handle_error(self, *_):
        """A node closes a connection whose body it does not want."""


@pytest.fixture
def odd():
    with OddStore(("127.0.0.1", 0), Handler) as store:
        store.url = f"http://127.0.0.1:{store.server_port}"
        threading.Thread(target=store.serve_forever, daemon=True).start()
        yield store
        store.shutdown()


def test_what_can_come_comes_in_order_and_the_rest_is_named(single, odd):
    single.begin(odd, "--fast", "--no-way-back")
    failed = {one["key"][:6]: one["error"] for one in single.wait_for_names()["some_failed"]}
    assert sorted(failed) == ["../out", "archiv", "damage", "latin-"]
    assert "InvalidObjectState" in failed["archiv"] and "UTF-8" in failed["latin-"]

    odd.behind_dead_proxy = True
    single.refusal_of("check")
    odd.behind_dead_proxy = False

    single.switch("--force")
    single.wait_for_bodies()
    differences = json.loads(single.try_import("check", "--json").stdout)["differences"]
    assert sorted(one["key"][:6] for one in differences) == sorted(failed)
    s3 = single.s3_of(odd.key)
    came = sorted((one for one in STORED if one.key in (b"a", b"hidden", b"other etag", b"z")), key=lambda one: one.key)
    assert [(version.key, version.id, version.etag) for version in listed(s3, BUCKET)] == [(one.key.decode(), one.id, one.etag) for one in came]
    for one in came:
        assert not one.etag or s3.get_object(Bucket=BUCKET, Key=one.key.decode(), VersionId=one.id)["Body"].read() == BODY
