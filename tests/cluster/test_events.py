"""What an operator sees of events: targets, what waits for them, and `covey watch`."""
import base64
import contextlib
import itertools
import json
import os
import pathlib
import shlex
import signal
import socket
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import boto3
import pytest
from hook import Hook, is_signed
from local import served, wait_until
from process import BINARY, set_lines

numbers = itertools.count(1)


def ask(cluster, *args, node=1, stdin=""):
    done = cluster.covey(node, *args, "--json", stdin=stdin)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def refusal(cluster, *args):
    done = cluster.covey(1, *args)
    assert done.returncode in (1, 2) and not done.stdout
    return done.stderr


def set_rules(cluster, bucket, *arns):
    rules = [{"QueueArn": arn, "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]} for arn in arns]
    cluster.client(1).put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={"QueueConfigurations": rules})


def put(cluster, bucket, keys, node=1):
    s3 = cluster.client(node)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda key: wait_until("a write", lambda: s3.put_object(Bucket=bucket, Key=key, Body=b"cat")), keys))
    return keys


class Target:
    """A webhook that all users may use, and its receiver."""

    def __init__(self, cluster):
        self.cluster, self.hook, self.name = cluster, Hook(), f"hook{next(numbers)}"
        self.made = ask(cluster, "event", "target", "add", self.name, "--webhook", self.hook.url, "--all-owners")
        self.arn = self.made["arn"]

    def shown(self, node=1):
        return ask(self.cluster, "event", "list", self.name, node=node)[0]

    def problems(self, node=1):
        return [one for one in self.cluster.status(node).get("problems", []) if one.get("target") == self.name]

    def problem(self, kind):
        return wait_until(f"covey status has {kind}", lambda: [one for one in self.problems() if one["kind"] == kind])

    def metric(self, name):
        return sum(self.cluster.metrics(k)[f'events_{name}{{target="{self.name}"}}'] for k in self.cluster.nodes)


@pytest.fixture
def target(cluster, bucket):
    made = Target(cluster)
    set_rules(cluster, bucket, made.arn)
    yield made
    cluster.heal()
    cluster.covey(1, "event", "target", "remove", made.name, "--yes")
    made.hook.close()


def test_a_target_is_added_tested_listed_and_removed(cluster, bucket, target):
    assert target.arn == f"arn:covey:sqs::{target.name}:webhook"
    assert ask(cluster, "event", "target", "test", target.name, node=2)["outcome"] == "taken"
    assert b"s3:TestEvent" in target.hook.requests[-1][2]
    target.hook.wait_for(put(cluster, bucket, ["a", "b c"]))
    assert all(is_signed(request, target.made["signing_key"]) for request in target.hook.requests)
    wait_until("both count as sent", lambda: (shown := target.shown(3))["sent"] >= 2 and shown["waiting"] == 0)
    assert target.shown()["buckets"] == [bucket]
    assert target.hook.url.removesuffix("in") + "..." in cluster.covey(3, "event", "target", "list").stdout

    other = ask(cluster, "event", "target", "add", "other", "--queue", "--all-owners")["arn"]
    set_rules(cluster, bucket, target.arn, other)
    assert bucket in refusal(cluster, "event", "target", "remove", target.name)
    ask(cluster, "event", "target", "remove", target.name, "--yes")
    rules = cluster.client(2).get_bucket_notification_configuration(Bucket=bucket)["QueueConfigurations"]
    assert [rule["QueueArn"] for rule in rules] == [other]
    ask(cluster, "event", "target", "remove", "other", "--yes")
    assert "QueueConfigurations" not in cluster.client(2).get_bucket_notification_configuration(Bucket=bucket)
    assert ask(cluster, "event", "target", "list", node=3) == []


