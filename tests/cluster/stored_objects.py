"""A bucket, and the digests of the objects that a test has put into it."""
import hashlib
import random
from concurrent.futures import ThreadPoolExecutor

from local import served, wait_until


class StoredObjects:
    def __init__(self, cluster, bucket):
        self.cluster, self.bucket, self.digests, self.bytes = cluster, bucket, {}, 0
        self.s3 = cluster.client(1, timeout=120)
        wait_until("a bucket can be created", lambda: self.s3.create_bucket(Bucket=bucket))

    def remember(self, key, body):
        self.digests[key] = hashlib.sha256(body).digest()
        self.bytes += len(body)

    def reads_all(self, *through):
        def read(key):
            return hashlib.sha256(served(random.choice(clients).get_object, Bucket=self.bucket, Key=key)["Body"].read()).digest()

        clients = [self.cluster.client(k, timeout=120) for k in through]
        with ThreadPoolExecutor(4) as pool:
            assert dict(zip(self.digests, pool.map(read, self.digests), strict=True)) == self.digests
