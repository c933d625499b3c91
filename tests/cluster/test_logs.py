"""Who did what: the access log, the audit log, and `covey trace`."""
import json
import os
import signal
import subprocess
from urllib.parse import parse_qs, urlsplit
from urllib.request import urlopen

import pytest
from botocore.exceptions import ClientError

from local import wait_until
from process import BINARY, OwnNode, set_lines

pytestmark = pytest.mark.long


def lines_of(node, name):
    path = os.path.join(node.dir, "data", "logs", name)
    if not os.path.exists(path):
        return []
    with open(path) as f:
        return [json.loads(line) for line in f]


def wait_for(node, name, **fields):
    """The first line that has these."""
    def found():
        return [line for line in lines_of(node, name) if fields.items() <= line.items()]
    wait_until(f"{name} has {fields}", found)
    return found()[0]


def denied(call):
    with pytest.raises(ClientError) as error:
        call()
    assert error.value.response["ResponseMetadata"]["HTTPStatusCode"] == 403


def test_access_log(tmp_path):
    with OwnNode(tmp_path, access_log='"all"') as node:
        node.start()
        alice, bob = node.new_key("alice"), node.new_key("bob")
        client = node.client(alice)
        client.create_bucket(Bucket="photos")
        client.put_object(Bucket="photos", Key='a "b"\n\u00fc', Body=bytes(5000))
        line = wait_for(node, "access.log", operation="PutObject")
        assert (line["bucket"], line["key"], line["status"]) == ("photos", 'a "b"\n\u00fc', 200)
        assert (line["user"], line["access_key"], line["action"]) == ("alice", alice[0], "s3:PutObject")
        assert line["bytes_in"] == 5000 and line["total_ms"] >= line["first_byte_ms"] > 0 and "oto" in line["agent"]
        assert line["node"] == "own" and line["remote"].startswith("127.0.0.1:") and "error" not in line

        signatures = []
        for version in ("s3", "s3v4"):
            signer = node.client(alice)
            signer.meta.config.signature_version = version
            url = signer.generate_presigned_url("get_object", Params={"Bucket": "photos", "Key": 'a "b"\n\u00fc'})
            assert len(urlopen(url).read()) == 5000
            signatures += [value[0] for name, value in parse_qs(urlsplit(url).query).items() if "Signature" in name]
        assert len(signatures) >= 2
        wait_until("both reads are logged", lambda: len(
            [line for line in lines_of(node, "access.log") if line["operation"] == "GetObject" and line["bytes_out"] == 5000]) == 2)

        denied(lambda: node.client(bob).get_object(Bucket="photos", Key='a "b"\n\u00fc'))
        line = wait_for(node, "access.log", status=403, user="bob")
        assert line["error"] == "AccessDenied" and "covey bucket allow" in line["reason"]
        denied(lambda: node.client((alice[0], "not-the-secret")).put_object(Bucket="photos", Key="x", Body=b""))
        line = wait_for(node, "access.log", error="SignatureDoesNotMatch")
        assert line["access_key"] == alice[0] and "user" not in line and line["operation"] == "PutObject"

        with open(os.path.join(node.dir, "data", "logs", "access.log")) as f:
            text = f.read()
        for secret in (alice[1], bob[1], "not-the-secret", "Signature=", "X-Amz-", *signatures):
            assert secret not in text
        assert node.stop() == 0


