"""Events as clients use them: mc and minio-go as with MinIO, OpenTofu and the aws CLI as with AWS."""
import contextlib
import http.server
import itertools
import json
import os
import queue
import subprocess
import threading
import time

import pytest

from rig import refused, tool
from test_mc import mc, plain  # noqa: F401
from test_minio_go import minio_go  # noqa: F401
from test_tofu import PLUGINS, folder, init, nothing_to_do, tofu  # noqa: F401

numbers = itertools.count(1)
WITHIN_S = 120
KEY = "in/a b+ü.jpg"


@pytest.fixture
def add_target(cluster):
    """Adds a target that everybody may use, and returns what the command says of it."""
    def add(*options):
        done = cluster.covey(1, "event", "target", "add", f"target-{next(numbers)}", *options, "--all-owners", "--json")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    return add


@pytest.fixture
def webhook():
    """Its URL, and a queue of the bodies that it gets."""
    bodies = queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            bodies.put(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/", bodies
        server.shutdown()


@contextlib.contextmanager
def lines_of(command, env):
    """A queue of the JSON lines that a program prints, while the block lasts."""
    lines = queue.Queue()
    with subprocess.Popen(command, env=env, stdout=subprocess.PIPE) as program:
        reader = threading.Thread(target=lambda: [lines.put(json.loads(line)) for line in program.stdout])
        reader.start()
        try:
            yield lines
        finally:
            program.kill()
            reader.join()


def first_line(lines, change):
    """These clients do not say when they have begun to listen, so the change is made until they tell it."""
    until = time.monotonic() + WITHIN_S
    while time.monotonic() < until:
        change()
        with contextlib.suppress(queue.Empty):
            return lines.get(timeout=1)
    pytest.fail("the client told no event")


def test_mc_event(mc, bucket, add_target, webhook):  # noqa: F811
    name = add_target("--webhook", webhook[0], "--format", "minio")["name"]
    arn, where = f"arn:minio:sqs::{name}:webhook", f"covey/{bucket}"
    mc("event", "add", where, arn, "--prefix", "in/", "--suffix", ".jpg")
    listed, = mc("event", "list", where)
    assert (listed["arn"], listed["prefix"], listed["suffix"]) == (arn, "in/", ".jpg")
    assert sorted(listed["event"]) == ["s3:ObjectAccessed:*", "s3:ObjectCreated:*", "s3:ObjectRemoved:*"]
    mc("event", "add", where, arn, "--event", "ilm,replica,scanner", "--prefix", "other/")
    mc("event", "remove", where, arn, "--event", "put,delete,get", "--prefix", "in/", "--suffix", ".jpg")
    assert [one["prefix"] for one in mc("event", "list", where)] == ["other/"]
    mc("event", "remove", where, "--force")
    assert mc("event", "list", where) == []
    assert "covey event target add nowhere" in mc("event", "add", where, "arn:minio:sqs::nowhere:webhook", by=refused)


@pytest.mark.parametrize("whole_store", [False, True])
def test_mc_watch(nodes, home, bucket, whole_store):
    s3, host = nodes.boto3(), nodes.next().replace("http://", f"http://{nodes.access}:{nodes.secret}@")
    with lines_of([tool("mc"), "--json", "watch", "covey" if whole_store else f"covey/{bucket}"], nodes.environment(home, MC_HOST_covey=host)) as lines:
        made = first_line(lines, lambda: s3.put_object(Bucket=bucket, Key=KEY, Body=b"123"))
        assert (made["events"]["type"], made["events"]["size"], made["source"]["host"]) == ("s3:ObjectCreated:Put", 3, "127.0.0.1")
        assert made["events"]["path"].endswith(f"/{bucket}/{KEY}")
        s3.delete_object(Bucket=bucket, Key=KEY)
        while (line := lines.get(timeout=WITHIN_S))["events"]["type"] == "s3:ObjectCreated:Put":
            pass
        assert line["events"]["type"] == "s3:ObjectRemoved:Delete"


def test_minio_go_listens(nodes, home, bucket):
    s3 = nodes.boto3()
    with lines_of([tool("minio-go-client"), nodes.next().removeprefix("http://"), "listen", bucket, "in/"], nodes.environment(home)) as lines:
        def change():
            for key in ("elsewhere", KEY):
                s3.put_object(Bucket=bucket, Key=key, Body=b"123", Metadata={"lens": "wide"})

        assert first_line(lines, change) == ["s3:ObjectCreated:Put", bucket, KEY, 3, "wide"]


def test_minio_go_parses_what_a_webhook_gets(minio_go, nodes, bucket, add_target, webhook):  # noqa: F811
    url, bodies = webhook
    minio_go("notify", bucket, add_target("--webhook", url, "--format", "minio")["arn"])
    nodes.boto3().put_object(Bucket=bucket, Key=KEY, Body=b"123", Metadata={"lens": "wide"})
    parsed = json.loads(minio_go("parse-events", input=bodies.get(timeout=WITHIN_S)))
    assert parsed == ["s3:ObjectCreated:Put", bucket, "in%2Fa+b%2B%C3%BC.jpg", 3, "wide"]


def test_aws_sqs(aws, nodes, bucket, add_target):
    def ask(*words):
        return json.loads(aws(*words) or "{}")

    url = ask("sqs", "get-queue-url", "--queue-name", add_target("--queue", "--reader", "main")["name"])["QueueUrl"]
    arn = ask("sqs", "get-queue-attributes", "--queue-url", url, "--attribute-names", "QueueArn")["Attributes"]["QueueArn"]
    aws("s3api", "put-bucket-notification-configuration", "--bucket", bucket, "--skip-destination-validation", "--notification-configuration",
        json.dumps({"QueueConfigurations": [{"QueueArn": arn, "Events": ["s3:ObjectCreated:*"]}]}))
    nodes.boto3().put_object(Bucket=bucket, Key=KEY)
    message, = ask("sqs", "receive-message", "--queue-url", url, "--wait-time-seconds", "20")["Messages"]
    assert json.loads(message["Body"])["Records"][0]["s3"]["object"]["key"] == "in/a+b%2B%C3%BC.jpg"
    aws("sqs", "delete-message", "--queue-url", url, "--receipt-handle", message["ReceiptHandle"])
    assert "covey event target" in aws("sqs", "purge-queue", "--queue-url", url, by=refused)


def test_tofu(tofu, nodes, folder, bucket, add_target, webhook):  # noqa: F811
    if not os.path.isdir(PLUGINS):
        pytest.skip("the aws provider is not installed (tests/clients/install says why)")
    with open(os.path.join(os.path.dirname(__file__), "tofu", "events.tf")) as source:
        (folder / "main.tf").write_text(source.read())
    init(tofu, bucket)
    url, bodies = webhook
    names = {"bucket": bucket, "queue": add_target("--queue")["name"], "hook": add_target("--webhook", url)["name"]}
    for suffix in (".png", ".jpg"):
        tofu("apply", "-auto-approve", suffix=suffix, **names)
        tofu("plan", "-detailed-exitcode", by=nothing_to_do, suffix=suffix, **names)
    nodes.boto3().put_object(Bucket=bucket, Key=KEY)
    assert json.loads(bodies.get(timeout=WITHIN_S))["Event"] == "s3:TestEvent"
    assert json.loads(bodies.get(timeout=WITHIN_S))["Records"][0]["s3"]["configurationId"] == "thumbnails"
    tofu("destroy", "-auto-approve", suffix=suffix, **names)
    assert set(nodes.boto3().get_bucket_notification_configuration(Bucket=bucket)) == {"ResponseMetadata"}
