"""Put, Get and DeleteBucketReplication, x-amz-replication-status, and who may use ?covey-link. The links lead to this cluster itself."""

import contextlib
import http.client
import http.server
import json
import os
import struct
import tempfile
import threading
import time
import uuid

import pytest

from accounts import document
from conftest import ALT, ENDPOINTS, MAIN, REGION, make_client
from helpers import fails
from targets import WITHIN_S, covey, needs_operator, user
from wire import Wire

pytestmark = needs_operator
ON, OFF = {"Status": "Enabled"}, {"Status": "Disabled"}
HELLO = struct.pack("<I", 0)  # a LinkCall without fields
LINK = [("covey-link", "")]


@contextlib.contextmanager
def link(*options, keys=MAIN, owner="main", url=None):
    name = f"l-{uuid.uuid4().hex[:12]}"
    with tempfile.NamedTemporaryFile("w") as secret:
        secret.write(keys[1])
        secret.flush()
        covey("link", "add", name, url or ENDPOINTS[-1], "--key", keys[0], "--secret-file", secret.name, "--region", REGION, "--owner", owner, *options)
    try:
        yield name
    finally:
        covey("link", "remove", name, "--yes")


@pytest.fixture
def versioned(s3, new_bucket):
    def make(**options):
        name = new_bucket(**options)
        options.get("client", s3).put_bucket_versioning(Bucket=name, VersioningConfiguration=ON)
        return name

    return make


class Pair:
    """Two buckets with versions, and a link from one to the other."""

    def __init__(self, s3, here, there, name):
        self.s3, self.here, self.there, self.link = s3, here, there, name
        self.arn = f"arn:covey:s3::{name}:{there}"

    def rule(self, name="r", to=None, **more):
        made = {"ID": name, "Priority": 1, "Filter": {"Prefix": ""}, "Status": "Enabled", "DeleteMarkerReplication": OFF,
                "Destination": {"Bucket": self.arn} | (to or {})} | more
        return {element: value for element, value in made.items() if value is not None}

    def put(self, *rules, role=""):
        self.s3.put_bucket_replication(Bucket=self.here, ReplicationConfiguration={"Role": role, "Rules": list(rules)})

    def shown(self):
        return self.s3.get_bucket_replication(Bucket=self.here)["ReplicationConfiguration"]

    def status(self, key):
        return self.s3.head_object(Bucket=self.here, Key=key).get("ReplicationStatus")

    def wait(self, key, status):
        until = time.monotonic() + WITHIN_S
        while self.status(key) != status:
            assert time.monotonic() < until, f"{key} is {self.status(key)}, not {status}"
            time.sleep(0.2)


@pytest.fixture
def pair(s3, versioned):
    with link() as name:
        yield Pair(s3, versioned(), versioned(), name)


# ---- rules

def test_rules_come_back_as_they_were_put(pair, other):
    tag = {"Key": "a b", "Value": " ü"}
    minutes = {"Minutes": 15}
    rules = [
        pair.rule("plain <&>", Filter={"Prefix": " in/ü&"}, DeleteMarkerReplication=ON),
        pair.rule("empty", Filter={}, Priority=2, Status="Disabled", ExistingObjectReplication=OFF),
        pair.rule("tag", Filter={"Tag": tag}, Priority=3, ExistingObjectReplication=ON),
        pair.rule("and", Filter={"And": {"Prefix": "p", "Tags": [{"Key": "z", "Value": ""}, tag]}}, Priority=4),
        pair.rule("and of one", Filter={"And": {"Tags": [tag]}}, Priority=5, SourceSelectionCriteria={"ReplicaModifications": OFF}),
        pair.rule("first schema", Filter=None, Prefix="old/", Priority=None, DeleteMarkerReplication=None),
        pair.rule("all", Priority=6, SourceSelectionCriteria={"SseKmsEncryptedObjects": ON, "ReplicaModifications": ON},
                  to={"StorageClass": "STANDARD_IA", "Account": "123456789012", "AccessControlTranslation": {"Owner": "Destination"},
                      "Metrics": ON | {"EventThreshold": minutes}, "ReplicationTime": ON | {"Time": minutes}}),
        pair.rule("aws", Priority=7, to={"Bucket": f"arn:aws:s3:::{pair.there}", "Metrics": OFF}),
        pair.rule("aws with a link", Priority=8, to={"Bucket": f"arn:aws:s3:::{pair.link}/{pair.there}"}),
        pair.rule("minio", Priority=9, to={"Bucket": f"arn:minio:replication::{pair.link}:{pair.there}"})]
    role = f"arn:aws:iam::000000000000:role/{pair.link}"
    pair.put(*rules, role=role)
    assert other.get_bucket_replication(Bucket=pair.here)["ReplicationConfiguration"] == {"Role": role, "Rules": rules}
    for _ in range(2):
        other.delete_bucket_replication(Bucket=pair.here)
    with fails("ReplicationConfigurationNotFoundError", 404):
        pair.shown()


