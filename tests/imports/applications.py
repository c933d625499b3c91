"""Five applications that write without a pause, each in its own bucket with its own key, through one proxy that can be pointed elsewhere."""
import asyncio
import contextlib
import datetime
import hashlib
import itertools
import os
import random
import shlex
import tempfile
import threading
import time

import botocore.exceptions

from holdings import listed, listed_objects, status_for, tags_of
from line import Line
from local import wait_until
from old_stores import s3_client
from sites import MIB

USUAL_ATTEMPTS = 5  # what boto3 makes unless it is told otherwise


class Proxy(Line):
    """The endpoint of the applications."""

    def point_at(self, ports):
        """Resets the connections, as a restart of a proxy does."""
        self.ports = list(ports)
        asyncio.run_coroutine_threadsafe(self.end(self.tasks), self.loop).result()

    def point_during(self, command, ports, then=lambda: None):
        """Calls `command` with a line for the shell, which points the proxy at `ports`. Returns its result."""
        with tempfile.TemporaryDirectory() as folder:
            asked, done, over = os.path.join(folder, "asked"), os.path.join(folder, "done"), threading.Event()

            def serve():
                while not over.wait(0.02):
                    if os.path.exists(asked):
                        try:
                            self.point_at(ports)
                            then()
                        finally:
                            os.mkdir(done)
                        return

            (server := threading.Thread(target=serve)).start()
            try:
                return command(f"touch {shlex.quote(asked)}; until [ -e {shlex.quote(done)} ]; do sleep 0.02; done")
            finally:
                over.set()
                server.join()


def digest(body):
    return hashlib.sha256(body).hexdigest()


def download(s3, **which):
    """Begins again when the connection breaks within the body, as boto3's download_file() does."""
    for _ in range(USUAL_ATTEMPTS - 1):
        with contextlib.suppress(botocore.exceptions.ResponseStreamingError, botocore.exceptions.IncompleteReadError):
            return s3.get_object(**which)["Body"].read()
    return s3.get_object(**which)["Body"].read()


class Application(threading.Thread):
    """It remembers what was acknowledged, and reads some of it back after each write. Any surprise is kept in `errors`."""
    versions, lock, rest_s = False, False, 0.1

    def __init__(self, url, key, bucket, attempts):
        super().__init__(name=type(self).__name__, daemon=True)
        self.s3, self.bucket, self.random = s3_client(url, key, attempts), bucket, random.Random(self.name)
        self.ending, self.errors = threading.Event(), []
        self.written_at = []
        self.objects = {}  # the digest by key; None: deleted
        self.acknowledged = {}  # the digest by (key, version id); None: a delete marker

    def run(self):
        for number in itertools.count():
            try:
                self.step(number)
                if self.objects:
                    self.read_back(self.s3, self.random.choice(list(self.objects)[-50:]))
            except Exception as e:
                self.errors.append(f"{self.name} at {time.strftime('%X')}: {e!r}")
            if self.ending.wait(self.rest_s):
                return

    def note(self, key, body, answer):
        self.written_at.append(time.monotonic())
        self.objects[key] = body and digest(body)
        if self.versions and (body or "VersionId" in answer):  # MinIO makes no delete marker for a key that it never had
            self.acknowledged[key, answer["VersionId"]] = self.objects[key]

    def put(self, key, size, **options):
        body = self.random.randbytes(size)
        self.note(key, body, answer := self.s3.put_object(Bucket=self.bucket, Key=key, Body=body, **options))
        return answer

    def delete(self, key):
        self.note(key, None, self.s3.delete_object(Bucket=self.bucket, Key=key))

    def read_back(self, s3, key):
        if self.objects[key]:
            assert digest(download(s3, Bucket=self.bucket, Key=key)) == self.objects[key], f"{key} has another body"
        else:
            assert status_for(s3.get_object, Bucket=self.bucket, Key=key) == 404, f"{key} is back"

    def check_objects(self, s3):
        assert [one.key for one in listed_objects(s3, self.bucket)] == sorted(key for key, body in self.objects.items() if body)
        for key in self.objects:
            self.read_back(s3, key)

    def check(self, s3):
        """The store has all that was acknowledged."""
        self.check_objects(s3)
        etags = {(version.key, version.id): version.etag for version in listed(s3, self.bucket)}
        for (key, version), body in self.acknowledged.items():
            assert (key, version) in etags
            got = etags[key, version] and s3.get_object(Bucket=self.bucket, Key=key, VersionId=version)["Body"].read()
            assert (digest(got) if got else None) == body, (key, version)

    def longest_pause(self, since, until):
        """Between two acknowledged writes, in seconds."""
        return max(b - a for a, b in itertools.pairwise(self.written_at) if b > since and a < until)


