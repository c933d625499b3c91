"""Builds and runs the Go program in this directory. It needs Go and a download, so only extended and long tests may call it."""
import collections
import fcntl
import functools
import json
import math
import os
import shutil
import subprocess

from linearizable import Verdict
from local import TREE


@functools.cache
def program():
    path = os.path.join(TREE, "build", "porcupine")
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # pytest has several workers
        assert shutil.which("go"), "this test requires Go 1.27 or later; see https://go.dev/doc/install"
        subprocess.run(["go", "build", "-buildvcs=false", "-o", path], cwd=os.path.dirname(__file__), check=True)
    return path


def check(ops, *options):
    """Verdicts by key, like linearizable.check."""
    by_key = collections.defaultdict(list)
    for op in ops:
        by_key[op.key].append({"kind": op.kind, "outcome": op.outcome, "value": op.value, "expected": op.expected,
                               "sent": round(op.sent * 1e9), "answered": None if op.answered == math.inf else round(op.answered * 1e9)})
    verdicts = json.loads(subprocess.check_output([program(), *options], input=json.dumps(by_key), text=True))
    return {key: verdict_of(verdicts[key]["Result"], verdicts[key]["Steps"]) for key in by_key}


def verdict_of(result, steps):
    return Verdict(result == "Ok", result != "Unknown", steps, f"Porcupine's result is {result} after {steps} steps")
