"""MinIO's ListenBucketNotification and ListenNotification, and Covey's positions in them."""

import base64
import contextlib
import http.client
import json
import re
import time

import pytest

from accounts import admin
from conftest import ALT, ENDPOINTS, MAIN, REGION, make_client
from helpers import put_all, read
from targets import WITHIN_S, covey, needs_operator, user
from wire import Wire, quote

CREATED = ("events", "s3:ObjectCreated:*")
REMOVED = ("events", "s3:ObjectRemoved:*")


class Listener:
    """One request. `first` is its first line, if the status is 200."""

    def __init__(self, bucket, *query, keys=MAIN, endpoint=ENDPOINTS[0] if ENDPOINTS else ""):
        wire, path, query = Wire(endpoint, keys, REGION), f"/{bucket}", [*query, ("ping", "1")]
        self.connection = http.client.HTTPConnection(wire.netloc, timeout=WITHIN_S)
        self.connection.request("GET", path + "?" + "&".join(f"{name}={quote(value)}" for name, value in query),
                                headers=dict(wire.sign("GET", path, query)[0]))
        self.answer = self.connection.getresponse()
        self.status = self.answer.status
        self.first = self.line() if self.status == 200 else None

    def line(self):
        return json.loads(self.answer.readline())

    def next(self):
        """The next line that is no keep-alive."""
        until = time.monotonic() + WITHIN_S
        while not (line := self.line())["Records"] and "Error" not in line:
            assert time.monotonic() < until, "nothing but keep-alives came"
        return line

    def told(self):
        record, = self.next()["Records"]
        return record["eventName"], record["s3"]["bucket"]["name"], record["s3"]["object"]["key"]

    def last_error(self):
        code = self.next()["Error"]["Code"]
        assert self.answer.read() == b""
        return code

    def close(self):
        self.connection.close()


@pytest.fixture
def listen():
    with contextlib.ExitStack() as made:
        yield lambda *words, **options: made.enter_context(contextlib.closing(Listener(*words, **options)))


def test_listening(s3, bucket, listen):
    s3.put_object(Bucket=bucket, Key="in/before.jpg")
    listener = listen(bucket, CREATED, REMOVED, ("events", "s3:ObjectAccessed:*"), ("prefix", "in/"), ("suffix", ".jpg"))
    assert listener.first["Records"] == []
    key = 'in/a b+ü"\\\n.jpg'
    put_all(s3, bucket, ["out/a.jpg", "in/a.png", key])
    assert listener.told() == ("s3:ObjectCreated:Put", bucket, key)
    s3.put_object_tagging(Bucket=bucket, Key=key, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
    s3.delete_object(Bucket=bucket, Key=key)
    assert listener.told() == ("s3:ObjectRemoved:Delete", bucket, key)
    assert [listener.line()["Records"] for _ in range(2)] == [[], []]


def test_going_on_from_a_position(s3, bucket, listen):
    listener = listen(bucket, CREATED)
    s3.put_object(Bucket=bucket, Key="heard")
    position = listener.next()["Position"]
    listener.close()
    missed = [f"missed/{number:02}" for number in range(20)]
    put_all(s3, bucket, missed)
    # Each event through another request and another node: none is lost, and none comes twice.
    keys = []
    for turn in range(len(missed)):
        again = listen(bucket, CREATED, ("position", position), endpoint=ENDPOINTS[turn % len(ENDPOINTS)])
        line = again.next()
        position = line["Position"]
        keys.append(line["Records"][0]["s3"]["object"]["key"])
        again.close()
    assert sorted(keys) == missed
    from_start = listen(bucket, CREATED, ("position", listener.first["Position"]))
    assert sorted(from_start.told()[2] for _ in range(21)) == ["heard", *missed]


def test_positions_that_cannot_be_served(wire, bucket, listen):
    """A real position takes 15 minutes to get too old, so these are made from its bytes (features/events/core/watch.cpp)."""
    raw = base64.urlsafe_b64decode(listen(bucket, CREATED).first["Position"] + "==")
    head, varint = raw[:17], rb"[\x80-\xff]*[\x00-\x7f]"
    partitions = re.findall(b"(%s)(?:%s){2}.{8}(?:%s){2}" % (varint, varint, varint), raw[17:], re.DOTALL)
    oldest = head + b"".join(partition + bytes(12) for partition in partitions)
    for position, said in [(oldest, "has expired"), (head, "is truncated")]:
        answer = wire.request("GET", f"/{bucket}", [CREATED, ("position", base64.urlsafe_b64encode(position).decode().rstrip("="))])
        assert (answer.status, answer.code) == (400, "InvalidArgument") and said in answer.message, answer


def test_bad_parameters(wire, bucket, new_bucket, listen):
    foreign = listen(new_bucket(), CREATED).first["Position"]
    for path, query, said in [
        (bucket, [("events", "")], "not supported"),
        (bucket, [("events", "s3:Sneeze:*")], "not supported"),
        (bucket, [CREATED, ("prefix", "a"), ("prefix", "b")], "more than one prefix"),
        (bucket, [CREATED, ("suffix", "x" * 1025)], "1024 bytes"),
        (bucket, [CREATED, ("ping", "0")], "seconds"),
        (bucket, [CREATED, ("position", "nonsense")], "position is not valid"),
        (bucket, [CREATED, ("position", foreign)], "belongs to another bucket"),
        ("", [CREATED, ("position", foreign)], "a single bucket"),
    ]:
        answer = wire.request("GET", f"/{path}", query)
        assert (answer.status, answer.code) == (400, "InvalidArgument") and said in answer.message, answer
    assert wire.request("GET", f"/{bucket}-not", [CREATED]).code == "NoSuchBucket"


def test_repeated_parameters_may_be_signed_as_they_are_sent(wire, bucket):
    """As minio-go signs them. The signature then holds for that order only."""
    query = [REMOVED, CREATED, ("ping", "0")]
    wire.canonical_query = lambda _: "&".join(f"{name}={quote(value)}" for name, value in query)
    assert wire.request("GET", f"/{bucket}", query).code == "InvalidArgument"
    assert wire.request("GET", f"/{bucket}", [CREATED, REMOVED, ("ping", "0")]).code == "SignatureDoesNotMatch"


def test_the_url_of_an_object_may_say_events(s3, wire, bucket):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    assert wire.request("GET", f"/{bucket}/k", [("events", "1")]).body == read(s3, bucket, "k")


def test_a_deleted_bucket_ends_it(s3, bucket, listen):
    listener = listen(bucket, CREATED)
    s3.delete_bucket(Bucket=bucket)
    assert listener.last_error() == "NoSuchBucket"


# ---- rights

def test_no_acl_and_no_unsigned_request(s3, wire, bucket, listen):
    s3.put_bucket_acl(Bucket=bucket, ACL="public-read-write")
    assert listen(bucket, CREATED, keys=ALT).status == 403
    s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": [
        {"Effect": "Allow", "Principal": "*", "Action": "s3:ListenBucketNotification", "Resource": f"arn:aws:s3:::{bucket}"}]}))
    listener = listen(bucket, CREATED, keys=ALT)
    assert listener.status == 200
    assert [wire.plain("GET", path, [CREATED]).status for path in (f"/{bucket}", "/")] == [403, 403]
    s3.delete_bucket_policy(Bucket=bucket)
    assert listener.last_error() == "AccessDenied"


