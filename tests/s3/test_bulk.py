"""Bulk uploads: a PUT of a tar archive that becomes many objects."""
import bz2
import gzip
import io
import lzma
import os
import subprocess
import tarfile

import pytest
import requests
from awscrt.checksums import crc32c
from minio.commonconfig import SnowballObject, Tags

from accounts import document
from conftest import ALT, ENDPOINTS, REGION, minio_client
from helpers import fails, md5, pattern, read
from wire import Wire

EXTRACT = {"snowball-auto-extract": "true"}
EXTRACT_HEADER = ("x-amz-meta-snowball-auto-extract", "true")
IGNORE_ERRORS = {"minio-snowball-ignore-errors": "true"}
END = bytes(1024)
FILES = {f"size/{size}": pattern(size, size) for size in (0, 1, 512, 4096, 4097, 524_288, 524_289, 2_500_000, 7)}


def entry(name, data=b"", headers=(), style=tarfile.PAX_FORMAT, **fields):
    info = tarfile.TarInfo(name)
    info.size, info.pax_headers = len(data), {f"minio.metadata.{header}": value for header, value in headers}
    for field, value in fields.items():
        setattr(info, field, value)
    return info.tobuf(style) + data + bytes(-len(data) % 512)


def archive(files, **options):
    return b"".join(entry(name, data, **options) for name, data in files.items()) + END


def upload(s3, bucket, tar, metadata=None, **options):
    """The numbers of extracted and of skipped entries."""
    reply = s3.put_object(Bucket=bucket, Key="upload.tar", Body=tar, Metadata=EXTRACT | (metadata or {}), **options)
    assert reply["ETag"] == f'"{md5(tar)}"'
    return tuple(int(reply["ResponseMetadata"]["HTTPHeaders"][f"x-covey-{name}"]) for name in ("extracted", "skipped"))


def contents(s3, bucket):
    listed = s3.list_objects_v2(Bucket=bucket).get("Contents", [])
    found = {one["Key"]: read(s3, bucket, one["Key"], ChecksumMode="ENABLED") for one in listed}
    assert [one["ETag"].strip('"') for one in listed] == [md5(data) for data in found.values()]
    return found


def piped(*command):
    return lambda data: subprocess.run(command, input=data, capture_output=True, check=True).stdout


def s2_stream(data, block=None):
    """One chunk: `block` is its compressed form."""
    crc = crc32c(data)
    body = (((crc >> 15 | crc << 17) + 0xa282ead8) % 2**32).to_bytes(4, "little") + (block or data)
    return b"\xff\x06\0\0S2sTwO" + bytes([block is None]) + len(body).to_bytes(3, "little") + body


@pytest.mark.parametrize("compression", [False, True])
def test_minio_py(other, bucket, compression):
    files = FILES | {f"many/{n}": b"%d" % n for n in range(300)}
    tags = Tags.new_object_tags()
    tags["set"] = "train"
    objects = [SnowballObject(key, data=io.BytesIO(data), length=len(data)) for key, data in files.items()]
    minio_client().upload_snowball_objects(bucket, objects, metadata={"model": "v2"}, tags=tags, compression=compression)
    assert contents(other, bucket) == files
    head = other.head_object(Bucket=bucket, Key="many/7")
    assert (head["Metadata"], head["ContentType"]) == ({"model": "v2"}, "binary/octet-stream")
    assert other.get_object_tagging(Bucket=bucket, Key="many/7")["TagSet"] == [{"Key": "set", "Value": "train"}]


