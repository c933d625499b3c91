"""What somebody reads who has the disks of a cluster: docs/operate/security.md says it, and here every byte of them is looked at."""
import os
import shutil
import subprocess

import pytest

from local import LocalCluster, running, wait_until
from process import covey

# No compression and no base64 hides them.
WORDS = {what: f"{what}-plain-text-{'x' * 20}".encode() for what in
         ("small", "large", "kms", "client", "part", "copy")}
NAME, TAG = "a-name-that-tells-a-lot", "a-tag-that-tells-a-lot"
CLIENT_KEY = b"the client's own key, 32 bytes.."


def fill(cluster, bucket):
    """Objects of every kind, each with its word in it many times."""
    s3 = cluster.client(1)

    def body(what, size):
        return (WORDS[what] * (size // len(WORDS[what]) + 1))[:size]

    s3.put_object(Bucket=bucket, Key=NAME, Body=body("small", 900), Tagging=f"{TAG}=1")
    s3.put_object(Bucket=bucket, Key="large", Body=body("large", 1_500_000))
    s3.put_object(Bucket=bucket, Key="kms", Body=body("kms", 90_000), ServerSideEncryption="aws:kms", SSEKMSKeyId="testkey-1")
    client = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": CLIENT_KEY}
    s3.put_object(Bucket=bucket, Key="client", Body=body("client", 90_000), **client)
    upload = s3.create_multipart_upload(Bucket=bucket, Key="parts")["UploadId"]
    at = {"Bucket": bucket, "Key": "parts", "UploadId": upload}
    tags = [s3.upload_part(PartNumber=n + 1, Body=body("part", size), **at)["ETag"] for n, size in enumerate((5 << 20, 900))]
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": n + 1, "ETag": tag} for n, tag in enumerate(tags)]}, **at)
    s3.put_object(Bucket=bucket, Key="source", Body=body("copy", 90_000), **client)
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/source", CopySourceSSECustomerAlgorithm="AES256",
                   CopySourceSSECustomerKey=CLIENT_KEY)
    assert s3.get_object(Bucket=bucket, Key="copy")["Body"].read() == body("copy", 90_000)


def found(folder, words):
    """Those of `words` that stand in some file below `folder`."""
    left, seen = set(words), set()
    for at, _, files in os.walk(folder):
        for name in filter(lambda name: os.path.isfile(os.path.join(at, name)), files):  # no sockets
            with open(os.path.join(at, name), "rb") as f:
                data = f.read()
            seen |= {word for word in left - seen if word in data}
    return seen


def test_disks_show_names_but_no_bytes(cluster, bucket):
    fill(cluster, bucket)
    cluster.kill_all()
    secrets = [CLIENT_KEY, cluster.env["AWS_SECRET_ACCESS_KEY"].encode()]
    for k in cluster.nodes:
        node = os.path.join(cluster.dir, f"node{k}")
        assert found(node, [*WORDS.values(), *secrets]) == set(), f"node {k} stores what it should not"
        assert found(node, [NAME.encode(), TAG.encode()]), "this test sees nothing at all"
    cluster.start_together(cluster.nodes)
    cluster.wait_healthy()
    assert cluster.client(2).get_object(Bucket=bucket, Key="large")["Body"].read().startswith(WORDS["large"])


def encrypting_disk(cluster, mebibytes=1500):
    """A file system that can encrypt folders, on the cluster's own: the file that holds it."""
    if not os.path.exists("/sys/fs/ext4/features/encryption"):
        pytest.skip("this kernel does not encrypt folders")
    image = cluster.dir + ".disk"
    with open(image, "wb") as f:
        f.truncate(mebibytes << 20)
    made = shutil.which("mkfs.ext4") and subprocess.run(["mkfs.ext4", "-q", "-O", "encrypt", image], check=False).returncode == 0
    if not made or subprocess.run(["mount", "-o", "loop", image, cluster.dir], capture_output=True, check=False).returncode != 0:
        os.unlink(image)
        pytest.skip("no file system can be mounted here")
    cluster.mounts.append(cluster.dir)
    return image


def test_encrypted_folders_show_nothing(request):
    cluster = LocalCluster("folders", settings=["encrypt_folders = true"], capacity="400MB")
    image = encrypting_disk(cluster)
    try:
        for one in running(request, cluster):
            one.client(1).create_bucket(Bucket="bbb")
            fill(one, "bbb")
            one.kill_all()
            one.start_together(one.nodes)
            one.wait_healthy()
            assert one.client(3).head_object(Bucket="bbb", Key=NAME)["ContentLength"] == 900
            rotated = covey("--config", os.path.join(one.dir, "node1", "covey.toml"), "secret", "rotate")
            assert rotated.returncode == 0, rotated.stderr
            one.kill_all()
            subprocess.run(["umount", one.dir], check=True)  # the kernel forgets the key
            # It does so only after other tests' mount namespaces have released their copy of the mount, too.
            wait_until("the file system is released", lambda: not subprocess.check_output(["losetup", "--associated", image]))
            with open(image, "rb") as f:
                disk = f.read()
            seen = {word for word in [*WORDS.values(), NAME.encode(), TAG.encode()] if word in disk}
            assert seen == set(), "the disk shows what it should not"
            del disk
            subprocess.run(["mount", "-o", "loop", image, one.dir], check=True)
            assert not os.path.exists(os.path.join(one.dir, "node1", "meta", "meta.mdb")), "nobody has given the key yet"
            one.start_together(one.nodes)
            one.wait_healthy()
            assert one.client(3).head_object(Bucket="bbb", Key=NAME)["ContentLength"] == 900
    finally:
        os.unlink(image)
