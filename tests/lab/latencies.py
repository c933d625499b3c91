"""How long each kind of request waits for other sites. tests/bench/round-trips prints the figures."""
import collections
import concurrent.futures
import contextlib
import os
import threading
import time

KIB = 1 << 10
VERSIONED = "versions"
WARM_UP = 16  # requests of each kind at each site that do not count
READ_EVERY_S = 0.1
LEASES_AFTER_S = 2


class Requests:
    """The kinds of requests at one site. Each takes a key, and later kinds use what earlier ones wrote."""

    def __init__(self, lab):
        self.s3, self.bucket = lab.client(), lab.bucket
        self.etags, self.seconds = {}, 0

    def timed(self, request, **arguments):
        began = time.monotonic()
        answer = request(**({"Bucket": self.bucket} | arguments))
        if "Body" in answer:
            answer["Body"].read()
        self.seconds = time.monotonic() - began
        return answer

    def put(self, key, kib, **more):
        self.etags[key] = self.timed(self.s3.put_object, Key=key, Body=os.urandom(kib * KIB), **more)["ETag"]

    def complete(self, key):
        upload = {"Key": key, "UploadId": self.timed(self.s3.create_multipart_upload, Key=key)["UploadId"]}
        part = self.timed(self.s3.upload_part, **upload, PartNumber=1, Body=os.urandom(16 * KIB))
        self.timed(self.s3.complete_multipart_upload, **upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})

    def basic(self):
        return {
            "PUT 2 KiB": lambda key: self.put(key + "-tiny", 2),
            "PUT 4 KiB": lambda key: self.put(key, 4),
            "DELETE": lambda key: self.timed(self.s3.delete_object, Key=key + "-tiny"),
            "PUT 16 KiB": lambda key: self.put(key + "-block", 16),
            "CopyObject": lambda key: self.timed(self.s3.copy_object, Key=key + "-copy", CopySource=f"{self.bucket}/{key}-block"),
            "CompleteMultipartUpload": lambda key: self.complete(key + "-parts"),
            "GET 4 KiB": lambda key: self.timed(self.s3.get_object, Key=key),
            "HEAD": lambda key: self.timed(self.s3.head_object, Key=key),
            "LIST": lambda key: self.timed(self.s3.list_objects_v2, Prefix=key),
        }

    def all(self):
        return self.basic() | {
            "PUT with If-None-Match": lambda key: self.put(key + "-once", 4, IfNoneMatch="*"),
            "PUT with If-Match": lambda key: self.put(key, 4, IfMatch=self.etags[key]),
            "PUT 4 KiB, versioned": lambda key: self.put(key, 4, Bucket=VERSIONED),
            "DELETE, versioned": lambda key: self.timed(self.s3.delete_object, Key=key, Bucket=VERSIONED),
        }


@contextlib.contextmanager
def steady_readers(lab):
    """Every site lists both buckets again and again. A listing reads all partitions of its bucket, so it keeps all their leases."""
    stop = threading.Event()

    def read(site, s3):
        with lab.inside(site):
            while not stop.wait(READ_EVERY_S):
                for bucket in (lab.bucket, VERSIONED):
                    s3.list_objects_v2(Bucket=bucket, MaxKeys=1)

    with concurrent.futures.ThreadPoolExecutor(len(lab.sites)) as pool:
        readers = pool.map(read, lab.sites, [lab.client() for _ in lab.sites])
        try:
            time.sleep(LEASES_AFTER_S)
            yield
        finally:
            stop.set()
        list(readers)  # raises what a reader raised


def measure(lab, sites, times, only_basic=False, warm_up=WARM_UP, beside=contextlib.nullcontext):
    """Seconds by kind of request. A client at each of the sites makes one request at a time, all in one bucket.

    `beside(lab)` is a context for what else happens meanwhile."""
    if not only_basic:
        with lab.inside(0):
            lab.client().create_bucket(Bucket=VERSIONED)
            lab.client().put_bucket_versioning(Bucket=VERSIONED, VersioningConfiguration={"Status": "Enabled"})
    taken = collections.defaultdict(list)

    def work(site, requests):
        with lab.inside(site):
            for name, request in (requests.basic() if only_basic else requests.all()).items():
                for number in range(-warm_up, times):
                    request(f"{site}/{number}")
                    if number >= 0:
                        taken[name].append(requests.seconds)

    with beside(lab), concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(work, sites, [Requests(lab) for _ in sites]))
    return taken