@pytest.mark.parametrize("compress", [gzip.compress, bz2.compress, piped("zstd"), piped("lz4"), s2_stream], ids=["gzip", "bzip2", "zstd", "lz4", "s2"])
def test_compressed_archives_are_verified(s3, bucket, compress):
    files = {"random": os.urandom(300_000), "zeros": bytes(700_000)}
    tar = archive(files)
    packed = compress(tar[:1000]) + compress(tar[1000:])
    with fails("IncompleteBody", 400):
        upload(s3, bucket, packed[:-2])
    with fails("BadRequest", 400):
        upload(s3, bucket, packed[:100_000] + bytes([packed[100_000] ^ 1]) + packed[100_001:])
    with fails("BadRequest", 400):
        upload(s3, bucket, packed + bytes(200_000) + packed)
    assert contents(s3, bucket) == {}
    for padding in (0, 1, 3, 4, 200_000):
        assert upload(s3, bucket, packed + bytes(padding)) == (2, 0)
    assert contents(s3, bucket) == files


def test_s2_copies_and_repeats(s3, bucket):
    # 512 bytes: a literal of 2, copies of 4, 64 and 64, and repeats of 4, 108 and 266.
    block = b"\x80\x04" + b"\x04ab" + b"\x01\x02" + b"\xfe\x02\0" + b"\xff\x04\0\0\0" + b"\x01\0" + b"\x15\0\x64" + b"\x19\0\x06\0"
    upload(s3, bucket, s2_stream(entry("k", size=512)) + s2_stream(b"ab" * 256, block) + s2_stream(END))
    assert contents(s3, bucket) == {"k": b"ab" * 256}


@pytest.mark.parametrize("style", [tarfile.PAX_FORMAT, tarfile.GNU_FORMAT])
def test_names_stay_keys(s3, bucket, style):
    names = ["BZh9", "a/.../b", "..a", "._fork", "c:\\d", " +%41&<\n", "caf\u00e9", "cafe\u0301", "日本/" + "x" * 1017]
    files = {name: name.encode() for name in names}
    upload(s3, bucket, archive(files, style=style))
    assert contents(s3, bucket) == files


def test_names_are_normalized(s3, bucket, tmp_path):
    (tmp_path / "set").mkdir()
    (tmp_path / "set/f").write_bytes(b"f")
    upload(s3, bucket, piped("tar", "-c", "-C", tmp_path, "set/.")(b""))
    upload(s3, bucket, archive({"a//1": b"1", "/a/2": b"2", "././a/./3": b"3", "a/x/../4": b"4"}))
    upload(s3, bucket, archive({"/5": b"5"}), {"minio-snowball-prefix": "/./a//"})
    with fails("InvalidArgument", 400):
        upload(s3, bucket, archive({"x/../../6": b""}), {"minio-snowball-prefix": "a"})
    assert contents(s3, bucket) == {"set/": b"", "set/f": b"f"} | {f"a/{n}": b"%d" % n for n in range(1, 6)}


def test_the_normalized_key_is_authorized(s3, alt, bucket):
    allowed, denied = ({"Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/{keys}"} for keys in ("team/*", "team/closed/*"))
    s3.put_bucket_policy(Bucket=bucket, Policy=document(allowed, denied | {"Effect": "Deny"}))
    for name in ("team/../elsewhere", "team/./closed/a", "team//closed/a"):
        with fails("AccessDenied", 403):
            upload(alt, bucket, archive({name: b""}))
    upload(alt, bucket, archive({"/team/a": b""}))
    assert contents(s3, bucket) == {"team/a": b""}


@pytest.mark.parametrize("sent", [None, "application/octet-stream", "application/x-tar", "Application/GZIP; a=b", "application/x-www-form-urlencoded",
                                  "image/webp"])
def test_content_types(s3, bucket, sent):
    by_extension = {"a.JPG": "image/jpeg", "b.json": "application/json", "c.jpg/d": "binary/octet-stream"}
    tar = entry("own.jpg", headers=[("Content-Type", "text/plain")]) + entry("meta.png", headers=[("X-Amz-Meta-A", "1")])
    upload(s3, bucket, tar + archive(dict.fromkeys(by_extension, b"")), **{"ContentType": sent} if sent else {})
    expected = {key: sent if sent == "image/webp" else kind for key, kind in (by_extension | {"meta.png": "image/png"}).items()}
    assert {key: s3.head_object(Bucket=bucket, Key=key)["ContentType"] for key in contents(s3, bucket)} == expected | {"own.jpg": "text/plain"}


