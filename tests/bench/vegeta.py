"""Sends S3 requests with Vegeta, an HTTP load generator written in Go. botocore signs them beforehand."""
import hashlib
import json
import os
import pathlib
import subprocess
import tempfile
import time

import botocore.auth
import botocore.awsrequest
import botocore.credentials

MODULE = "github.com/tsenart/vegeta/v12@v12.13.0"
PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "build/bench/bin/vegeta"
PREFIXES = 256
METHODS = {"put": "PUT", "fill": "PUT", "get": "GET", "list": "GET", "delete": "DELETE"}
END_OF_TARGETS = "no targets to attack"


class RequestsFailed(Exception):
    pass


def install():
    if not PROGRAM.exists():
        subprocess.run(["go", "install", MODULE], env=os.environ | {"GOBIN": str(PROGRAM.parent)}, check=True)


def cpu_seconds(pids):
    """Reads the clocks that clock_getcpuclockid(3) would return."""
    return sum(time.clock_gettime(~int(pid) << 3 | 2) for pid in pids)


def targets(server, method, paths, size, folder):
    """Each key gets its own body, because Garage stores identical bodies once."""
    signer = botocore.auth.SigV4Auth(botocore.credentials.Credentials(server.key["access_key"], server.key["secret_key"]), "s3", "us-east-1")
    for number, path in enumerate(paths):
        body = os.urandom(size) if method == "PUT" else b""
        digest = hashlib.sha256(body).hexdigest()
        request = botocore.awsrequest.AWSRequest(method, server.urls[number % len(server.urls)] + path, {"X-Amz-Content-SHA256": digest})
        signer.add_auth(request)
        yield f"{method} {request.url}\n" + "".join(f"{name}: {value}\n" for name, value in request.headers.items()) + "Accept-Encoding: identity\n"
        if body:
            pathlib.Path(folder, str(number)).write_bytes(body)
            yield f"@{number}\n"
        yield "\n"


def run(server, op, size, keys, inflight, seconds):
    """As s3_bench: `fill` and `delete` use each key once, and the other operations repeat."""
    paths = ["/bench?list-type=2"] * len(server.urls) if op == "list" else [f"/bench/{n % PREFIXES:02x}/{size}-{n}" for n in range(keys)]
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        pathlib.Path(folder, "targets").write_text("".join(targets(server, METHODS[op], paths, size, folder)))
        before = cpu_seconds(server.pids)
        subprocess.run(["taskset", "--cpu-list", "1", PROGRAM, "attack", "-targets=targets", "-output=results", "-rate=0", "-max-body=0",
                        f"-workers={inflight}", f"-max-workers={inflight}", f"-duration={seconds}s", f"-lazy={op in ('fill', 'delete')}", "-timeout=120s"],
                       cwd=folder, env={}, check=True)
        cpu = cpu_seconds(server.pids) - before
        report = json.loads(subprocess.run([PROGRAM, "report", "-type=json", "results"], cwd=folder, capture_output=True, check=True).stdout)
    if errors := set(report["errors"]) - {END_OF_TARGETS}:
        raise RequestsFailed(f"{op} at {server.urls}: {errors}")
    done = sum(count for status, count in report["status_codes"].items() if status.startswith("2"))
    return {"ops_per_cpu_s": done / cpu, "mb_per_cpu_s": done * size / 1e6 / cpu,
            "p50_us": report["latencies"]["50th"] / 1000, "p99_us": report["latencies"]["99th"] / 1000}
