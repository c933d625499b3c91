"""Objects of many gibibytes and thousands of parts, in the memory of a small node."""
import pathlib
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from local import LocalCluster, running, served, wait_until

pytestmark = pytest.mark.slow
MIB = 1 << 20
PART = (10 << 30) // 2000 + 1
NOISE = random.Random(1).randbytes(PART + 10_000)


@pytest.fixture
def three(request):
    """Fails if a node ever exceeds its default memory cap."""
    for cluster in running(request, LocalCluster("large", capacity="12GiB", settings=['reclaim_delay = "10s"'])):
        served(cluster.client(1).create_bucket, Bucket="large")
        ended = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            peak = pool.submit(peak_memory, cluster.pids(), ended)
            yield cluster
            ended.set()
    print(f"at most {peak.result() // MIB} MiB in a node")
    assert peak.result() < 256 * MIB


def peak_memory(pids, ended):
    peak = 0
    while not ended.wait(0.1):
        for pid in pids:
            peak = max(peak, int(pathlib.Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0]) * 1024)
    return peak


def part(index):
    return NOISE[index:index + PART]


def assemble(s3, key, parts, send):
    """`send` stores the part with an index, and returns its ETag."""
    upload = {"Bucket": "large", "Key": key, "UploadId": s3.create_multipart_upload(Bucket="large", Key=key)["UploadId"]}
    with ThreadPoolExecutor(4) as pool:
        tags = list(pool.map(lambda index: send(index, **upload, PartNumber=index + 1), range(parts)))
    served(s3.complete_multipart_upload, **upload, MultipartUpload={"Parts": [{"PartNumber": n, "ETag": tag} for n, tag in enumerate(tags, 1)]})


def copy_in_parts(s3, key, parts, step):
    def send(index, **upload):
        span = f"bytes={index * step}-{index * step + PART - 1}"
        return served(s3.upload_part_copy, **upload, CopySource="large/source", CopySourceRange=span)["CopyPartResult"]["ETag"]

    assemble(s3, key, parts, send)


def read_back(s3, key, parts):
    answer = s3.get_object(Bucket="large", Key=key)
    assert answer["ContentLength"] == parts * PART
    assert [index for index in range(parts) if answer["Body"].read(PART) != part(index)] == []


def test_ten_gibibytes_are_uploaded_copied_read_repaired_and_deleted(three):
    s3 = three.client(1, timeout=300, request_checksum_calculation="when_required")
    assemble(s3, "source", 2000, lambda index, **upload: served(s3.upload_part, **upload, Body=part(index))["ETag"])
    copy_in_parts(s3, "copy", 2000, PART)
    for index in range(1, 2000, 37):
        got = s3.get_object(Bucket="large", Key="source", Range=f"bytes={index * PART - 1000}-{index * PART + 999}")
        assert got["Body"].read() == part(index - 1)[-1000:] + part(index)[:1000]
    s3.delete_object(Bucket="large", Key="source")
    for segment in pathlib.Path(three.dir, "node1/data/segments").glob("*.seg"):
        segment.unlink()
    wait_until("the loss is noticed", lambda: three.metrics(1)["block_used_bytes"] < 10 << 30)
    wait_until("node 1 is repaired", lambda: three.metrics(1)["block_used_bytes"] > 10 << 30, seconds=3600, pause=1)
    read_back(s3, "copy", 2000)
    s3.delete_object(Bucket="large", Key="copy")
    wait_until("the space is free", lambda: not any(three.metrics(k)["block_used_bytes"] for k in three.nodes), seconds=900, pause=1)


def test_ten_thousand_part_copies_complete_and_read_back(three):
    s3 = three.client(1, timeout=300)
    s3.put_object(Bucket="large", Key="source", Body=NOISE)
    copy_in_parts(s3, "copy", 10_000, 1)
    read_back(s3, "copy", 10_000)