def test_a_rule_without_an_id_gets_one(pair):
    pair.put(pair.rule(None))
    assert len(pair.shown()["Rules"][0]["ID"]) == 32


def test_rules_of_the_command_line_survive_a_get_and_a_put(pair, wire):
    covey("link", "set", pair.link, "--bucket", f"{pair.here}={pair.there}", "--prefix", "a/", "--prefix", "b/", "--mirror", "--yes")

    def raw():
        return wire.request("GET", f"/{pair.here}", [("replication", "")]).body

    before, shown = raw(), pair.shown()
    assert before.count(b"<DeleteReplication><Status>Enabled") == 2
    assert [(rule["Filter"], rule["Destination"], rule["ExistingObjectReplication"], rule["DeleteMarkerReplication"])
            for rule in shown["Rules"]] == [({"Prefix": prefix}, {"Bucket": pair.arn}, ON, ON) for prefix in ("a/", "b/")]
    pair.put(*shown["Rules"], role=shown["Role"])  # boto3 has dropped DeleteReplication
    assert raw() == before
    without = before.replace(b"<DeleteReplication><Status>Enabled", b"<DeleteReplication><Status>Disabled")
    assert wire.request("PUT", f"/{pair.here}", [("replication", "")], body=without).status == 200
    assert raw() == without


def test_several_destinations(pair, s3, versioned):
    third = versioned()
    with fails("InvalidRequest", 400):
        pair.put(pair.rule(), pair.rule("two over one link", Priority=2, to={"Bucket": f"arn:covey:s3::{pair.link}:{third}"}))
    with link() as second:
        with fails("InvalidRequest", 400) as caught:
            pair.put(pair.rule(to={"Bucket": f"arn:aws:s3:::{third}"}))
        assert second in str(caught.value) and "Use a Role that ends with" in str(caught.value)
        pair.put(pair.rule(), pair.rule("second", to={"Bucket": f"arn:covey:s3::{second}:{third}"}))
        version = s3.put_object(Bucket=pair.here, Key="k", Body=b"x")["VersionId"]
        pair.wait("k", "COMPLETED")
        assert [s3.head_object(Bucket=one, Key="k")["VersionId"] for one in (pair.there, third)] == [version] * 2


def test_the_only_link_of_the_owner_needs_no_name():
    with user({}) as (owner, keys):
        s3 = make_client(ENDPOINTS[0], keys)
        names = [f"t-{uuid.uuid4().hex[:20]}" for _ in range(2)]
        for name in names:
            s3.create_bucket(Bucket=name, **({"CreateBucketConfiguration": {"LocationConstraint": REGION}} if REGION != "us-east-1" else {}))
            s3.put_bucket_versioning(Bucket=name, VersioningConfiguration=ON)
        mine = Pair(s3, *names, "")
        rule = mine.rule(to={"Bucket": f"arn:aws:s3:::{mine.there}"})
        with link() as foreign:
            with fails("InvalidRequest", 400) as caught:
                mine.put(rule)
            assert "covey link add" in str(caught.value)
            with fails("InvalidRequest", 400):
                mine.put(rule, role=f"arn:aws:iam::000000000000:role/{foreign}")
            with link(keys=keys, owner=owner):
                mine.put(rule, role="arn:aws:iam::000000000000:role/any")
                assert mine.shown()["Rules"] == [rule]
        for name in names:
            s3.delete_bucket(Bucket=name)


