"""A folder of 100,000 files, and a file above the limits of CopyObject and of plain zip. One node, to spare the disk."""
import http.client
import os
import subprocess
import time
import zipfile
from concurrent.futures import ThreadPoolExecutor

import pytest
from browsing import Bucket, expect
from local import LocalCluster, running

pytestmark = pytest.mark.long
KEYS = int(os.environ.get("COVEY_KEYS", "100000"))


@pytest.fixture(scope="module")
def cluster(request):
    yield from running(request, LocalCluster("console", nodes=1, capacity="20GiB"))


def test_a_huge_folder_costs_one_request_a_page(cluster, tab, bucket):
    bucket.call("put_bucket_acl", ACL="public-read-write")  # signing would take most of the time

    def fill(first):
        connection = http.client.HTTPConnection("127.0.0.1", cluster.port(1))
        for i in range(first, KEYS, 32):
            connection.request("PUT", f"/{bucket.name}/all/IMG_{i:07}.jpg")
            answer = connection.getresponse()
            assert (answer.read(), answer.status) == (b"", 200)

    with ThreadPoolExecutor(32) as pool:
        list(pool.map(fill, range(32)))
    listings, names, began = [], tab.page.locator(".files .name a"), time.monotonic()
    tab.page.on("request", lambda request: listings.append(request.url) if "list-type" in request.url else None)
    tab.open("files", bucket=bucket.name, folder="all/")
    expect(names).to_have_count(200)
    print(f"the first 200 of {KEYS} names took {time.monotonic() - began:.2f} s")
    tab.click("Show the next 200")
    expect(names.first).to_have_text("IMG_0000200.jpg")
    tab.page.get_by_label("Name begins with").fill(f"IMG_{KEYS - 1:07}")
    tab.click("Find")
    expect(names).to_have_text([f"IMG_{KEYS - 1:07}.jpg"])
    assert len(listings) == 3
    tab.click(bucket.name)
    tab.page.get_by_label("Select all", exact=True).check()
    tab.click("Download")
    tab.shows("A zip file can hold at most 10,000")


@pytest.mark.slow
def test_a_file_above_5_gib_comes_back_and_fits_a_zip(tab, carol):
    bucket, part = Bucket(carol, versions=True), os.urandom(64 << 20)
    bucket.put("part", part)
    upload = {"Key": "model", "UploadId": bucket.call(
        "create_multipart_upload", Key="model", ContentType="x/model", Metadata={"epoch": "7"}, Tagging="kind=best")["UploadId"]}
    parts = [{"PartNumber": n, "ETag": bucket.call("upload_part_copy", PartNumber=n, CopySource=f"{bucket.name}/part", **upload)["CopyPartResult"]["ETag"]}
             for n in range(1, 82)]
    bucket.call("complete_multipart_upload", MultipartUpload={"Parts": parts}, **upload)
    bucket.call("delete_object", Key="model")
    tab.open("files", bucket=bucket.name, deleted="true")
    tab.click("Restore")
    expect(tab.page.locator("body")).to_contain_text("1 file restored", timeout=1_200_000)
    back = bucket.call("head_object", Key="model")
    assert (back["ContentLength"], back["ContentType"], back["Metadata"]) == (81 * len(part), "x/model", {"epoch": "7"})
    assert bucket.call("get_object_tagging", Key="model")["TagSet"] == [{"Key": "kind", "Value": "best"}]
    tab.page.get_by_label("Select all").check()
    path = tab.download().path()
    subprocess.run(["unzip", "-tq", path], check=True)
    archive = zipfile.ZipFile(path)
    with archive.open("model") as model:
        assert all(model.read(len(part)) == part for _ in parts)
    assert archive.read("part") == part
