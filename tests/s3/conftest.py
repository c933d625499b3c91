"""Clients, buckets and their removal for the conformance suite. See README.md."""

import itertools
import os
import time
import uuid

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError
from minio import Minio

from wire import Wire

ENDPOINTS = os.environ.get("COVEY_ENDPOINTS", "").split()
REGION = os.environ.get("AWS_REGION", "us-east-1")
MAIN = (os.environ.get("AWS_ACCESS_KEY_ID", ""), os.environ.get("AWS_SECRET_ACCESS_KEY", ""))
ALT = (os.environ.get("COVEY_ALT_ACCESS_KEY_ID", ""), os.environ.get("COVEY_ALT_SECRET_ACCESS_KEY", ""))

# May use IAM.
ADMIN = (os.environ.get("COVEY_ADMIN_ACCESS_KEY_ID", ""), os.environ.get("COVEY_ADMIN_SECRET_ACCESS_KEY", ""))

_turn = itertools.count()


def pytest_configure(config):
    if not ENDPOINTS:
        raise pytest.UsageError("COVEY_ENDPOINTS is not set: source the cluster.env of a running cluster")


def make_client(endpoint, keys=MAIN, token=None, **options):
    config = Config(
        signature_version=options.pop("signature_version", "s3v4"),
        retries={"total_max_attempts": 1},
        s3={"addressing_style": "path", **options.pop("s3", {})},
        connect_timeout=5,
        read_timeout=60,
        **options,
    )
    return boto3.client("s3", endpoint_url=endpoint, region_name=REGION, aws_access_key_id=keys[0],
                        aws_secret_access_key=keys[1], aws_session_token=token, config=config)


def minio_client(keys=MAIN):
    scheme, host = ENDPOINTS[0].split("://")
    return Minio(host, access_key=keys[0], secret_key=keys[1], secure=scheme == "https", region=REGION)


@pytest.fixture(scope="session")
def clients():
    """One client per node."""
    return [make_client(endpoint) for endpoint in ENDPOINTS]


@pytest.fixture
def s3(clients):
    """A client of one node; each test gets the next one."""
    return clients[next(_turn) % len(clients)]


@pytest.fixture
def other(clients):
    """A client of the node after that of `s3`: what one wrote, the other must read."""
    return clients[next(_turn) % len(clients)]


@pytest.fixture(scope="session")
def plain():
    """A client that sends no checksum unless the test gives one."""
    return make_client(ENDPOINTS[-1], request_checksum_calculation="when_required")


@pytest.fixture(scope="session")
def alt():
    """A client of the second user."""
    return make_client(ENDPOINTS[0], ALT)


@pytest.fixture
def wire():
    """Raw requests, signed or not."""
    return Wire(ENDPOINTS[next(_turn) % len(ENDPOINTS)], MAIN, REGION)


@pytest.fixture
def new_bucket(clients):
    """Makes buckets that are emptied and removed after the test."""
    made = []

    def make(name=None, client=clients[0], **options):
        name = name or f"t-{uuid.uuid4().hex[:20]}"
        made.append((name, client))
        if REGION != "us-east-1":
            options.setdefault("CreateBucketConfiguration", {"LocationConstraint": REGION})
        client.create_bucket(Bucket=name, **options)
        return name

    yield make
    for name, client in made:
        remove(client, name)


@pytest.fixture
def bucket(new_bucket):
    return new_bucket()


def remove(client, bucket):
    """With what is in it; access logs may come while it is emptied."""
    until = time.monotonic() + 60
    while True:
        try:
            empty(client, bucket)
            client.delete_bucket(Bucket=bucket)
            return
        except ClientError as error:
            code = error.response["Error"]["Code"]
            if code == "NoSuchBucket":
                return
            if code not in ("BucketNotEmpty", "SlowDown") or time.monotonic() > until:  # a write overtook the deletion
                raise


def empty(client, bucket):
    for page in client.get_paginator("list_multipart_uploads").paginate(Bucket=bucket):
        for upload in page.get("Uploads", []):
            client.abort_multipart_upload(Bucket=bucket, Key=upload["Key"], UploadId=upload["UploadId"])
    for page in client.get_paginator("list_object_versions").paginate(Bucket=bucket):
        found = [{"Key": item["Key"], "VersionId": item["VersionId"]} for item in page.get("Versions", []) + page.get("DeleteMarkers", [])]
        together = [one for one in found if one["Key"].isprintable()]
        if together:
            failed = client.delete_objects(Bucket=bucket, Delete={"Objects": together, "Quiet": True}).get("Errors", [])
            assert not failed, failed
        for one in found:
            if not one["Key"].isprintable():  # XML has no control characters
                client.delete_object(Bucket=bucket, **one)