@pytest.mark.parametrize("compressor", ["gzip", "bzip2", "zstd", "lz4"])
def test_an_archive_of_bsdtar(s3, bucket, tmp_path, compressor):
    (tmp_path / "f").write_bytes(b"data")
    upload(s3, bucket, piped("bsdtar", "-c", f"--{compressor}", "-f", "-", "-C", tmp_path, ".")(b""))
    assert contents(s3, bucket) == {"f": b"data"}


@pytest.mark.parametrize("style", ["gnu", "posix"])
@pytest.mark.parametrize("start", [b"", b"data"])
def test_an_archive_of_gnu_tar(s3, bucket, tmp_path, style, start):
    (tmp_path / "dir").mkdir()
    (tmp_path / "dir/sparse ä").write_bytes(start)
    os.truncate(tmp_path / "dir/sparse ä", 1 << 20)
    (tmp_path / "link").symlink_to("/etc/hostname")
    tar = piped("tar", "-cS", f"--format={style}", "-C", tmp_path, ".")(b"")
    assert upload(s3, bucket, tar) == (2, 1)
    assert upload(s3, bucket, tar, {"minio-snowball-prefix": "in", "minio-snowball-ignore-dirs": "true"}) == (1, 1)
    data = start.ljust(1 << 20, b"\0")
    assert contents(s3, bucket) == {"dir/": b"", "dir/sparse ä": data, "in/dir/sparse ä": data}


def test_a_bad_archive_changes_nothing(s3, wire, bucket):
    s3.put_object(Bucket=bucket, Key="a", Body=b"old")
    tar = archive({"a": b"new", "b": b"x" * 600})
    for size in (0, 100, 513, 1024, 1100, 1536, 2000, 2200, 2560):
        with fails("IncompleteBody", 400):
            upload(s3, bucket, tar[:size])
    for bad in (b"text" * 500, lzma.compress(tar), tar + tar, tar[:1024] + b"?" + tar[1025:], piped("zstd", "--long=27")(tar),
                entry("a", pax_headers={"comment": "x" * 300_000}) + END, entry("a/", b"content") + END, entry("dump", type=b"D") + END,
                entry("a", bytes(300_000), pax_headers={"SCHILY.realsize": "0"}) + END):
        with fails("BadRequest", 400):
            upload(s3, bucket, bad)
    assert wire.request("PUT", f"/{bucket}/t", headers=[EXTRACT_HEADER], body=tar, payload="0" * 64).code == "XAmzContentSHA256Mismatch"
    assert upload(s3, bucket, END) == (0, 0)
    assert contents(s3, bucket) == {"a": b"old"}


def test_minio_go_needs_no_end_marker(s3, wire, bucket):
    headers = [EXTRACT_HEADER, ("user-agent", "MinIO (linux; amd64) minio-go/v7.0.90")]
    statuses = [wire.request("PUT", f"/{bucket}/t", headers=headers, body=(entry("a") + entry("b"))[:size]).status for size in (0, 512, 600)]
    assert (statuses, contents(s3, bucket)) == ([200, 200, 400], {"a": b""})


def test_limits(s3, wire, bucket):
    for tar in (entry("a", b"1") + entry("b", size=5 << 30), gzip.compress(entry("a") * 1000) * 201):
        with fails("EntityTooLarge", 400):
            upload(s3, bucket, tar)
    assert wire.request("PUT", f"/{bucket}/t", headers=[EXTRACT_HEADER], length=6 << 30).code == "EntityTooLarge"
    assert contents(s3, bucket) == {}


