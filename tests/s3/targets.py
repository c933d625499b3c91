"""Targets for events, added as an operator does, and the two kinds of receiver that need no broker."""

import contextlib
import http.server
import json
import os
import queue
import subprocess
import threading
import time
import uuid

import pytest

from accounts import admin, client, document
from conftest import ENDPOINTS, MAIN

CLUSTER_DIR = os.environ.get("COVEY_CLUSTER_DIR")
TREE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
WITHIN_S = 90  # ends a test that would wait for ever
needs_operator = pytest.mark.skipif(not CLUSTER_DIR, reason="targets are added by the command line: COVEY_CLUSTER_DIR is not set")


def covey(*words):
    program = os.environ.get("COVEY", os.path.join(TREE, "build", "release", "node", "covey"))
    done = subprocess.run([program, "--config", os.path.join(CLUSTER_DIR, "node1", "covey.toml"), *words],
                          capture_output=True, text=True, timeout=WITHIN_S, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@contextlib.contextmanager
def target(*options):
    """What `covey event target add --json` says. Remove the rules that name it before the block ends."""
    name = f"t-{uuid.uuid4().hex[:12]}"
    try:
        yield json.loads(covey("event", "target", "add", name, *options, "--json"))
    finally:
        covey("event", "target", "remove", name, "--yes")


@contextlib.contextmanager
def user(*statements):
    """The name and the keys of a new user, with a policy of these statements if there are any."""
    iam, name = admin(), f"t-{uuid.uuid4().hex[:12]}"
    iam.create_user(UserName=name)
    if statements:
        iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=document(*statements))
    key = iam.create_access_key(UserName=name)["AccessKey"]
    try:
        yield name, (key["AccessKeyId"], key["SecretAccessKey"])
    finally:
        for left in iam.list_access_keys(UserName=name)["AccessKeyMetadata"]:
            iam.delete_access_key(UserName=name, AccessKeyId=left["AccessKeyId"])
        for policy in iam.list_user_policies(UserName=name)["PolicyNames"]:
            iam.delete_user_policy(UserName=name, PolicyName=policy)
        iam.delete_user(UserName=name)


def rule(arn, *events, name=None, **key):
    """A QueueConfiguration. `key`: prefix and suffix."""
    made = {"QueueArn": arn, "Events": list(events or ["s3:ObjectCreated:*"])}
    if name:
        made["Id"] = name
    if key:
        made["Filter"] = {"Key": {"FilterRules": [{"Name": part, "Value": value} for part, value in key.items()]}}
    return made


def put_rules(s3, bucket, *rules, test=False):
    s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={"QueueConfigurations": list(rules)},
                                             SkipDestinationValidation=not test)


class Queue:
    """A target of that kind, read through the last node."""

    def __init__(self, added):
        self.name, self.arn = added["name"], added["arn"]
        self.sqs = client("sqs", MAIN, ENDPOINTS[-1])
        self.url = f"{ENDPOINTS[-1]}/000000000000/{self.name}"

    def receive(self, count=1, **options):
        """Waits for that many messages, and leaves them in the queue."""
        messages, until = [], time.monotonic() + WITHIN_S
        options.setdefault("VisibilityTimeout", 600)
        while len(messages) < count:
            assert time.monotonic() < until, f"only {len(messages)} of {count} messages came: {messages}"
            messages += self.sqs.receive_message(QueueUrl=self.url, MaxNumberOfMessages=min(10, count - len(messages)),
                                                 WaitTimeSeconds=5, **options).get("Messages", [])
        return messages

    def take(self):
        """The body of the next message, which is deleted."""
        message, = self.receive()
        self.sqs.delete_message(QueueUrl=self.url, ReceiptHandle=message["ReceiptHandle"])
        return json.loads(message["Body"])

    def record(self):
        record, = self.take()["Records"]
        return record

    def is_empty(self):
        return "Messages" not in self.sqs.receive_message(QueueUrl=self.url, WaitTimeSeconds=2)


@contextlib.contextmanager
def queue_for(s3, bucket, *options):
    """A queue that the main user may send to and read. The bucket's rules go with it."""
    with target("--queue", "--owner", "main", "--reader", "main", *options) as added:
        try:
            yield Queue(added)
        finally:
            put_rules(s3, bucket)


class Webhook:
    """An HTTP server on this machine that keeps the bodies that it gets, and answers `status`."""

    def __init__(self):
        self.bodies, self.status = queue.Queue(), 200
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                hook.bodies.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response(hook.status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}/hook"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def take(self):
        return self.bodies.get(timeout=WITHIN_S)

    def close(self):
        self.server.shutdown()
        self.server.server_close()
