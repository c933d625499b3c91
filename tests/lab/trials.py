"""What happens on the lines of a Lab. Each trial returns its figures: tests judge them, and tests/bench/lines prints them."""
import io
import os
import shutil
import statistics
import tempfile
import threading
import time

import boto3.s3.transfer
import botocore.exceptions

FILE_BYTES = 20_000_000
PROBE_S_MAX = 900
FAILURES = (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError)


class Probe(threading.Thread):
    """A small request at a site, again and again. `ask` gets a client and the request's number."""

    def __init__(self, lab, site, ask, pause_s=0.5):
        super().__init__(daemon=True)
        self.lab, self.site, self.ask, self.pause_s = lab, site, ask, pause_s
        self.client, self.times, self.failures, self.over = lab.client(), [], [], threading.Event()
        self.start()

    def run(self):
        end = time.monotonic() + PROBE_S_MAX
        with self.lab.inside(self.site):
            while not self.over.wait(self.pause_s) and time.monotonic() < end:
                began = time.monotonic()
                try:
                    self.ask(self.client, len(self.times))
                except FAILURES as error:
                    self.failures.append(str(error))
                self.times.append(time.monotonic() - began)

    def end(self):
        self.over.set()
        self.join()
        return {"requests": len(self.times), "failures": self.failures,
                "median_ms": round(1000 * statistics.median(self.times or [0])), "max_ms": round(1000 * max(self.times or [0]))}


def put(lab, site, key, body):
    with lab.inside(site):
        lab.client(tries=5).put_object(Bucket=lab.bucket, Key=key, Body=body)


def get(lab, site, key):
    with lab.inside(site):
        return lab.client().get_object(Bucket=lab.bucket, Key=key)["Body"].read()


def upload(lab, files, up_mbit, body=None):
    """Files of 20 MB as `aws s3 cp` sends them (parts of 8 MiB, 10 at once, 60 s of patience), but with one try."""
    body, problems = body or os.urandom(FILE_BYTES), set()
    put(lab, 0, "small", b"x" * 4000)
    lab.shape(up_mbit)
    gets = Probe(lab, 0, lambda s3, _: s3.get_object(Bucket=lab.bucket, Key="small")["Body"].read())
    status = Probe(lab, 0, lambda *_: problems.update(one["kind"] for one in lab.status(0)["problems"]), pause_s=10)
    config = boto3.s3.transfer.TransferConfig(preferred_transfer_client="classic")
    before, began = lab.sent()[0], time.monotonic()
    with lab.inside(0), boto3.s3.transfer.create_transfer_manager(lab.client(), config) as manager:
        for future in [manager.upload(io.BytesIO(body), lab.bucket, f"file{n}") for n in range(files)]:
            future.result()
    seconds = time.monotonic() - began
    small, _ = gets.end(), status.end()
    time.sleep(20)  # a copy that is missing counts as owed after 15 s
    lab.wait_healthy()
    sent = lab.sent()[0] - before
    lab.shape(0, round_trip_ms=0)
    return {"seconds": round(seconds), "share_of_line": round(files * FILE_BYTES * 8 / seconds / (up_mbit * 1e6), 2),
            "bytes_sent_per_byte": round(sent / (files * FILE_BYTES), 3), "small_gets": small, "problems": sorted(problems),
            "whole": all(get(lab, site, f"file{n}") == body for site in lab.sites for n in range(files))}


def idle(lab, minutes):
    """Megabytes a day that the busiest site sends, by each minute. Another program uses the disk meanwhile."""
    lab.shape(10)
    time.sleep(90)  # until the nodes know that the others are distant
    rates = []
    for _ in range(minutes):
        before = lab.sent()
        with tempfile.TemporaryFile(dir=lab.dir) as other:
            os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(lab.dir).free // 50)
            time.sleep(30)
        time.sleep(30)
        rates.append(round(max(now - then for now, then in zip(lab.sent(), before)) * 1440 / 1e6, 1))
    return {"mb_a_day": rates}


def flap(lab, outages_s):
    """The third site loses its line again and again, while the two others write in all usual ways."""
    with lab.inside(0):
        lab.client().create_bucket(Bucket="versions")
        lab.client().put_bucket_versioning(Bucket="versions", VersioningConfiguration={"Status": "Enabled"})
    lab.shape(10)

    def in_parts(s3, key):
        upload = {"Bucket": lab.bucket, "Key": key}
        upload["UploadId"] = s3.create_multipart_upload(**upload)["UploadId"]
        part = {"PartNumber": 1, "ETag": s3.upload_part(**upload, PartNumber=1, Body=b"x" * 500)["ETag"]}
        s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [part]})

    writers = {
        "small": lambda s3, key: s3.put_object(Bucket=lab.bucket, Key=key, Body=b"x" * 500),
        "block": lambda s3, key: s3.put_object(Bucket=lab.bucket, Key=key, Body=os.urandom(30_000)),
        "conditional": lambda s3, key: s3.put_object(Bucket=lab.bucket, Key=key, Body=b"x" * 500, IfNoneMatch="*"),
        "versioned": lambda s3, key: s3.put_object(Bucket="versions", Key=key, Body=b"x" * 500),
        "multipart": in_parts,
    }

    def probe(site, name):
        return Probe(lab, site, lambda s3, n: writers[name](s3, f"{name}-{site}-{n}"), pause_s=0.1)

    probes = {f"{name} at site {site}": probe(site, name) for site in (0, 1) for name in writers}
    for outage in outages_s:
        time.sleep(8)
        lab.lines[2].off = 1
        time.sleep(outage)
        lab.lines[2].off = 0
    time.sleep(8)
    return {name: probe.end() for name, probe in probes.items()}


def catch_up(lab, files, **settings):
    """The third site returns and lacks so many files. Its reader wants 3 MB of them, and the first site writes."""
    lab.kill(2)
    body = os.urandom(3_000_000)
    for n in range(files):
        put(lab, 0, f"missed{n}", os.urandom(FILE_BYTES))
    put(lab, 0, "wanted", body)
    for site in lab.sites:
        lab.configure(site, **settings)
    for site in (0, 1):
        lab.covey(site, "reload", check=True)
    lab.shape(10)
    writes = Probe(lab, 0, lambda s3, n: s3.put_object(Bucket=lab.bucket, Key=f"new{n}", Body=b"x" * 500))
    lab.start(2)
    time.sleep(15)
    before, began = lab.sent(), time.monotonic()
    time.sleep(15)
    repair_mbit = [round((now - then) * 8e-6 / (time.monotonic() - began), 1) for now, then in zip(lab.sent()[:2], before)]
    began = time.monotonic()
    whole = get(lab, 2, "wanted") == body
    read_s = round(time.monotonic() - began, 1)
    return {"repair_mbit": repair_mbit, "read_s": read_s, "whole": whole, "healthy": lab.status(2)["healthy"], "writes": writes.end()}
