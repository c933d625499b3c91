"""An S3 store that is not Covey: MinIO, or the one that COVEY_OTHER_STORE names."""
import contextlib
import os
import secrets
import shutil
import subprocess

import boto3
import botocore.config
import pytest

from local import TREE, take_ports, wait_until
from sites import Patient, new_name


class OtherStore:
    def __init__(self, port, access_key, secret_key):
        self.s3_ports, self.key = [int(port)], {"access_key": access_key, "secret_key": secret_key}
        self.s3 = Patient(boto3.client(
            "s3", endpoint_url=f"http://127.0.0.1:{port}", aws_access_key_id=access_key, aws_secret_access_key=secret_key,
            region_name="us-east-1", config=botocore.config.Config(
                s3={"addressing_style": "path"}, request_checksum_calculation="when_required")))

    def bucket(self, versions=False, lock=False):
        name = new_name(f"other-{secrets.token_hex(3)}")
        self.s3.create_bucket(Bucket=name, **({"ObjectLockEnabledForBucket": True} if lock else {}))
        if versions and not lock:
            self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
        return name


@contextlib.contextmanager
def other_store(folder):
    if given := os.environ.get("COVEY_OTHER_STORE"):
        yield OtherStore(*given.split(":", 2))
        return
    program = shutil.which("minio", path=os.pathsep.join([os.path.join(TREE, "build", "minio", "bin"), os.environ["PATH"]]))
    if not program:
        pytest.skip("there is no MinIO: see tests/links/install")
    port, lock = take_ports()
    store = OtherStore(port, "tester", secrets.token_hex(16))
    env = {"MINIO_ROOT_USER": "tester", "MINIO_ROOT_PASSWORD": store.key["secret_key"], "MINIO_BROWSER": "off", "MINIO_UPDATE": "off",
           "HOME": str(folder)}
    with lock, open(folder / "log", "w") as log, subprocess.Popen(
            [program, "server", "--quiet", "--address", f"127.0.0.1:{port}", folder / "data"], env=env, stdout=log, stderr=log) as server:
        try:
            wait_until("MinIO serves", store.s3.list_buckets)
            yield store
        finally:
            server.kill()
