"""Plain links to a real Ceph, and to MinIO's release of 2023-08."""
import hashlib
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from ceph_store import Ceph
from local import wait_until
from old_stores import Minio2023
from sites import MIB, objects, put_in_parts

pytestmark = pytest.mark.long

SCREENSHOT = "Screenshot at 9.41.00\u202fAM.png"  # as macOS names them


@pytest.fixture(scope="module", params=[Ceph, Minio2023])
def store(request):
    with request.param() as made:
        yield made


def current_and_past(s3, bucket):
    """By key the MD5s of what GETs of its versions send, the oldest first, and whether it is deleted. The markers are the last entry of
    each page, since boto3 decodes a NextKeyMarker that Ceph has not encoded."""
    def read(one):
        return hashlib.md5(s3.get_object(Bucket=bucket, Key=one["Key"], VersionId=one["VersionId"])["Body"].read()).hexdigest()

    versions, deleted, marker = [], set(), {}
    while True:
        page = s3.list_object_versions(Bucket=bucket, MaxKeys=333, **marker)
        listed, markers = page.get("Versions", []), page.get("DeleteMarkers", [])
        versions += listed
        deleted |= {one["Key"] for one in markers if one["IsLatest"]}
        if not page["IsTruncated"]:
            break
        [last] = [one for one in listed + markers if one["VersionId"] == page["NextVersionIdMarker"]]
        marker = {"KeyMarker": last["Key"], "VersionIdMarker": last["VersionId"]}
    found = {}
    with ThreadPoolExecutor(4) as pool:
        for one, md5 in zip(versions, pool.map(read, versions), strict=True):
            found.setdefault(one["Key"], []).insert(0, md5)
    return found, deleted


def test_every_version_arrives(third, store):
    """All keys are awkward, so each page ends with one. The link catches up before a key changes again, or it would skip a version."""
    def write(keys, serial):
        bodies = {key: f"{key} {serial}".encode() for key in keys}
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda key: third.s3.put_object(Bucket=here, Key=key, Body=bodies[key]), keys))
        for key, body in bodies.items():
            written.setdefault(key, []).append(hashlib.md5(body).hexdigest())

    here, there, written = third.bucket(), store.bucket(versions=True), {}
    keys = [f"t/ts=2024-01-01 10%3A{number:03}%3A00/C++ ü&.parquet" for number in range(520)]
    keys += [f" C++/日本 %41&=?#{number:04} " for number in range(520)]
    write(keys, 1)
    link = third.add(store.url, store.key, f"{here}={there}", "--plain")
    third.catch_up(link)
    write(keys[::10], 2)
    third.catch_up(link)
    for key in keys[::100]:
        third.s3.delete_object(Bucket=here, Key=key)
    third.catch_up(link)
    assert current_and_past(store.s3, there) == (written, set(keys[::100]))
    assert f"{len(keys) - len(keys[::100])} compared, no differences" in third.check(link).stdout


def test_parts_classes_and_wide_spaces_arrive(third, store):
    here, there = third.bucket(versions=False), store.bucket()
    third.s3.put_object(Bucket=here, Key="cold", Body=b"x", StorageClass="STANDARD_IA", ContentType="text/plain")
    third.s3.put_object(Bucket=here, Key="large", Body=os.urandom(11 * MIB), StorageClass="STANDARD_IA", ContentType="video/mp4")
    parts = put_in_parts(third.s3, here, "uneven", [6 * MIB, 5 * MIB, 7], Tagging="in=parts", ContentType="video/mp4")
    named = {"ContentDisposition": f'inline; filename="{SCREENSHOT}"', "ContentType": "image/png"}
    wide = wide_space_client(third)
    wide.put_object(Bucket=here, Key="screenshot", Body=b"x", **named)
    put_in_parts(wide, here, "screenshot in parts", [5 * MIB, 7], **named)
    done = third.try_add("real", store.url, store.key, f"{here}={there}", "--plain")
    assert done.returncode == 0 and "! " not in done.stdout, done.stdout + done.stderr
    assert third.catch_up("real")["failures"] == 0
    found = objects(store.s3, there)
    assert found == objects(third.s3, here) and len(found) == 5
    assert SCREENSHOT in found["screenshot"]["ContentDisposition"].encode("latin-1").decode()
    assert store.s3.head_object(Bucket=there, Key="uneven")["ETag"] == parts["ETag"]
    for key in (*found, "covey-link-test"):
        assert "Uploads" not in store.s3.list_multipart_uploads(Bucket=there, Prefix=key)


def wide_space_client(site):
    """botocore signs wide spaces as MinIO does, and Covey does not. So this client leaves the header out of its signature."""
    def hide(request, **_):
        request.context["disposition"] = request.headers["Content-Disposition"]
        del request.headers["Content-Disposition"]

    def put_back(request, **_):
        request.headers["Content-Disposition"] = request.context["disposition"].encode()

    client = site.client(1, timeout=60)
    for operation in ("PutObject", "CreateMultipartUpload"):
        client.meta.events.register(f"before-sign.s3.{operation}", hide)
        client.meta.events.register(f"before-send.s3.{operation}", put_back)
    return client


def test_a_large_object_goes_on_after_a_restart(third, store, line_to):
    here, there, line, body = third.bucket(versions=False), store.bucket(), line_to(store, mbit=200), os.urandom(45 * MIB)
    link = third.add(line.url, store.key, f"{here}={there}", "--plain")
    line.cut_after(40 * MIB)
    third.s3.put_object(Bucket=here, Key="C++/large %41", Body=body)
    wait_until("the line breaks", lambda: line.is_cut)
    third.kill_all()
    line.mend()
    third.heal()
    third.catch_up(link)
    is_same = store.s3.get_object(Bucket=there, Key="C++/large %41")["Body"].read() == body
    assert is_same and line.out.bytes < 1.7 * len(body)
    assert "Uploads" not in store.s3.list_multipart_uploads(Bucket=there, Prefix="C++/large %41")


def test_check_goes_on_behind_awkward_keys(third, store):
    """Ceph repeats the key at the end of a page without encoding it, also where XML forbids its characters."""
    here, there = third.bucket(versions=False), store.bucket()
    keys = [f" C++/ü %41\x01&{number:04} " for number in range(1010)]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda key: third.s3.put_object(Bucket=here, Key=key, Body=b"x"), keys))
    link = third.add(store.url, store.key, f"{here}={there}", "--plain")
    third.catch_up(link)
    done = third.check(link)
    assert "1010 compared, no differences" in done.stdout, done.stdout + done.stderr

    store.s3.delete_object(Bucket=there, Key=keys[1005])
    done = third.check(link)
    assert done.returncode == 1 and "1005 : missing at the destination" in done.stdout and "1 difference" in done.stdout