class Logger(Application):
    """New small keys, and each shows in a listing at once."""
    rest_s = 0.05

    def step(self, number):
        self.put(key := f"2026/{number // 100:04}/{number:06}.log", 300)
        assert [one["Key"] for one in self.s3.list_objects_v2(Bucket=self.bucket, Prefix=key).get("Contents", [])] == [key]


class Cache(Application):
    """Replaces and deletes a few keys, without versions."""

    def step(self, number):
        key = f"entry {self.random.randrange(20)}"
        if self.random.random() < 0.3:
            self.delete(key)
        else:
            self.put(key, self.random.choice((100, 20_000)))


class Editor(Application):
    """Versions, delete markers, and tags that are set afterwards."""
    versions = True

    def __init__(self, *args):
        super().__init__(*args)
        self.tags = {}

    def step(self, number):
        key = f"pages/{self.random.randrange(15)}.html"
        if self.random.random() < 0.2:
            return self.delete(key)
        which = {"Key": key, "VersionId": self.put(key, self.random.choice((2000, 30_000)), ContentType="text/html")["VersionId"]}
        self.s3.put_object_tagging(Bucket=self.bucket, Tagging={"TagSet": [{"Key": "edit", "Value": str(number)}]}, **which)
        self.tags[number] = which

    def check(self, s3):
        super().check(s3)
        for number, which in self.tags.items():
            assert tags_of(s3, Bucket=self.bucket, **which) == {"edit": str(number)}


class Archiver(Application):
    """Versions under retention, with a legal hold that is set afterwards."""
    versions, lock, rest_s = True, True, 0.2
    until = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=1)

    def step(self, number):
        answer = self.put(key := f"invoice-{number}", 10_000, ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=self.until,
                          ChecksumAlgorithm="CRC32")
        self.s3.put_object_legal_hold(Bucket=self.bucket, Key=key, VersionId=answer["VersionId"], LegalHold={"Status": "ON"})

    def check(self, s3):
        super().check(s3)
        for key, version in self.acknowledged:
            got = s3.head_object(Bucket=self.bucket, Key=key, VersionId=version)
            assert (got["ObjectLockMode"], got["ObjectLockRetainUntilDate"], got["ObjectLockLegalHoldStatus"]) == ("COMPLIANCE", self.until, "ON")


class Uploader(Application):
    """Uploads in parts. An upload that is open at the switch is unknown afterwards, and is made again."""
    rest_s = 1.5
    made_again = 0

    def step(self, number):
        body = self.random.randbytes(5 * MIB + 1000)
        try:
            self.upload(f"dump-{number % 2}", body)
        except botocore.exceptions.ClientError as e:
            if e.response["Error"]["Code"] != "NoSuchUpload":
                raise
            self.made_again += 1
            self.upload(f"dump-{number % 2}", body)

    def upload(self, key, body):
        upload = {"Bucket": self.bucket, "Key": key}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload)["UploadId"]
        parts = [{"PartNumber": number, "ETag": self.s3.upload_part(PartNumber=number, Body=part, **upload)["ETag"]}
                 for number, part in enumerate((body[:5 * MIB], body[5 * MIB:]), 1)]
        self.note(key, body, self.s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **upload))


KINDS = (Logger, Cache, Editor, Archiver, Uploader)


class Applications:
    """As a context manager they run. `key_for(bucket)` makes the key of each."""

    def __init__(self, old, key_for, kinds=KINDS, attempts=USUAL_ATTEMPTS):
        self.proxy = Proxy(old.s3_ports)
        buckets = [old.bucket(kind.versions, kind.lock) for kind in kinds]
        self.all = [kind(self.proxy.url, key_for(bucket), bucket, attempts) for kind, bucket in zip(kinds, buckets)]

    def __enter__(self):
        for application in self.all:
            application.start()
        return self

    def __exit__(self, *_):
        self.stop()
        self.proxy.close()

    def stop(self):
        for application in self.all:
            application.ending.set()
        for application in self.all:
            application.join()

    @property
    def errors(self):
        return [error for application in self.all for error in application.errors]

    def write_more(self, writes=2):
        """Returns when each has made so many more writes."""
        for application, before in [(application, len(application.written_at)) for application in self.all]:
            wait_until(f"{application.name} writes", lambda a=application, n=before + writes: self.errors or len(a.written_at) >= n)
        assert not self.errors, self.errors[:5]

    def switch(self, cluster, then=lambda: None):
        """Returns the longest time for which an application got no write through, without its own rest."""
        began = time.monotonic()
        self.proxy.point_during(lambda line: cluster.imports("switch", "--run", line, "--yes"), cluster.s3_ports, then)
        ended = time.monotonic()
        self.write_more()
        return max(application.longest_pause(began, ended) - application.rest_s for application in self.all)