def test_only_who_was_allowed_may_send_to_a_queue_and_read_it(cluster):
    alice, worker = (ask(cluster, "key", "create", "--name", name) for name in ("alice", "worker"))
    made = ask(cluster, "event", "target", "add", "jobs", "--queue")
    s3 = cluster.client_of(alice["access_key"], alice["secret_key"], 1)
    sqs = boto3.client("sqs", endpoint_url=cluster.endpoint(1), region_name=cluster.env["AWS_REGION"],
                       aws_access_key_id=worker["access_key"], aws_secret_access_key=worker["secret_key"])
    s3.create_bucket(Bucket="alices")
    rules = {"QueueConfigurations": [{"QueueArn": made["arn"], "Events": ["s3:ObjectCreated:*"]}]}
    with pytest.raises(s3.exceptions.ClientError):
        s3.put_bucket_notification_configuration(Bucket="alices", NotificationConfiguration=rules)
    allowed = ask(cluster, "event", "target", "allow", "--owner", "alice", "jobs", "--reader", "worker")
    assert allowed["owners"] == [{"id": alice["user_id"], "name": "alice"}]
    s3.put_bucket_notification_configuration(Bucket="alices", NotificationConfiguration=rules)
    s3.put_object(Bucket="alices", Key="job-1")
    wait_until("the worker gets it", lambda: "job-1" in str(sqs.receive_message(QueueUrl=made["queue_url"], WaitTimeSeconds=1)))
    replaced = ask(cluster, "event", "target", "add", "jobs", "--queue", "--format", "minio", "--replace")
    assert (replaced["owners"], replaced["readers"]) == (allowed["owners"], allowed["readers"])
    assert ask(cluster, "event", "target", "allow", "jobs", "--reader", "worker", "--revoke")["readers"] == []
    with pytest.raises(sqs.exceptions.ClientError):
        sqs.receive_message(QueueUrl=made["queue_url"])
    ask(cluster, "event", "target", "remove", "jobs", "--yes")


@pytest.mark.parametrize("wanted", ["ObjectCreated:Put", "ObjectCreated:Copy", "ObjectRemoved:Delete", "ObjectTagging:Put"])
def test_a_change_that_waits_is_not_lost_to_one_that_no_rule_wants(cluster, bucket, target, wanted):
    s3, keys = cluster.client(1), [f"k{i}" for i in range(20)]
    changes = {
        "ObjectCreated:Copy": lambda **of: s3.copy_object(CopySource=of, MetadataDirective="REPLACE", **of),
        "ObjectRemoved:Delete": s3.delete_object,
        "ObjectTagging:Put": lambda **of: s3.put_object_tagging(Tagging={"TagSet": [{"Key": "a", "Value": "b"}]}, **of),
        "ObjectTagging:Delete": s3.delete_object_tagging,
        "ObjectCreated:Put": s3.put_object}
    others = {"ObjectCreated:Put": ["ObjectCreated:Copy", "ObjectRemoved:Delete"], "ObjectTagging:Put": ["ObjectTagging:Delete"]}
    put(cluster, bucket, keys)
    target.hook.wait_for(keys)
    s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={
        "QueueConfigurations": [{"QueueArn": target.arn, "Events": [f"s3:{wanted}"]}]})
    target.hook.requests.clear()
    for key in keys:
        for name in (wanted, *others.get(wanted, ["ObjectCreated:Put"])):
            served(changes[name], Bucket=bucket, Key=key)
    target.hook.wait_for(keys, wanted)
    assert not any(target.hook.keys(name) for name in changes if name not in (wanted, "ObjectCreated:Put"))


def test_a_replaced_target_keeps_its_key_and_its_events(cluster, bucket, target):
    target.hook.away = True
    keys = put(cluster, bucket, [f"k{i}" for i in range(20)])
    with contextlib.closing(Hook()) as moved:
        assert "--replace" in refusal(cluster, "event", "target", "add", target.name, "--webhook", moved.url)
        replaced = ask(cluster, "event", "target", "add", target.name, "--webhook", moved.url, "--replace", node=2)
        assert replaced["all_owners"] and "signing_key" not in replaced
        moved.wait_for(keys)
        assert is_signed(moved.requests[0], target.made["signing_key"])