def test_levels_change_while_it_runs(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        client = node.client(node.new_key("alice"))
        client.create_bucket(Bucket="quiet")

        def use(level):
            told = node.log().count("reloaded ")
            set_lines(node.config, access_log=f'"{level}"')
            node.signal(signal.SIGHUP)
            wait_until("it is reloaded", lambda: node.log().count("reloaded ") > told)

        for level in ("errors", "writes", "off"):
            use(level)
            client.put_object(Bucket="quiet", Key=f"written-{level}", Body=b"x")
            client.get_object(Bucket="quiet", Key=f"written-{level}")
            with pytest.raises(ClientError):
                client.get_object(Bucket="quiet", Key=f"missing-{level}")
        assert node.stop() == 0  # everything is written then
        assert [line["key"] for line in lines_of(node, "access.log")] == [
            "missing-errors", "written-writes", "missing-writes"]


def test_audit_log(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        key = node.new_key("alice")
        client = node.client(key)
        client.create_bucket(Bucket="photos")
        client.put_object(Bucket="photos", Key="k", Body=b"x")
        client.put_bucket_tagging(Bucket="photos", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        for command in (("key", "list"), ("layout", "plan"), ("bucket", "delete", "photos"), ("repair", "start")):
            node.covey(*command)
        assert node.stop() == 0
        did = lines_of(node, "audit.log")
        assert [line["operation"] for line in did] == [
            "POST keys", "CreateBucket", "PutBucketTagging", "DELETE buckets/photos", "POST repair/start"]
        assert did[0]["with"] == {"name": "alice", "create_buckets": True} and did[0]["access_key"] == key[0]
        assert did[0]["remote"] == f"uid {os.getuid()}" and did[0]["user"]
        assert did[1]["user"] == "alice"
        assert did[3]["status"] == 409 and "not empty" in did[3]["reason"]
        with open(os.path.join(node.dir, "data", "logs", "audit.log")) as f:
            assert key[1] not in f.read()


class Tracing:
    """`covey trace`, and what it printed so far."""

    def __init__(self, cluster, k, *options):
        self.path = os.path.join(cluster.dir, "trace")
        with open(self.path, "w") as out:
            self.process = subprocess.Popen([BINARY, "--config", os.path.join(cluster.dir, f"node{k}", "covey.toml"), "trace", *options],
                                            stdin=subprocess.DEVNULL, stdout=out, stderr=out)

    def text(self):
        with open(self.path) as f:
            return f.read()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


def test_trace_shows_requests_of_all_nodes(cluster, bucket):
    with Tracing(cluster, 1, "--bucket", bucket, "--key", "seen") as trace:
        def show(k, key):
            def asked():
                cluster.client(k).put_object(Bucket=bucket, Key=key, Body=b"x")
                return f"PutObject {bucket}/{key}" in trace.text()
            wait_until(f"a request through node {k} is shown", asked, pause=0.5)
        for k in (1, 2, 3):
            cluster.client(k).put_object(Bucket=bucket, Key="other", Body=b"x")
            show(k, f"seen-{k}")
        assert "other" not in trace.text()
        cluster.kill(3)
        wait_until("it says that one is silent", lambda: "cannot be traced" in trace.text())
        show(2, "seen-later")
        cluster.start(3)
        wait_until("it says that it is back", lambda: "tracing has resumed" in trace.text())
        show(3, "seen-again")


def test_trace_of_errors(cluster, bucket):
    with Tracing(cluster, 2, "--errors", "--json") as trace:
        def asked():
            cluster.client(1).put_object(Bucket=bucket, Key="good", Body=b"x")
            with pytest.raises(ClientError):
                cluster.client_of("nobody", "no-secret", 1).get_object(Bucket=bucket, Key="bad")
            return trace.text()
        wait_until("a denied request is shown", asked, pause=0.5)
        lines = [json.loads(line) for line in trace.text().splitlines()]
        assert {(line["key"], line["error"], line["access_key"]) for line in lines} == {("bad", "InvalidAccessKeyId", "nobody")}
    wrong = cluster.covey(1, "trace", "--node", "nod2")
    assert wrong.returncode == 2 and "unknown node nod2" in wrong.stderr


def asked(node_or_cluster, *words):
    """What `covey who` says: exit code and records."""
    done = node_or_cluster(*words, "--json")
    return done.returncode, json.loads(done.stdout)


def deeds(answer):
    return [(one["operation"], one.get("user"), one.get("reason")) for one in answer["records"]]


def test_who_took_or_deleted_it(cluster, bucket):
    """Through every node, by every way in which an object is read or goes."""
    clients = [cluster.client(k) for k in (1, 2, 3)]
    clients[0].put_object(Bucket=bucket, Key="a/cat", Body=b"x")
    for _ in range(3):
        clients[1].get_object(Bucket=bucket, Key="a/cat")
    clients[1].head_object(Bucket=bucket, Key="a/cat")
    clients[2].copy_object(Bucket=bucket, Key="stolen", CopySource=f"{bucket}/a/cat")
    clients[0].delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "a/cat"}, {"Key": "a/dog"}]})

    def who(*words):
        return asked(lambda *rest: cluster.covey(2, "who", *rest), *words)

    code, told = who(f"{bucket}/a/cat")
    users = {one["user"] for one in told["records"]}
    assert (code, len(users), told["missing"]) == (0, 1, [])
    user = users.pop()
    assert deeds(told) == [("PutObject", user, None), ("GetObject", user, None), ("GetObject", user, f"copied to {bucket}/stolen"),
                           ("DeleteObject", user, None)]
    assert [one["node"] for one in told["records"]] == ["node1", "node2", "node3", "node1"]
    assert told["records"][1]["times"] == 3 and told["records"][0]["remote"] == "127.0.0.1"
    assert deeds(who(f"{bucket}/stolen")[1]) == [("CopyObject", user, f"a copy of {bucket}/a/cat")]
    assert len(who(f"{bucket}/a/")[1]["records"]) == 5
    assert [one["operation"] for one in who(f"{bucket}/a/", "--last", "1")[1]["records"]] == ["DeleteObject"]
    text = cluster.covey(1, "who", f"{bucket}/a/cat")
    assert f"copied {bucket}/a/cat to {bucket}/stolen" in text.stdout and "3 times until" in text.stdout

    cluster.kill(3)
    code, told = who(f"{bucket}/a/cat")
    assert code == 1 and [one["node"] for one in told["missing"]] == ["node3"]
    assert ("GetObject", user, f"copied to {bucket}/stolen") not in deeds(told)
    assert "requests handled by that node are not shown" in cluster.covey(1, "who", f"{bucket}/a/cat").stderr
    cluster.start(3)


