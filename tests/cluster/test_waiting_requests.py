"""Listeners and long polls wait for events. Their number has a limit, and they hold neither a place nor a stop longer than they must."""
import concurrent.futures
import http.client
import json
import os
import signal
import time
import urllib.parse

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.credentials

from local import wait_until

LISTENERS_MAX = 256


def listen(cluster, k, bucket, **query):
    """The answer, of which nothing is read yet. Closing it closes the connection."""
    path = f"/{bucket}?" + urllib.parse.urlencode({"events": "s3:ObjectCreated:*", **query})
    request = botocore.awsrequest.AWSRequest("GET", cluster.endpoint(k) + path)
    keys = botocore.credentials.Credentials(cluster.env["AWS_ACCESS_KEY_ID"], cluster.env["AWS_SECRET_ACCESS_KEY"])
    botocore.auth.S3SigV4Auth(keys, "s3", cluster.env["AWS_REGION"]).add_auth(request)
    connection = http.client.HTTPConnection(cluster.host(k), cluster.port(k), timeout=90)
    connection.request("GET", path, headers={**request.headers, "Connection": "close"})
    return connection.getresponse()


def test_a_listener_that_has_gone_frees_its_place(cluster, bucket):
    answers = [listen(cluster, 1, bucket) for _ in range(LISTENERS_MAX)]
    try:
        assert {answer.status for answer in answers} == {200}
        with listen(cluster, 1, bucket) as refused:
            assert refused.status == 503 and b"256 listeners" in refused.read()
        cluster.client(2).put_object(Bucket=bucket, Key="k")
        for answer in answers:
            assert next(line for line in map(json.loads, answer) if line["Records"])["Records"][0]["s3"]["object"]["key"] == "k"
    finally:
        for answer in answers:
            answer.close()

    def has_room():
        with listen(cluster, 1, bucket) as again:
            return again.status == 200

    wait_until("there is room for a listener", has_room)


def test_a_stop_ends_them_in_order(cluster, bucket):
    """A request that outlasts the time for draining is cut off, and the client would raise an error."""
    added = cluster.covey(3, "event", "target", "add", "idle", "--queue", "--reader", "main")
    assert added.returncode == 0, added.stderr
    sqs = boto3.client("sqs", endpoint_url=cluster.endpoint(3), region_name=cluster.env["AWS_REGION"],
                       aws_access_key_id=cluster.env["AWS_ACCESS_KEY_ID"], aws_secret_access_key=cluster.env["AWS_SECRET_ACCESS_KEY"],
                       config=botocore.config.Config(retries={"total_max_attempts": 1}))
    url = sqs.get_queue_url(QueueName="idle")["QueueUrl"]
    with concurrent.futures.ThreadPoolExecutor(1) as pool, listen(cluster, 3, bucket, ping=1) as answer:
        poll = pool.submit(sqs.receive_message, QueueUrl=url, WaitTimeSeconds=20)
        position = [json.loads(answer.readline()) for _ in range(4)][-1]["Position"]  # by now the poll waits
        began = time.monotonic()
        os.kill(cluster.pid(3), signal.SIGTERM)
        assert b"Error" not in answer.read()
        assert "Messages" not in poll.result()
        print(f"both ended after {time.monotonic() - began:.2f} s")
    wait_until("node 3 has stopped", lambda: not cluster.pid(3))
    wait_until("a write works", lambda: cluster.client(1).put_object(Bucket=bucket, Key="meanwhile"))
    with listen(cluster, 2, bucket, position=position) as answer:
        lines = (json.loads(answer.readline()) for _ in range(9))
        assert next(line for line in lines if line["Records"])["Records"][0]["s3"]["object"]["key"] == "meanwhile"