def test_secrets_are_in_no_log_and_no_list_and_survive_a_new_cluster_secret(cluster, target, tmp_path):
    key = "whsec_" + base64.b64encode(b"s3cr3t" * 4).decode()
    (tmp_path / "key").write_text(key + "\n")
    add = ["event", "target", "add", target.name, "--replace", "--signing-key-file", str(tmp_path / "key"), "--password-stdin", "--webhook"]
    said = [cluster.covey(1, *add, url, stdin="s3cr3t-word\n") for url in (
        "ftp://127.0.0.1/?t=s3cr3t", target.hook.url.replace("//", "//me:s3cr3t@"), target.hook.url + "?t=s3cr3t")]
    assert said[0].returncode == 1 and said[-1].returncode == 0
    target.hook.away = True
    said.append(cluster.covey(1, "event", "target", "test", target.name))
    assert said[-1].returncode == 1 and "503" in said[-1].stdout
    target.hook.away = False

    assert cluster.covey(1, "secret", "rotate", timeout=300).returncode == 0
    cluster.kill(2)
    cluster.heal()
    assert ask(cluster, "event", "target", "test", target.name, node=2)["outcome"] == "taken"
    path, headers, _ = request = target.hook.requests[-1]
    assert path == "/in?t=s3cr3t" and "s3cr3t-word" in headers["Authorization"] and is_signed(request, key)

    said += [cluster.covey(1, *words, *form) for words in (["event", "list"], ["event", "target", "list"], ["status"]) for form in ([], ["--json"])]
    audit = pathlib.Path(cluster.dir, "node1/data/logs/audit.log")
    wait_until("the audit log has the address", lambda: f'"address":"{target.hook.url.removesuffix("in")}..."' in audit.read_text())
    for text in [audit.read_text(), cluster.metrics_text(1), *map(cluster.log, cluster.nodes), *(one.stdout + one.stderr for one in said)]:
        assert not [secret for secret in ("s3cr3t", key[6:], target.made["signing_key"][6:]) if secret in text]


def test_a_refused_event_is_listed_holds_up_no_other_and_can_be_sent_again_or_forgotten(cluster, bucket, target):
    target.hook.refuses = {"bad-1", "bad-2"}
    put(cluster, bucket, ["bad-1", "bad-2"])
    target.hook.wait_for(put(cluster, bucket, [f"good-{i}" for i in range(40)]))
    aside = wait_until("both are listed", lambda: len(found := target.shown()["aside"]) == 2 and found)
    assert {(one["bucket"], one["key"]) for one in aside} == {(bucket, "bad-1"), (bucket, "bad-2")} and "400" in aside[0]["error"]
    assert f"{bucket}/bad-1" in cluster.covey(2, "event", "list").stdout
    assert len(target.problem("events-refused")) == 1 and cluster.covey(1, "status").returncode == 0

    target.hook.refuses = {"bad-2"}
    ask(cluster, "event", "retry", target.name, node=3)
    target.hook.wait_for(["bad-1"])
    wait_until("one is left", lambda: target.shown()["refused"] == 1)
    assert "--yes" in refusal(cluster, "event", "forget", target.name)
    ask(cluster, "event", "forget", target.name, "--yes")
    wait_until("nothing is left", lambda: not target.shown()["aside"] and not target.problems())
    assert "bad-2" not in target.hook.keys()


def test_events_of_a_deleted_bucket_still_come(cluster, bucket, target):
    target.hook.away = True
    s3 = cluster.client(1)
    for key in put(cluster, bucket, ["a", "b", "c"]):
        s3.delete_object(Bucket=bucket, Key=key)
    s3.delete_bucket(Bucket=bucket)
    target.hook.away = False
    target.hook.wait_for(["a", "b", "c"], "ObjectRemoved:Delete")


class Watcher:
    def __init__(self, cluster, *args):
        self.folder = tempfile.TemporaryDirectory()
        self.out, self.err = (pathlib.Path(self.folder.name, name) for name in ("out", "err"))
        with self.out.open("w") as out, self.err.open("w") as err:
            self.process = subprocess.Popen([BINARY, *args], stdout=out, stderr=err,
                                            env={**os.environ, "COVEY_CONFIG": os.path.join(cluster.dir, "node2", "covey.toml")})

    def __enter__(self):
        wait_until("it watches", lambda: self.err.read_text())
        assert "watching" in self.err.read_text()
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()

    def wait_for(self, keys):
        """All events so far."""
        def events():
            return [json.loads(line) for line in self.out.read_text().split("\n")[:-1]]
        wait_until(f"it prints {keys}", lambda: set(keys) <= {one["key"] for one in events()})
        return events()

    def interrupt(self):
        """The arguments that go on."""
        self.process.send_signal(signal.SIGINT)
        assert self.process.wait(60) == 0
        return shlex.split(self.err.read_text().splitlines()[-1])[1:]