def test_bad_entries_are_named_or_skipped(s3, bucket):
    bad = [entry("../up"), entry("k" * 1025), entry("caf\udce9"), entry("n\0ül"), entry("hard", type=tarfile.LNKTYPE, linkname="good"),
           entry("split", headers=[("Content-Type", "a\r\nb: c")]), entry("meta", bytes(600_000), [("X-Amz-Meta-A", "x" * 3000)]),
           entry("acl", headers=[("X-Amz-Acl", "public-read")]), entry("class", headers=[("X-Amz-Storage-Class", "NONE")])]
    for one in bad:
        with fails(("BadRequest", "KeyTooLongError", "InvalidArgument", "MetadataTooLarge", "NotImplemented", "InvalidStorageClass")) as caught:
            upload(s3, bucket, entry("good") + one + END)
        assert caught.match(r"\(entry \S+; 0 objects stored\)")
    assert contents(s3, bucket) == {}
    assert upload(s3, bucket, b"".join(bad) + archive({"good": b"1"}), IGNORE_ERRORS) == (1, len(bad))
    assert contents(s3, bucket) == {"good": b"1"}


def test_headers_of_entries_override_those_of_the_request(s3, bucket):
    own = [("Content-Type", "text/plain"), ("X-Amz-Meta-A", "own"), ("X-Amz-Tagging", "t=1"), ("X-Amz-Storage-Class", "STANDARD_IA")]
    secret = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
    upload(s3, bucket, entry("own", b"1", own) + archive({"plain": b"2"}), {"a": "shared", "b": "shared"}, ContentType="application/x-tar", **secret)
    found = [s3.get_object(Bucket=bucket, Key=key, **secret) for key in ("own", "plain")]
    assert [(one["ContentType"], one["Metadata"], one.get("TagCount"), one.get("StorageClass")) for one in found] == [
        ("text/plain", {"a": "own", "b": "shared"}, 1, "STANDARD_IA"), ("binary/octet-stream", {"a": "shared", "b": "shared"}, None, None)]


def test_order_and_conditions(s3, bucket):
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    upload(s3, bucket, b"".join(entry("k", bytes(size)) for size in (400_000, 9000, 1)) + END)
    with fails("PreconditionFailed", 412):
        upload(s3, bucket, archive({"k": b""}), IfNoneMatch="*")
    assert upload(s3, bucket, archive({"k": b"", "new": b"12"}), IGNORE_ERRORS, IfNoneMatch="*") == (1, 1)
    assert [one["Size"] for one in s3.list_object_versions(Bucket=bucket)["Versions"]] == [1, 9000, 400_000, 2]


def test_each_key_is_authorized(s3, alt, wire, bucket):
    s3.put_bucket_policy(Bucket=bucket, Policy=document({"Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/team/*"}))
    for forbidden in (entry("elsewhere"), entry("team/tagged", headers=[("X-Amz-Tagging", "a=b")])):
        with fails("AccessDenied", 403):
            upload(alt, bucket, entry("team/a") + forbidden + END, IGNORE_ERRORS)
    with fails("AccessDenied", 403):
        upload(alt, bucket, END)
    assert wire.plain("PUT", f"/{bucket}/team/t", headers=[EXTRACT_HEADER], body=archive({"elsewhere": b""})).status == 403
    url = s3.generate_presigned_url("put_object", {"Bucket": bucket, "Key": "t", "Metadata": EXTRACT})
    assert requests.put(url, archive({"a": b""}), headers=dict([EXTRACT_HEADER]), timeout=60).status_code == 403
    # The refusal comes although most of the body is still missing.
    start = entry("elsewhere", bytes(6 << 20))
    assert Wire(ENDPOINTS[0], ALT, REGION).request("PUT", f"/{bucket}/t", headers=[EXTRACT_HEADER], body=start, length=50 << 20).status == 403
    assert contents(s3, bucket) == {}
    files = {"team/a": pattern(6 << 20), "team/b": b"b"}
    upload(alt, bucket, archive(files))
    assert contents(s3, bucket) == files
