"""Clients never see that a bucket compresses. Most other tests send compressible bodies, too (`pattern`)."""
import gzip
import random
import subprocess

import pytest
from helpers import MIB, crc32, fails, md5, pattern, read


def mixed(size):
    """Stretches that compress and that do not, which end within frames and blocks."""
    rng = random.Random(size)
    return b"".join(pattern(900_001, n) + rng.randbytes(400_001) for n in range(size // 1_300_000 + 1))[:size]


@pytest.mark.parametrize("size", [200, 4096, 65_521, 3 * MIB])
def test_sizes_digests_and_ranges_are_those_of_the_clients_bytes(s3, other, bucket, size):
    body = mixed(size)
    s3.put_object(Bucket=bucket, Key="k", Body=body, ChecksumAlgorithm="CRC32")
    head = other.head_object(Bucket=bucket, Key="k", ChecksumMode="ENABLED")
    assert (head["ContentLength"], head["ETag"], head["ChecksumCRC32"]) == (size, f'"{md5(body)}"', crc32(body))
    assert other.list_objects_v2(Bucket=bucket)["Contents"][0]["Size"] == size
    rng = random.Random(size)
    for _ in range(10):
        first, last = sorted(rng.choices(range(size), k=2))
        assert read(other, bucket, "k", Range=f"bytes={first}-{last}") == body[first:last + 1]


def zstd(data):
    return subprocess.run(["zstd", "-1", "--no-compress-literals"], input=data, capture_output=True, check=True).stdout


@pytest.mark.parametrize(("encoding", "compress"), [("zstd", zstd), ("gzip", lambda data: gzip.compress(data, 0))])
@pytest.mark.parametrize("size", [2000, 200_000])
def test_a_compressed_file_comes_back_as_it_was_sent(s3, other, bucket, encoding, compress, size):
    # These files still compress, so the stored frame contains the user's frame.
    body = compress(bytes(random.Random(size).choices(b"acgt", k=size)))
    s3.put_object(Bucket=bucket, Key="file.zst", Body=body, ContentEncoding=encoding)
    answer = other.get_object(Bucket=bucket, Key="file.zst")
    assert (answer["Body"].read(), answer["ContentEncoding"]) == (body, encoding)


def test_part_copies_count_the_clients_bytes(s3, other, bucket):
    body = mixed(7 * MIB)
    s3.put_object(Bucket=bucket, Key="source", Body=body)
    at = {"Bucket": bucket, "Key": "parts"}
    at["UploadId"] = s3.create_multipart_upload(**at)["UploadId"]

    def copy(number, first, last):
        done = s3.upload_part_copy(**at, PartNumber=number, CopySource=f"{bucket}/source", CopySourceRange=f"bytes={first}-{last}")
        return {"PartNumber": number, "ETag": done["CopyPartResult"]["ETag"]}

    parts = [copy(1, 1_500_000, len(body) - 1), copy(2, 70_000, 70_099)]
    with fails(("InvalidRange", "InvalidArgument")):
        copy(3, 0, len(body))
    s3.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})
    s3.delete_object(Bucket=bucket, Key="source")
    assert read(other, bucket, "parts") == body[1_500_000:] + body[70_000:70_100]
    assert read(other, bucket, "parts", PartNumber=2) == body[70_000:70_100]
