"""The stored bytes arrive, or the object is named: from stores that encrypt, that damage bodies, or that pack and unpack them."""
import collections
import gzip
import hashlib
import os
import re

import pytest

from holdings import assert_same, holdings
from proxy import Answer, Proxy
from sites import MIB, put_in_parts

SIZES = {"small": [100], "small part": [100], "whole": [100_000], "parts": [5 * MIB, 1000]}


@pytest.fixture
def proxy(minio):
    with Proxy(minio) as made:
        made.kind = "s3"
        yield made


def fill(minio, bucket, prefix="", **options):
    """Returns the keys."""
    for name, sizes in SIZES.items():
        if "part" in name:
            put_in_parts(minio.s3, bucket, prefix + name, sizes, **options)
        else:
            minio.s3.put_object(Bucket=bucket, Key=prefix + name, Body=os.urandom(sizes[0]), **options)
    return [prefix + name for name in SIZES]


def unproven(state):
    assert state["unproven"] == len(state["some_unproven"])
    return sorted(one["key"] for one in state["some_unproven"])


def damaging(encryption, times):
    """It marks all objects as encrypted, and changes the first byte of a key in its first `times(key)` answers."""
    reads = collections.Counter()

    def answer(request):
        got = request.forward()
        if request.reads_object() and got.status < 300:
            got.headers |= {"x-amz-server-side-encryption": encryption} if encryption else {}
            if got.body and "partNumber" not in request.query and request.headers.get("range", "bytes=0-").startswith("bytes=0-"):
                reads[request.key] += 1
                if reads[request.key] <= times(request.key):
                    got.body = bytes([got.body[0] ^ 1]) + got.body[1:]
        return got

    return answer


@pytest.mark.parametrize("encryption", ["AES256", pytest.param("", marks=pytest.mark.long)])
def test_a_damaged_body_is_read_again_or_named(single, minio, proxy, encryption):
    bucket = minio.bucket()
    _, _, rotten = (fill(minio, bucket, prefix) for prefix in ("good/", "once/", "rotten/"))
    proxy.answer = damaging(encryption, lambda key: {"good": 0, "once": 1, "rotten": 1000}[key.split("/")[0]])
    single.begin(proxy, "--fast")
    single.switch()
    assert unproven(single.wait_for_bodies()) == sorted(rotten)
    here, there = holdings(single.s3_of(minio.key), bucket), holdings(minio.s3, bucket)
    assert len(here) == len(there) and [ours[0].key for ours, theirs in zip(here, there) if ours != theirs] == sorted(rotten)


@pytest.mark.parametrize("encryption", ["AES256", pytest.param("aws:kms", marks=pytest.mark.long)])
def test_a_good_body_comes_although_its_etag_is_no_md5(single, minio, proxy, encryption):
    bucket = minio.bucket()
    keys = fill(minio, bucket)
    for key in ("checksum", "rotten checksum"):
        minio.s3.put_object(Bucket=bucket, Key=key, Body=os.urandom(100_000), ChecksumAlgorithm="CRC32")
    marked = damaging(encryption, lambda key: 1000 if key.startswith("rotten") else 0)

    def answer(request):
        """Every ETag has its digits reversed, so If-Match fails and the node asks again without it."""
        def reverse(text):
            return re.sub(r"\b[0-9a-f]{32}\b", lambda md5: md5[0][::-1], text)

        got = marked(request)
        if "etag" in got.headers:
            got.headers["etag"] = reverse(got.headers["etag"])
        if not request.key:
            got.body = reverse(got.body.decode()).encode()
        return got

    proxy.answer = answer
    single.begin(proxy, "--fast", "--no-way-back")
    single.switch()
    assert unproven(single.wait_for_bodies()) == sorted(["rotten checksum", *(keys if encryption == "AES256" else [])])
    for key in (*keys, "checksum"):
        assert digest_of(single.s3_of(minio.key), bucket, key) == digest_of(minio.s3, bucket, key)