def test_what_is_refused_changes_nothing(pair, wire, new_bucket):
    pair.put(pair.rule("kept"))
    before, tag = pair.shown(), {"Key": "a", "Value": "b"}
    cases = [
        ("InvalidArgument", "arn:covey:s3::LINK:BUCKET", [pair.rule(to={"Bucket": pair.there})]),
        ("InvalidArgument", "Invalid ARN", [pair.rule(to={"Bucket": f"arn:covey:s3::{pair.link}:a/../b"})]),
        ("InvalidArgument", "unique", [pair.rule(), pair.rule(Priority=2)]),
        ("InvalidArgument", "255", [pair.rule("x" * 256)]),
        ("InvalidArgument", "1024", [pair.rule(Filter={"Prefix": "x" * 1025})]),
        ("InvalidRequest", "nowhere", [pair.rule(to={"Bucket": "arn:covey:s3::nowhere:b"})]),
        ("InvalidRequest", "no-such-bucket", [pair.rule(to={"Bucket": f"arn:covey:s3::{pair.link}:no-such-bucket"})]),
        ("InvalidRequest", "version", [pair.rule(to={"Bucket": f"arn:covey:s3::{pair.link}:{new_bucket()}"})]),
        ("InvalidRequest", "DeleteMarkerReplication", [pair.rule(DeleteMarkerReplication=None)]),
        ("InvalidRequest", "no tags", [pair.rule(Filter={"Tag": tag}, DeleteMarkerReplication=ON)]),
        ("InvalidRequest", "Duplicate Tag", [pair.rule(Filter={"And": {"Tags": [tag, tag]}})]),
        ("InvalidRequest", "higher Priority", [pair.rule(), pair.rule("differs", DeleteMarkerReplication=ON)]),
        ("InvalidRequest", "", [pair.rule(f"{n}", Filter={"Prefix": f"{n}" * 300}) for n in range(100, 200)]),
        ("InvalidStorageClass", "", [pair.rule(to={"StorageClass": "WARM"})]),
        ("MalformedXML", "at least one Rule", []),
        ("MalformedXML", "Enabled or Disabled", [pair.rule(Status="on")]),
        ("MalformedXML", "Priority", [pair.rule(Priority=-1)]),
        ("MalformedXML", "both a Filter and a Prefix", [pair.rule(Prefix="p")]),
        ("MalformedXML", "Use And to combine", [pair.rule(Filter={"Prefix": "p", "Tag": tag})]),
        ("NotImplemented", "GLACIER", [pair.rule(to={"StorageClass": "GLACIER"})]),
        ("NotImplemented", "default encryption", [pair.rule(to={"EncryptionConfiguration": {"ReplicaKmsKeyID": "k"}})]),
        ("NotImplemented", "SSE-KMS", [pair.rule(SourceSelectionCriteria={"SseKmsEncryptedObjects": OFF})])]
    for code, words, rules in cases:
        with fails(code) as caught:
            pair.put(*rules)
        assert words in caught.value.response["Error"]["Message"]
    for inside, words in [("<Rule><Tomorrow/></Rule>", "Tomorrow"), ("<Rule><ID>a</ID><ID>b</ID></Rule>", "one ID"),
                          ("<Rule><Status>Enabled</Status></Rule>", "Destination")]:
        body = f"<ReplicationConfiguration>{inside}</ReplicationConfiguration>".encode()
        answer = wire.request("PUT", f"/{pair.here}", [("replication", "")], body=body)
        assert answer.code == "MalformedXML" and words in answer.message, answer
    assert pair.shown() == before


def test_versions_stay_on_while_a_rule_needs_them(pair, s3, other, bucket):
    suspended = {"Bucket": pair.here, "VersioningConfiguration": {"Status": "Suspended"}}
    pair.put(pair.rule())
    with fails("InvalidBucketState", 409):
        other.put_bucket_versioning(**suspended)
    with link("--plain") as name:
        pair.put(pair.rule(to={"Bucket": f"arn:covey:s3::{name}:{bucket}"}))
        other.put_bucket_versioning(**suspended)
    with fails("InvalidRequest", 400):
        pair.put(pair.rule())


def test_an_available_bucket_has_no_rules(pair, s3, wire):
    name = f"t-{uuid.uuid4().hex[:20]}"
    assert wire.request("PUT", f"/{name}", headers=[("x-covey-consistency", "available")]).status == 200
    available = Pair(s3, name, pair.there, pair.link)
    with fails("NotImplemented", 501):
        available.put(available.rule())
    with fails("ReplicationConfigurationNotFoundError", 404):
        available.shown()
    s3.delete_bucket_replication(Bucket=name)
    s3.delete_bucket(Bucket=name)


# ---- what rules do

def test_the_status_of_a_version(pair, s3):
    pair.put(pair.rule(Filter={"Prefix": "in/"}))
    covey("link", "pause", pair.link)
    for key in ("in/k", "out/k"):
        s3.put_object(Bucket=pair.here, Key=key, Body=b"x")
    assert (pair.status("in/k"), pair.status("out/k")) == ("PENDING", None)
    covey("link", "resume", pair.link)
    pair.wait("in/k", "COMPLETED")
    assert s3.get_object(Bucket=pair.there, Key="in/k")["ReplicationStatus"] == "REPLICA"
    s3.put_object(Bucket=pair.there, Key="own", Body=b"x")
    assert "ReplicationStatus" not in s3.get_object(Bucket=pair.there, Key="own")


def test_a_key_for_one_prefix(s3, versioned):
    here, there = versioned(), versioned()
    with user({"Action": "s3:ReplicateObject", "Resource": f"arn:aws:s3:::{there}/in/*"}) as (_, keys), link(keys=keys) as name:
        pair = Pair(s3, here, there, name)
        pair.put(pair.rule())
        for key in ("in/k", "out/k"):
            s3.put_object(Bucket=here, Key=key, Body=os.urandom(3 << 20))
        pair.wait("in/k", "COMPLETED")
        pair.wait("out/k", "FAILED")
        assert [found["Key"] for found in s3.list_objects_v2(Bucket=there)["Contents"]] == ["in/k"]