@needs_operator
def test_the_read_grant_and_a_deleted_key(bucket, listen):
    with user() as (name, keys):
        covey("bucket", "allow", bucket, "--user", name, "--write")
        assert listen(bucket, CREATED, keys=keys).status == 403
        covey("bucket", "allow", bucket, "--user", name, "--read")
        listener = listen(bucket, CREATED, keys=keys)
        admin().delete_access_key(UserName=name, AccessKeyId=keys[0])
        assert listener.last_error() == "InvalidAccessKeyId"


def test_a_policy_can_limit_the_prefix(bucket, listen):
    allowed = {"Action": "s3:ListenBucketNotification", "Resource": f"arn:aws:s3:::{bucket}", "Condition": {"StringLike": {"s3:prefix": "mine/*"}}}
    with user(allowed) as (_, keys):
        asked = [[("prefix", "mine/")], [("prefix", "m")], []]
        assert [listen(bucket, CREATED, *prefix, keys=keys).status for prefix in asked] == [200, 403, 403]
        assert listen("", CREATED, ("prefix", "mine/"), keys=keys).status == 403


def test_listening_to_all_buckets(s3, bucket, new_bucket, listen):
    first, later = f"{bucket}-first", f"{bucket}-later"
    with user({"Action": "s3:ListenNotification"}, {"Action": "s3:ListenBucketNotification", "Resource": f"arn:aws:s3:::{bucket}-*"}) as (_, keys):
        new_bucket(first)
        listener = listen("", CREATED, keys=keys)
        assert listener.first == {"Records": []}
        s3.put_object(Bucket=bucket, Key="secret")
        s3.put_object(Bucket=first, Key="k")
        assert listener.told() == ("s3:ObjectCreated:Put", first, "k")
        s3.delete_object(Bucket=first, Key="k")
        s3.delete_bucket(Bucket=first)
        new_bucket(later)
        writer, until = make_client(ENDPOINTS[-1]), time.monotonic() + WITHIN_S
        while not (records := listener.line()["Records"]):
            assert time.monotonic() < until, "the new bucket was not found"
            writer.put_object(Bucket=later, Key="k")
        assert records[0]["s3"]["bucket"]["name"] == later