def test_watch_filters_and_goes_on_where_it_ended(cluster, bucket):
    put(cluster, bucket, ["my cat/before.jpg"])
    with Watcher(cluster, "watch", f"{bucket}/my cat/", "--suffix", ".jpg", "--events", "put", "--json") as watcher:
        put(cluster, bucket, ["dog/1.jpg", "my cat/1.txt", "my cat/1.jpg"])
        [event] = watcher.wait_for(["my cat/1.jpg"])
        assert (event["event"], event["size"], event["record"]["s3"]["bucket"]["name"]) == ("s3:ObjectCreated:Put", 3, bucket)
        way_on = watcher.interrupt()
    cluster.client(1).delete_object(Bucket=bucket, Key="my cat/before.jpg")
    later = put(cluster, bucket, [f"my cat/{i}.jpg" for i in range(2, 20)])
    for args in (way_on, [*way_on[:-1], "--from=" + event["position"]]):
        with Watcher(cluster, *args) as watcher:
            assert sorted(one["key"] for one in watcher.wait_for(later)) == sorted(later)
    cluster.client(1).create_bucket(Bucket=bucket + "-other")
    assert "bucket" in refusal(cluster, "watch", bucket + "-other", way_on[-1])
    assert "--from" in refusal(cluster, "watch", bucket, "--from", "yesterday")


@pytest.mark.long
def test_a_node_is_killed_and_neither_target_nor_watcher_misses_anything(cluster, bucket, target):
    with Watcher(cluster, "watch", bucket, "--json") as watcher:
        target.hook.away = True
        keys = put(cluster, bucket, [f"before-{i}" for i in range(100)])
        cluster.kill(2)
        target.hook.away = False
        keys += put(cluster, bucket, [f"after-{i}" for i in range(100)])
        target.hook.wait_for(keys)
        assert "waiting for the node" in watcher.err.read_text()
        cluster.heal()
        watcher.wait_for(keys)


@pytest.mark.long
def test_a_target_that_is_away_shows_in_status_and_metrics_and_catches_up(cluster, bucket, target):
    target.hook.away = True
    keys = put(cluster, bucket, [f"k{i}" for i in range(50)])
    [problem] = target.problem("target-failing")
    assert "503" in problem["what"] and cluster.covey(1, "status").returncode == 0
    shown = target.shown()
    assert shown["waiting"] + shown["in_flight"] >= 50 and shown["oldest_ms"] > 0
    assert "503" in shown["error"] and shown["error_node"].startswith("node")
    assert target.metric("waiting") > 0 and target.metric("failures_total") > 0 and target.metric("oldest_age_seconds") > 60
    assert cluster.metrics(1)["event_backlog_bytes"] > 0
    target.hook.away = False
    target.hook.wait_for(keys)
    wait_until("it has caught up", lambda: not target.problems() and target.metric("waiting") == 0 and target.metric("sent_total") >= 50)


def set_backlog(cluster, size):
    for k in cluster.nodes:
        set_lines(pathlib.Path(cluster.dir, f"node{k}", "covey.toml"), event_backlog=f'"{size}"')
        assert ask(cluster, "reload", node=k)["taken"] == ["event_backlog"]


@pytest.mark.long
def test_a_full_backlog_drops_the_oldest_events_and_says_so(cluster, bucket, target):
    target.hook.away = True
    set_backlog(cluster, "1MiB")
    try:
        keys = put(cluster, bucket, [f"{i:04}-" + "x" * 1000 for i in range(2000)])
        [problem] = target.problem("events-dropped")
        assert "has lost events" in problem["what"] and cluster.covey(1, "status").returncode == 0
        wait_until("the backlog fits", lambda: all(cluster.metrics(k)["event_backlog_bytes"] <= 1 << 20 for k in cluster.nodes))
    finally:
        set_backlog(cluster, "1GiB")
    target.hook.away = False
    wait_until("each event has come or is counted", lambda: len(target.hook.keys()) + target.shown()["dropped"] >= len(keys))
    assert keys[-1] in target.hook.keys() and len(target.hook.keys()) < len(keys)
    wait_until("a log says so", lambda: any("has lost events" in cluster.log(k) for k in cluster.nodes))
    ask(cluster, "event", "forget", target.name, "--yes")
    wait_until("the warning ends", lambda: not target.problems())


def test_a_webhook_has_answered_when_its_status_is_there(cluster):
    """The receiver sends its head, and closes only after its work."""
    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor(1) as pool:
        server.settimeout(120)
        ask(cluster, "event", "target", "add", "busy", "--webhook", f"http://127.0.0.1:{server.getsockname()[1]}/", "--timeout", "60s")
        tested = pool.submit(ask, cluster, "event", "target", "test", "busy")
        with server.accept()[0] as connection:
            connection.settimeout(50)
            while not (piece := connection.recv(65536)).rstrip().endswith(b"}"):
                assert piece
            connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
            assert connection.recv(1) == b""
        tested.result()
    ask(cluster, "event", "target", "remove", "busy", "--yes")
