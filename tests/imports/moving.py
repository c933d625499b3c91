"""A MinIO as people have it, and the steps of moving out of it. tests/bench/import does the same with more objects."""
import datetime
import os
import random
from concurrent.futures import ThreadPoolExecutor

from holdings import assert_same, current, holdings, listed, status_for
from old_stores import s3_client
from sites import MIB, Patient, become_equal, put_in_parts, set_tags

OBJECTS = int(os.environ.get("COVEY_IMPORT_OBJECTS", "2000"))
ODD_KEYS = ["a b+c%41&d=e?f#g", "folder/", "folder/inside", "folder-too", "grüße/日本語", "tab\tand\x01", " space ", "<xml>'\""]


def fill_plain(s3, bucket, numbers):
    """Half of the bodies come with their names, and half later."""
    def put(number):
        draw = random.Random(number)
        s3.put_object(Bucket=bucket, Key=f"camera-{number % 20:02}/{number // 10_000}/{number:08}.jpg", ContentType="image/jpeg",
                      Body=draw.randbytes(draw.randint(1, 4096) if number % 2 else draw.randint(4097, 36_864)),
                      **({"Metadata": {"number": str(number)}, "Tagging": f"tenth={number}"} if number % 10 == 0 else {}))

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(put, numbers))


def fill_odd(s3, bucket, keys=ODD_KEYS):
    for key in keys:
        s3.put_object(Bucket=bucket, Key=key, Body=b"" if key.endswith("/") else key.encode() * 1000, ContentType="text/plain")
    for size in (0, 1, 4096, 4097, MIB + 1):
        s3.put_object(Bucket=bucket, Key=f"size-{size}", Body=os.urandom(size), ContentType="a/b")
    s3.put_object(Bucket=bucket, Key="headers", Body=os.urandom(5000), ContentType="text/x-odd; a=b", CacheControl="max-age=5",
                  ContentDisposition='attachment; filename="a b.txt"', ContentEncoding="br", ContentLanguage="de",
                  Metadata={"one": "1", "with-dash": "<a & b>"})
    put_in_parts(s3, bucket, "parts", [5 * MIB + 3, 5 * MIB, 17], ContentType="a/b")
    put_in_parts(s3, bucket, "one small part", [100], ContentType="a/b")


def fill_versions(s3, bucket, keys):
    """The bucket has no versions yet, and has them afterwards."""
    s3.put_object(Bucket=bucket, Key="page-0", Body=os.urandom(6000))
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})

    def fill(number):
        draw, key = random.Random(number), f"page-{number}"
        for _ in range(4):
            if draw.random() < 0.3:
                s3.delete_object(Bucket=bucket, Key=key)
            else:
                s3.put_object(Bucket=bucket, Key=key, Body=draw.randbytes(draw.choice((10, 9000))), Tagging=f"draw={draw.random()}")

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(fill, range(keys)))


def fill_locked(s3, bucket):
    until = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=2)
    for mode in ("GOVERNANCE", "COMPLIANCE"):
        for size in (10, 9000):
            s3.put_object(Bucket=bucket, Key=mode, Body=os.urandom(size), ObjectLockMode=mode, ObjectLockRetainUntilDate=until,
                          ChecksumAlgorithm="CRC32")
    s3.delete_object(Bucket=bucket, Key="COMPLIANCE")
    s3.put_object(Bucket=bucket, Key="held", Body=os.urandom(9000), ObjectLockLegalHoldStatus="ON", ChecksumAlgorithm="CRC32")
    set_tags(s3, bucket, "held", **{"a b": "c+d=e", "leer": ""})


