"""Requests as common clients and proxies send them."""
import base64
import datetime
import hmac
import http.client
import json

import pytest
import release
import requests
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from folder_node import ROOT, FolderNode
from local import wait_until
from process import set_lines

ZONES = {"+0000": 0, "+02": 120, "-0530": -330, "+05:45": 345}


@pytest.fixture
def node(tmp_path):
    with FolderNode(tmp_path / "data") as made:
        yield made.start("--bucket", "photos")


class SignsEverything(S3SigV4Auth):
    def headers_to_sign(self, request):
        return {name.lower(): value for name, value in request.headers.items()}

    def canonical_headers(self, headers):
        return "\n".join(f"{name}:{value}" for name, value in sorted(headers.items()))


def put(node, path, body, dropped=None):
    """Status and text of the answer. The headers in `dropped` are signed, but not sent."""
    request = AWSRequest("PUT", node.url + path, {"Host": node.address} | (dropped or {}), body.encode())
    SignsEverything(Credentials(*ROOT.values()), "s3", "us-east-1").add_auth(request)
    connection = http.client.HTTPConnection(node.address)
    connection.request("PUT", path, body, {name: value for name, value in request.headers.items() if name not in (dropped or {})})
    with connection.sock, connection.getresponse() as answer:
        return answer.status, answer.read().decode()


def in_minutes(minutes, zone):
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=minutes + ZONES[zone])).strftime("%Y-%m-%dT%H:%M:%S") + zone


def list_publicly_until(node, time):
    statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::photos"}
    node.client().put_bucket_policy(Bucket="photos", Policy=json.dumps({"Statement": [statement | {"Condition": {"DateLessThan": {"aws:CurrentTime": time}}}]}))


def test_a_proxy_may_consume_only_the_headers_of_its_connection(node):
    dropped = [{"Expect": "100-continue"}, {"Transfer-Encoding": "chunked"}, {"If-None-Match": "*"}]
    assert [put(node, "/photos/k", "body", one)[0] for one in dropped] == [200, 200, 403]


def test_creating_an_assigned_bucket_gives_the_code_that_rclone_accepts(node):
    def new_key(*options):
        return json.loads(node.covey("key", "create", "--json", "--name", *options))

    def code(key):
        with pytest.raises(ClientError) as caught:
            node.client(key["access_key"], key["secret_key"]).create_bucket(Bucket="photos", ACL="private")
        return caught.value.response["Error"]["Code"]

    assert code(new_key("app", "--policy", "readwrite", "--bucket", "photos")) == "BucketAlreadyOwnedByYou"
    node.client().put_bucket_acl(Bucket="photos", ACL="public-read-write")
    for key, before in ((new_key("plain"), "BucketAlreadyExists"), (new_key("limited", "--no-create-buckets"), "AccessDenied")):
        assert code(key) == before
        node.covey("bucket", "allow", "photos", "--key", key["access_key"], "--read", "--write")
        assert code(key) == "BucketAlreadyOwnedByYou"


@pytest.mark.parametrize("zone", ZONES)
def test_the_offset_of_a_time_counts(node, zone):
    for minutes in (-20, 20):
        list_publicly_until(node, in_minutes(minutes, zone))
        assert requests.get(f"{node.url}/photos", timeout=60).status_code == (200 if minutes > 0 else 403)
        policy = base64.b64encode(json.dumps({"expiration": in_minutes(minutes, zone), "conditions": [{"bucket": "photos"}, {"key": "k"}]}).encode())
        signature = base64.b64encode(hmac.digest(ROOT["COVEY_SECRET_KEY"].encode(), policy, "sha1"))
        form = {"key": "k", "AWSAccessKeyId": ROOT["COVEY_ACCESS_KEY"], "policy": policy, "signature": signature}
        assert requests.post(f"{node.url}/photos", form, files={"file": b"x"}, timeout=60).status_code == (204 if minutes > 0 else 403)
    s3, until = node.client(), in_minutes(20, zone)
    s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    s3.put_object(Bucket="locked", Key="k")
    assert put(node, "/locked/k?retention", f"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{until}</RetainUntilDate></Retention>")[0] == 200
    assert s3.head_object(Bucket="locked", Key="k")["ObjectLockRetainUntilDate"] == datetime.datetime.fromisoformat(until)


def test_a_refusal_names_the_element(node):
    rule = "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>{}</Rule></LifecycleConfiguration>".format
    settings = ("accelerate", "acl", "cors", "encryption", "lifecycle", "logging", "notification", "object-lock", "ownershipControls",
                "publicAccessBlock", "replication", "requestPayment", "tagging", "versioning", "website")
    for setting, document, named in [
            ("lifecycle", rule("<DelMarkerExpiration/>"), "DelMarkerExpiration"),
            ("lifecycle", rule("<Expiration><Days>1</Days><ExpiredObjectAllVersions/></Expiration>"), "ExpiredObjectAllVersions"),
            ("lifecycle", rule("<Expiration><Days>soon</Days></Expiration>"), "Days must"), ("lifecycle", rule("<Expiration>"), "line 1, in Expiration"),
            ("cors", "<CORSConfiguration><CORSRule/></CORSConfiguration>", "AllowedMethod"), ("tagging", "<Tagging/>", "TagSet"),
            *((one, "<Other/>", "must be") for one in settings)]:
        status, text = put(node, f"/photos?{setting}", document)
        assert status == 400 and "<Code>Malformed" in text and named in text, text


@pytest.fixture
def upgraded(tmp_path):
    """A node that an earlier release created, and that release. Its cluster level still permits a rollback."""
    old = release.built(release.named("a058018")["commit"])
    with FolderNode(tmp_path / "data") as made:
        made.start("--bucket", "photos", command=(old, "serve")).stop()
        yield made.start(), old


@pytest.mark.long
def test_the_release_follows_a_rule_without_days_and_opens_nothing_for_a_short_offset(upgraded):
    node, old = upgraded
    s3 = node.client()
    list_publicly_until(node, in_minutes(-20, "+02"))
    s3.create_bucket(Bucket="history", ObjectLockEnabledForBucket=True)
    rule = {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NewerNoncurrentVersions": 2}}
    s3.put_bucket_lifecycle_configuration(Bucket="history", LifecycleConfiguration={"Rules": [rule]})
    node.stop()
    set_lines(f"{node.folder}/covey.toml", lifecycle_day='"1s"')
    node.start(command=(old, "serve"))
    assert requests.get(f"{node.url}/photos", timeout=60).status_code == 403
    for size in range(1, 6):
        s3.put_object(Bucket="history", Key="k", Body=bytes(size))
    wait_until("three versions are left", lambda: [one["Size"] for one in s3.list_object_versions(Bucket="history")["Versions"]] == [5, 4, 3])