def digest_of(s3, bucket, key, **more):
    got = s3.get_object(Bucket=bucket, Key=key, **more)
    return got.get("ContentEncoding"), hashlib.sha256(got["Body"].read()).hexdigest()


def test_what_minio_encrypts_fits_its_etag(single, minio):
    bucket = minio.bucket()
    fill(minio, bucket, "s3/", ServerSideEncryption="AES256")
    fill(minio, bucket, "kms/", ServerSideEncryption="aws:kms")
    single.begin(minio, "--fast")
    single.switch()
    assert unproven(single.wait_for_bodies()) == []
    assert_same(holdings(single.s3_of(minio.key), bucket), holdings(minio.s3, bucket))


def transcoding(minio, weak):
    """As R2: it unpacks a gzip object unless gzip is accepted, ignoring a range, and packs other answers if it is accepted.

    `weak`: a changed answer has a weak ETag and no length. Some proxies keep the ETag, and send the new length."""
    def answer(request):
        got = request.forward()
        accepts, packed = "gzip" in request.headers.get("accept-encoding", ""), got.headers.get("content-encoding") == "gzip"
        if not request.reads_object() or accepts == packed or (got.status == 206 and not packed):
            return got
        if packed:
            body = gzip.decompress(minio.s3.get_object(Bucket=request.bucket, Key=request.key)["Body"].read())
            got = Answer(200, {name: value for name, value in got.headers.items() if name not in ("content-encoding", "content-range")}, body)
        else:
            got = Answer(got.status, got.headers | {"content-encoding": "gzip"}, gzip.compress(got.body))
        got.headers["content-length"] = len(got.body)
        if weak:
            del got.headers["content-length"]
            got.headers |= {"etag": "W/" + got.headers["etag"]} if "etag" in got.headers else {}
        return got

    return answer


def put_texts(s3, bucket):
    """Returns the keys."""
    keys = []
    for size in (0, 1000, 100_000, 9 * MIB):
        text = os.urandom(size).hex().encode()
        s3.put_object(Bucket=bucket, Key=f"{size}.gz", Body=gzip.compress(text, 1), ContentEncoding="gzip", ContentType="text/plain")
        s3.put_object(Bucket=bucket, Key=f"{size}.txt", Body=text[:100_000], ContentType="text/plain")
        keys += [f"{size}.gz", f"{size}.txt"]
    return keys


@pytest.mark.parametrize("weak", [True, pytest.param(False, marks=pytest.mark.long)], ids=["r2", "proxy"])
def test_gzip_objects_come_as_they_are_stored(single, minio, proxy, weak):
    bucket = minio.bucket()
    keys = put_texts(minio.s3, bucket)
    proxy.answer = transcoding(minio, weak)
    single.begin(proxy, "--fast", "--bandwidth", "64kbit")
    single.switch()
    s3 = single.s3_of(minio.key)
    assert single.reach("the bodies are counted", lambda now: now["counted"])["far_versions"] > 0
    for key in keys[2:]:
        assert digest_of(s3, bucket, key, Range="bytes=10-99") == digest_of(minio.s3, bucket, key, Range="bytes=10-99")
    single.imports("set", "--bandwidth", "unlimited")
    assert unproven(single.wait_for_bodies()) == []
    single.imports("check")
    assert_same(holdings(s3, bucket), holdings(minio.s3, bucket))


def test_a_plain_link_finds_its_gzip_objects_again(single, minio, proxy):
    here, there = single.bucket(versions=False), minio.bucket()
    keys = put_texts(single.s3, here)
    proxy.answer = transcoding(minio, weak=True)
    link = single.add(proxy.url, minio.key, f"{here}={there}", "--plain")
    single.catch_up(link)
    # The largest object has gone in parts, so its ETag differs and the check asks for its headers.
    assert single.check(link).returncode == 0
    minio.s3.put_object(Bucket=there, Key=keys[2], Body=gzip.compress(b"other"), ContentEncoding="gzip")
    done = single.check(link)
    assert done.returncode != 0 and keys[2] in done.stdout
