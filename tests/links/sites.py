"""Clusters with the commands of links, and what a bucket holds in a form that can be compared."""
import hashlib
import itertools
import json
import os
from concurrent.futures import ThreadPoolExecutor

import boto3
import botocore.exceptions

from local import LocalCluster, served, status_of, wait_until

MIB = 1 << 20
SHOWN = ("ETag", "ContentLength", "ContentType", "CacheControl", "ContentDisposition", "ContentEncoding", "ContentLanguage", "Metadata")
LOCKS = ("ObjectLockMode", "ObjectLockRetainUntilDate", "ObjectLockLegalHoldStatus")
numbers = itertools.count(1)


def new_name(what):
    return f"{what}-{next(numbers)}"


class Patient:
    """An S3 client that asks again after 503, which a node may answer whenever it is slow."""

    def __init__(self, client):
        self.client = client

    def __getattr__(self, name):
        return lambda **arguments: served(getattr(self.client, name), **arguments)


class Site(LocalCluster):
    def up(self, covey=None):
        super().up(covey)
        self.s3 = Patient(self.client(1, timeout=60))
        return self

    @property
    def s3_ports(self):
        return [self.port(k) for k in self.nodes]

    @property
    def key(self):
        return {"access_key": self.env["AWS_ACCESS_KEY_ID"], "secret_key": self.env["AWS_SECRET_ACCESS_KEY"]}

    def bucket(self, versions=True, lock=False):
        name = new_name("bucket")
        self.s3.create_bucket(Bucket=name, **({"ObjectLockEnabledForBucket": True} if lock else {}))
        if versions and not lock:
            self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
        return name

    def queue_for(self, bucket, *events, s3=None):
        """A client of SQS, and the URL of a new queue that gets these events of the bucket."""
        name = new_name("queue")
        done = self.covey(1, "event", "target", "add", name, "--queue", "--all-owners", "--reader", "main")
        assert done.returncode == 0, done.stderr
        rule = {"QueueArn": f"arn:minio:sqs::{name}:queue", "Events": list(events)}
        (s3 or self.s3).put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={"QueueConfigurations": [rule]})
        sqs = boto3.client("sqs", endpoint_url=self.endpoint(1), region_name=self.env["AWS_REGION"],
                           aws_access_key_id=self.key["access_key"], aws_secret_access_key=self.key["secret_key"])
        return sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"]

    def link(self, *args):
        done = self.covey(1, "link", *args, timeout=600)
        assert done.returncode == 0, f"covey link {' '.join(args)}: {done.stdout}{done.stderr}"
        return done.stdout

    def accept(self, bucket, *options):
        """The key for the other side. The bucket belongs to the user of `s3`."""
        if bucket not in [found["Name"] for found in self.s3.list_buckets()["Buckets"]]:
            self.s3.create_bucket(Bucket=bucket, **({"ObjectLockEnabledForBucket": True} if "--lock" in options else {}))
            self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        key = json.loads(self.link("accept", new_name("from"), "--bucket", bucket, *options, "--json"))
        for k in self.nodes:
            wait_until(f"node {k} knows the new key", lambda k=k: self.knows(key, k))
        return key

    def knows(self, key, k):
        try:
            self.client_of(key["access_key"], key["secret_key"], k).list_buckets()
        except botocore.exceptions.ClientError as e:
            return e.response["Error"]["Code"] == "AccessDenied"
        return True

    def try_add(self, name, url, key, bucket, *options):
        secret = os.path.join(self.dir, "link-secret")
        with open(os.open(secret, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as f:
            f.write(key["secret_key"])
        done = self.covey(1, "link", "add", name, url, "--key", key["access_key"], "--secret-file", secret, "--bucket", bucket,
                          "--yes", *options, timeout=120)
        assert key["secret_key"] not in done.stdout + done.stderr
        return done

    def add(self, url, key, bucket, *options):
        """Returns the name of the new link."""
        name = new_name("to")
        done = self.try_add(name, url, key, bucket, *options)
        assert done.returncode == 0, done.stdout + done.stderr
        return name

    def refusal_to_add(self, url, key, bucket, *options):
        done = self.try_add(new_name("to"), url, key, bucket, *options)
        assert done.returncode != 0, done.stdout
        return done.stdout + done.stderr

    def report(self, name):
        """Of the link's only bucket; empty while no node knows of it."""
        try:
            return json.loads(self.covey(1, "link", "status", name, "--json").stdout)[0]["buckets"][0]
        except (ValueError, IndexError, KeyError):
            return {}

    def catch_up(self, name, failed=0):
        def done():
            report.update(self.report(name))
            return (report.get("waiting"), report.get("walking"), report.get("failed")) == (0, 0, failed)

        report = {}
        try:
            wait_until(f"link {name} has caught up", done, pause=0.3)
        except AssertionError as e:
            raise AssertionError(f"{e}: {report}") from None
        return report

    def check(self, name):
        return self.covey(1, "link", "check", name, timeout=600)

    def remove_links(self):
        for link in json.loads(self.link("status", "--json")):
            self.link("remove", link["name"], "--yes")


def put_in_parts(s3, bucket, key, sizes, **options):
    upload = {"Bucket": bucket, "Key": key, "UploadId": s3.create_multipart_upload(Bucket=bucket, Key=key, **options)["UploadId"]}
    parts = [{"PartNumber": number, "ETag": s3.upload_part(PartNumber=number, Body=os.urandom(size), **upload)["ETag"]}
             for number, size in enumerate(sizes, 1)]
    return s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **upload)


def set_tags(s3, bucket, key, **tags):
    s3.put_object_tagging(Bucket=bucket, Key=key, Tagging={"TagSet": [{"Key": k, "Value": v} for k, v in tags.items()]})


def described(s3, shown, **which):
    got = s3.get_object(**which)
    tags = {tag["Key"]: tag["Value"] for tag in s3.get_object_tagging(**which)["TagSet"]}
    return {name: got.get(name) for name in shown} | {"sha256": hashlib.sha256(got["Body"].read()).hexdigest(), "tags": tags}


def listed_versions(s3, bucket):
    """Versions and delete markers as listings give them. Each key's versions keep their order."""
    found, marker = [], {}
    while True:
        page = s3.list_object_versions(Bucket=bucket, **marker)
        found += [(v["Key"], v["VersionId"], v["LastModified"], v["IsLatest"], v.get("ETag"), v.get("Size"))
                  for v in page.get("Versions", []) + page.get("DeleteMarkers", [])]
        if not page["IsTruncated"]:
            return sorted(found, key=lambda v: (v[0], v[4] is None))
        marker = {"KeyMarker": page["NextKeyMarker"], "VersionIdMarker": page["NextVersionIdMarker"]}


def versions(s3, bucket):
    """All that two linked clusters must agree on."""
    def whole(v):
        return (*v, v[4] and described(s3, SHOWN + LOCKS, Bucket=bucket, Key=v[0], VersionId=v[1]))

    with ThreadPoolExecutor(4) as pool:
        return list(pool.map(whole, listed_versions(s3, bucket)))


def objects(s3, bucket):
    """What a plain link carries, but the ETag: by key."""
    found = {}
    for listed in s3.list_objects_v2(Bucket=bucket).get("Contents", []):
        one = found[listed["Key"]] = described(s3, SHOWN[1:], Bucket=bucket, Key=listed["Key"])
        one["Metadata"] = {name.lower(): value for name, value in one["Metadata"].items() if name.lower() != "covey-source"}
    return found


def has(s3, bucket, key, **version):
    try:
        s3.head_object(Bucket=bucket, Key=key, **version)
    except botocore.exceptions.ClientError as e:
        if status_of(e) != 404:
            raise
        return False
    return True


def become_equal(here, there):
    """Waits until both functions return the same, and returns that."""
    try:
        return wait_until("both sides are equal", lambda: (mine := here()) == there() and [mine], pause=0.5)[0]
    except AssertionError:
        assert here() == there()
        raise