def test_what_rules_delete_is_known(tmp_path):
    with OwnNode(tmp_path, lifecycle_day='"1s"', access_log='"all"') as node:
        node.start()
        client = node.client(node.new_key("alice"))
        client.create_bucket(Bucket="photos")
        client.put_object(Bucket="photos", Key="old", Body=b"x")
        client.put_object(Bucket="photos", Key="source", Body=b"12345")
        client.copy_object(Bucket="photos", Key="copy", CopySource="photos/source")
        client.put_bucket_lifecycle_configuration(Bucket="photos", LifecycleConfiguration={"Rules": [
            {"ID": "r", "Status": "Enabled", "Filter": {"Prefix": "old"}, "Expiration": {"Days": 1}}]})
        line = wait_for(node, "access.log", operation="S3.EXPIRE.OBJECT")
        assert (line["bucket"], line["key"]) == ("photos", "old") and "method" not in line
        assert deeds(asked(lambda *words: node.covey("who", *words), "photos/old")[1])[-1] == ("S3.EXPIRE.OBJECT", None, None)
        copy = wait_for(node, "access.log", operation="CopyObject")
        assert copy["reason"] == "a copy of photos/source"
        source = wait_for(node, "access.log", operation="GetObject", key="source")
        assert (source["bytes_out"], source["request_id"]) == (5, copy["request_id"]) and "method" not in source
        assert node.stop() == 0
        folder = os.path.join(node.dir, "data", "logs", "objects")
        assert sorted({name.split("-")[0] for name in os.listdir(folder)}) == ["changes", "reads"]
        node.start()  # and after a restart
        assert len(asked(lambda *words: node.covey("who", *words), "photos/old")[1]["records"]) == 2
        denied(lambda: node.client((node.new_key("bob"))).get_object(Bucket="photos", Key="copy"))
        assert len(asked(lambda *words: node.covey("who", *words), "photos/copy")[1]["records"]) == 1


def test_a_deletion_names_its_version(tmp_path):
    with OwnNode(tmp_path, access_log='"all"') as node:
        node.start()
        client = node.client(node.new_key("alice"))
        client.create_bucket(Bucket="photos")
        client.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
        version = client.put_object(Bucket="photos", Key="k", Body=b"x")["VersionId"]
        marker = client.delete_object(Bucket="photos", Key="k")["VersionId"]
        client.delete_objects(Bucket="photos", Delete={"Objects": [{"Key": "k", "VersionId": marker}]})
        client.delete_object(Bucket="photos", Key="k", VersionId=version)
        wait_for(node, "access.log", reason=f"version {version}")
        told = asked(lambda *words: node.covey("who", *words), "photos/k")[1]
        assert {reason for operation, _, reason in deeds(told) if operation == "DeleteObject"} == {
            f"new delete marker {marker}", f"delete marker {marker}", f"version {version}"}
