"""Runs s3_bench against a LocalCluster, and compares clusters in turn, so that a change of the machine's speed hits all alike."""
import json
import os
import statistics
import subprocess

import pythonpath  # noqa: F401
from local import TREE

BENCH = os.environ.get("S3_BENCH", os.path.join(TREE, "build", "release", "tests", "bench", "s3_bench"))
# For OpenSSL and for Go. Garage does not use AES. OpenSSL also loses AVX, because the vectors of a Raspberry Pi have 128 bits.
WITHOUT_AES = {"OPENSSL_ia32cap": "~0x1200000200000000:~0xC0210020", "GODEBUG": "cpu.aes=off"}


def load(cluster, **options):
    """What s3_bench prints. The options are its own."""
    options = {"endpoints": ",".join(map(cluster.endpoint, cluster.nodes)), "pids": ",".join(map(str, cluster.pids())), **options}
    done = subprocess.run([BENCH, *(str(word) for name, value in options.items() for word in (f"--{name}", value))],
                          env={**os.environ, **cluster.env}, text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def micros(result):
    """The CPU time of a request, in all nodes together."""
    return 1e6 / result["ops_per_cpu_s"]


def in_turn(rounds, measure, subjects):
    """For each subject, what measure(subject) gave in each round. The order changes from round to round."""
    seen = [[] for _ in subjects]
    for number in range(rounds):
        for k in sorted(range(len(subjects)), reverse=number % 2 == 1):
            seen[k].append(measure(subjects[k]))
    return seen


def compared(before, after):
    """Both medians, and the median and the quartiles of the rounds' ratios."""
    low, middle, high = statistics.quantiles([b / a for a, b in zip(before, after, strict=True)], n=4)
    return f"{statistics.median(before):,.0f} and {statistics.median(after):,.0f}: {middle:.2f} times ({low:.2f} to {high:.2f})"
