"""What the way back brings to the old store beside small objects: uploads in parts, legal holds and retention."""
import base64
import datetime
import hashlib
import os

import pytest

from ceph_store import Ceph
from clouds import R2
from old_stores import Minio, Minio2023
from proxy import Proxy, Request, refusal
from sites import MIB, objects, put_in_parts

UNTIL = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=2)
LATER = UNTIL + datetime.timedelta(days=1)


@pytest.fixture
def old(request):
    with request.param() as store:
        yield store


class Locked:
    """A bucket with object lock, through the client of one store."""

    def __init__(self, s3, bucket):
        self.s3, self.bucket = s3, bucket

    def put(self, key, body, **lock):
        made = self.s3.put_object(Bucket=self.bucket, Key=key, Body=body, ContentMD5=md5_of(body), **lock)
        return {"Bucket": self.bucket, "Key": key, "VersionId": made["VersionId"]}

    def hold(self, version, status):
        self.s3.put_object_legal_hold(LegalHold={"Status": status}, **version)

    def locks(self, key):
        """Of each version, the oldest first: its body, whether it is held, and its retention."""
        found = []
        for one in reversed(self.s3.list_object_versions(Bucket=self.bucket, Prefix=key).get("Versions", [])):
            got = self.s3.get_object(Bucket=self.bucket, Key=key, VersionId=one["VersionId"])
            found.append((got["Body"].read(), got.get("ObjectLockLegalHoldStatus") == "ON", got.get("ObjectLockMode"),
                          got.get("ObjectLockRetainUntilDate")))
        return found


def md5_of(body):
    return base64.b64encode(hashlib.md5(body).digest()).decode()


def held(body, is_held=True):
    return body, is_held, None, None


@pytest.mark.parametrize("old", [Minio, pytest.param(Minio2023, marks=pytest.mark.long), pytest.param(Ceph, marks=pytest.mark.long)], indirect=True)
def test_parts_and_locks_go_back(single, old):
    plain, there = old.bucket(), Locked(old.s3, old.bucket(lock=True))
    imported = [there.put("imported", body) for body in (b"past", b"current")]
    released = there.put("released", b"x", ObjectLockLegalHoldStatus="ON")
    there.put("twins", b"x", ObjectLockLegalHoldStatus="ON")
    single.begin(old, "--fast")
    single.switch()
    here = Locked(single.s3_of(old.key), there.bucket)
    put_in_parts(here.s3, plain, "parts", [6 * MIB, 5 * MIB, 7], Tagging="in=parts", ContentType="video/mp4")
    here.s3.put_object(Bucket=plain, Key="large", Body=os.urandom(9 * MIB), ContentType="video/mp4")
    for version in imported:
        here.hold(version, "ON")
    here.hold(released, "OFF")
    here.put("twins", b"x", ObjectLockLegalHoldStatus="OFF")
    here.put("new", b"x", ObjectLockLegalHoldStatus="ON")
    retained = here.put("retained", b"x", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=UNTIL)
    past = here.put("written", b"one")
    single.catch_up("import")
    assert there.locks("retained") == [(b"x", False, "GOVERNANCE", UNTIL)]
    here.put("written", b"two")
    single.catch_up("import")
    here.hold(past, "ON")
    here.s3.put_object_retention(Retention={"Mode": "COMPLIANCE", "RetainUntilDate": LATER}, BypassGovernanceRetention=True, **retained)
    single.catch_up("import")
    written = objects(here.s3, plain)
    assert "the final writes have reached the source store" in single.imports("back", "--yes")

    assert objects(old.s3, plain) == written and len(written) == 2
    assert {key: there.locks(key) for key in ("imported", "released", "twins", "new", "retained", "written")} == {
        "imported": [held(b"past"), held(b"current")], "released": [held(b"x", False)], "twins": [held(b"x"), held(b"x", False)],
        "new": [held(b"x")], "retained": [(b"x", False, "COMPLIANCE", LATER)], "written": [held(b"one"), held(b"two", False)]}


def test_a_held_version_goes_back_though_it_was_replaced_before(single, minio, line):
    there = Locked(minio.s3, minio.bucket(lock=True))
    single.begin(minio, "--fast", url=line.url)
    single.switch()
    line.cut()
    here = Locked(single.s3_of(minio.key), there.bucket)
    here.put("key", b"held", ObjectLockLegalHoldStatus="ON")
    here.put("key", b"current")
    line.mend()
    single.imports("back", "--yes")
    found = there.locks("key")
    assert found.count(held(b"held")) == 1 and found[-1] == held(b"current", False)


def test_a_hold_that_the_old_store_refuses_is_named(single, minio):
    def without_holds(request):
        is_hold = "legal-hold" in request.query or "x-amz-object-lock-legal-hold" in request.headers
        return refusal(403, "AccessDenied") if is_hold and request.command == "PUT" else request.forward()

    there = Locked(minio.s3, minio.bucket(lock=True))
    with Proxy(minio) as proxy:
        proxy.answer = without_holds
        single.begin(proxy, "--fast")
        single.switch()
        Locked(single.s3_of(minio.key), there.bucket).put("key", b"x", ObjectLockLegalHoldStatus="ON")
        [failed] = single.catch_up("import", failed=1)["some_failed"]
        assert failed["key"] == "key" and "the source store rejected the object's legal hold: the remote store returned 403" in failed["error"]
        assert there.locks("key") == [held(b"x", False)]
        said = single.imports("status")
        assert "1 failed (see `covey link status import`)" in said and "up to date" not in said

        proxy.answer = Request.forward
        single.imports("back", "--yes")
    assert there.locks("key") == [held(b"x")]


@pytest.mark.long
def test_back_refuses_while_a_bucket_there_cannot_take_a_hold(single, minio):
    bucket = minio.bucket(versions=True)
    single.begin(minio, "--fast")
    single.switch()
    here = Locked(single.s3_of(minio.key), bucket)
    here.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
    here.put("key", b"x", ObjectLockLegalHoldStatus="ON")
    [failed] = single.catch_up("import", failed=1)["some_failed"]
    assert "the source store rejected the object's legal hold" in failed["error"]
    assert "1 object failed" in single.refusal_of("back", "--yes")
    assert Locked(minio.s3, bucket).locks("key") == [held(b"x", False)]


def test_status_says_that_the_old_store_takes_no_tags(single, minio):
    bucket = minio.bucket()
    with Proxy(minio) as proxy:
        proxy.answer = R2()
        single.begin(proxy, "--fast")
        single.switch()
        single.s3_of(minio.key).put_object(Bucket=bucket, Key="tagged", Body=b"x", Tagging="a=b")
        single.catch_up("import")
        assert "not accepted by the source store: tags" in single.imports("status")
        assert "sent without these attributes, which the source store does not accept: tags" in single.imports("back", "--yes")
    assert list(objects(minio.s3, bucket)) == ["tagged"]