def test_tags_priorities_and_classes(pair, s3):
    s3.put_object(Bucket=pair.here, Key="old", Tagging="go=yes")
    wanted = {"Key": "go", "Value": "yes"}
    pair.put(pair.rule("tagged", Filter={"Tag": wanted}, ExistingObjectReplication=ON),
             pair.rule("cold", Filter={"And": {"Prefix": "cold/", "Tags": [wanted]}}, Priority=2, to={"StorageClass": "GLACIER_IR"}))
    for key, tags in (("no", "go=no"), ("new", "go=yes"), ("cold/k", "go=yes")):
        s3.put_object(Bucket=pair.here, Key=key, Tagging=tags)
    for key in ("old", "new", "cold/k"):
        pair.wait(key, "COMPLETED")
    found = {one["Key"]: one["StorageClass"] for one in s3.list_objects_v2(Bucket=pair.there)["Contents"]}
    assert found == {"old": "STANDARD", "new": "STANDARD", "cold/k": "GLACIER_IR"}


# ---- the requests of other clusters

def test_a_link_request_needs_a_protected_body(wire, versioned):
    path = f"/{versioned()}"
    answer = wire.request("POST", path, LINK, body=HELLO)
    assert answer.status == 200 and answer.body, answer
    assert "signed payload" in wire.request("POST", path, LINK, body=HELLO, payload="UNSIGNED-PAYLOAD").message
    assert "presigned" in wire.presigned("POST", path, LINK, body=HELLO).message
    assert wire.plain("POST", path, LINK, body=HELLO).status == 403
    assert wire.request("POST", path, LINK, body=HELLO, payload="0" * 64).code == "XAmzContentSHA256Mismatch"
    assert wire.request("POST", path, LINK, length=6 << 30).code == "EntityTooLarge"
    assert wire.request("POST", path, LINK, body=b"no message at all").code == "InvalidRequest"


def test_the_work_is_done_although_the_connection_breaks(s3, versioned):
    data, cut = uuid.uuid4().bytes, []

    class Breaks(http.server.BaseHTTPRequestHandler):
        """Passes the request with the data on and hangs up. After that it passes nothing."""

        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if cut:
                return
            with contextlib.closing(http.client.HTTPConnection(ENDPOINTS[0].partition("//")[2])) as far:
                far.request("POST", self.path, body, dict(self.headers))
                if data in body:
                    cut.append(True)
                    return
                answer = far.getresponse()
                said = answer.read()
            self.wfile.write(b"HTTP/1.1 %d -\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (answer.status, len(said), said))

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Breaks) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        with link(url=f"http://127.0.0.1:{proxy.server_port}") as name:
            pair = Pair(s3, versioned(), versioned(), name)
            pair.put(pair.rule())
            s3.put_object(Bucket=pair.here, Key="k", Body=data)
            s3.get_waiter("object_exists").wait(Bucket=pair.there, Key="k", WaiterConfig={"Delay": 1, "MaxAttempts": WITHIN_S})
            assert cut and pair.status("k") != "COMPLETED"
        proxy.shutdown()


def test_a_writer_may_not_replicate(s3, versioned):
    name, alt = versioned(), Wire(ENDPOINTS[0], ALT, REGION)
    s3.put_bucket_acl(Bucket=name, ACL="public-read-write")
    covey("bucket", "allow", name, "--key", ALT[0], "--read", "--write")
    assert alt.request("PUT", f"/{name}/k").status == 200
    # It is refused while the body has yet to come.
    assert alt.request("POST", f"/{name}", LINK, length=1 << 30).status == 403
    s3.put_bucket_policy(Bucket=name, Policy=document({"Principal": "*", "Action": "s3:ReplicateObject", "Resource": f"arn:aws:s3:::{name}/in/*"}))
    assert alt.request("POST", f"/{name}", LINK, body=HELLO).status == 200
    assert alt.plain("POST", f"/{name}", LINK, body=HELLO).status == 403


def test_only_a_statement_that_names_it_lets_a_home_in():
    def ask(keys, **how):
        return Wire(ENDPOINTS[0], keys, REGION).request("POST", "/", [("covey-home", "")], body=b"not encrypted", **how)

    with user({"Action": "*"}) as (_, keys):
        assert ask(keys).status == ask(MAIN).status == 403
    name = f"l-{uuid.uuid4().hex[:12]}"
    key = json.loads(covey("link", "accept", name, "--users", "--json"))
    keys = key["access_key"], key["secret_key"]
    assert "not encrypted with the key" in ask(keys).message
    assert ask(keys, payload="UNSIGNED-PAYLOAD").status == 403
    covey("key", "delete", keys[0], "--yes")