def fill_encrypted(s3, bucket):
    s3.put_bucket_encryption(Bucket=bucket, ServerSideEncryptionConfiguration={
        "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
    for size in (0, 100, 4096, 200_000):
        s3.put_object(Bucket=bucket, Key=f"size-{size}", Body=os.urandom(size))
    put_in_parts(s3, bucket, "parts", [5 * MIB + 1, 1000])


def allowing(bucket, *actions):
    return {"Effect": "Allow", "Action": actions, "Resource": [f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"]}


class Lived:
    """Fills a MinIO with about `objects` versions that nobody changes any more, and with users."""

    def __init__(self, minio, objects, users):
        self.minio = minio
        self.buckets = plain, odd, pages, locked, self.encrypted = [minio.bucket(lock=k == 3) for k in range(5)]
        fill_plain(minio.s3, plain, range(objects * 4 // 5))
        fill_odd(minio.s3, odd)
        fill_versions(minio.s3, pages, objects // 20)
        fill_locked(minio.s3, locked)
        fill_encrypted(minio.s3, self.encrypted)
        self.shared = [minio.bucket(), minio.bucket()]
        for bucket in self.shared:
            minio.s3.put_object(Bucket=bucket, Key="probe", Body=b"probe")
        self.keys = self.make_users(users)
        self.rights = self.rights_at(minio.url)
        assert len({tuple(rights) for rights in self.rights}) >= min(users, 4)
        self.held = {bucket: holdings(minio.s3, bucket) for bucket in self.buckets}

    def make_users(self, users):
        first, second = self.shared
        self.minio.policy("reads-first", allowing(first, "s3:GetObject", "s3:ListBucket"))
        self.minio.policy("writes-second", allowing(second, "s3:PutObject"))
        self.minio.policy("all-but-second", allowing("*", "s3:*"), allowing(second, "s3:GetObject") | {"Effect": "Deny"})
        choices = [["reads-first"], ["writes-second"], ["reads-first", "writes-second"], ["all-but-second"], ["readonly"]]
        keys = [self.minio.user(f"user-{number}", *choices[number % len(choices)]) for number in range(users)]
        return keys + [self.minio.service_account(key["access_key"]) for key in keys]

    def rights_at(self, url):
        """What each key may do."""
        def tried(s3):
            return [status for bucket in self.shared for status in (
                status_for(s3.get_object, Bucket=bucket, Key="probe"), status_for(s3.list_objects_v2, Bucket=bucket),
                status_for(s3.put_object, Bucket=bucket, Key="probe", Body=b"probe"))]

        # MinIO closes the connection after a PUT that it refuses.
        return [tried(Patient(s3_client(url, key, attempts=3))) for key in self.keys]

    def key_for(self, bucket):
        """A service account that may use only this bucket."""
        self.minio.policy(bucket, allowing(bucket, "s3:*"))
        return self.minio.service_account(self.minio.user(f"of-{bucket}", bucket)["access_key"])

    def check(self, cluster):
        """Every version and every right is as it was in MinIO."""
        s3 = cluster.s3_of(self.minio.key)
        for bucket, held in self.held.items():
            assert_same(holdings(s3, bucket), held)
        assert s3.head_object(Bucket=self.encrypted, Key="parts")["ServerSideEncryption"] == "AES256"
        assert self.rights_at(cluster.endpoint(2)) == self.rights


def check_way_back(cluster, old, applications):
    """The old store has every current object, and the versions that both have are listed alike."""
    cluster.reach("the way back has caught up", lambda now: now["way_back"]["waiting"] == 0)
    here = cluster.s3_of(old.key)
    for application in applications.all:
        become_equal(lambda a=application: current(here, a.bucket), lambda a=application: current(old.s3, a.bucket))
        if application.versions:
            mine, theirs = listed(here, application.bucket), listed(old.s3, application.bucket)
            both = {version[:2] for version in mine} & {version[:2] for version in theirs}
            assert both
            assert_same([version for version in mine if version[:2] in both], [version for version in theirs if version[:2] in both])


def end_move(cluster, old, applications):
    """After the switch: check, finish, and then the applications' data without the old store."""
    cluster.wait_for_bodies()
    applications.write_more()
    applications.stop()
    assert applications.errors == []
    check_way_back(cluster, old, applications)
    cluster.imports("check")
    cluster.finish()
    old.kill()
    for application in applications.all:
        application.check(cluster.s3_of(old.key))
