"""An idle node lets its data disk and its processor sleep."""
import ctypes
import glob
import json
import os
import pathlib
import re
import struct
import time

import pytest
from local import LocalCluster, noise, running, served, wait_until
from process import set_lines

pytestmark = pytest.mark.extended

MIB = 1 << 20
WAKEUPS_PER_S_MAX = 8  # of each thread: one that polls every 100 ms is above this
GRPC_TIMERS = ("grpc_global_tim", "timer_manager")  # these threads wake more often the more cores there are


class Touches:
    """What is opened, read, listed or changed below some folders, by inotify."""

    ALL_EVENTS = 0xFFF

    def __init__(self, folders):
        libc = ctypes.CDLL(None, use_errno=True)
        self.fd = libc.inotify_init1(os.O_NONBLOCK)
        assert self.fd >= 0, os.strerror(ctypes.get_errno())
        paths = [path for folder in folders for path, _, _ in os.walk(folder)]
        self.folders = {libc.inotify_add_watch(self.fd, path.encode(), self.ALL_EVENTS): path for path in paths}
        assert -1 not in self.folders, os.strerror(ctypes.get_errno())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.close(self.fd)

    def take(self):
        """The paths that were touched since the last call."""
        paths = set()
        while True:
            try:
                events = os.read(self.fd, 1 << 16)
            except BlockingIOError:
                return paths
            while events:
                watch, _, _, size = struct.unpack_from("iIII", events)
                paths.add(os.path.join(self.folders.get(watch, "?"), events[16:16 + size].rstrip(b"\0").decode()))
                events = events[16 + size:]

    def wait_for_quiet(self, seconds, within):
        began = last = time.monotonic()
        while time.monotonic() - last < seconds:
            time.sleep(0.5)
            if touched := self.take():
                last = time.monotonic()
                assert last - began < within, f"still touched: {sorted(touched)}"


def wakeups(pid):
    """By thread."""
    texts = {path: path.read_text() for path in pathlib.Path(f"/proc/{pid}/task").glob("*/status")}
    return {path: int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", text, re.MULTILINE)[1])
            for path, text in texts.items() if text.split()[1] not in GRPC_TIMERS}


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("idle", settings=['snapshot_interval = "1m"']))


@pytest.fixture
def one(request):
    yield from running(request, LocalCluster("idle-one", nodes=1, settings=['scrub_interval = "1h"']))


# Longer than the pause of each job that looks at disks; and longer than snapshot_interval, too.
@pytest.mark.parametrize("quiet_s", [20, pytest.param(75, marks=pytest.mark.long)])
def test_an_idle_node_leaves_its_data_folder_alone_and_still_misses_it(three, quiet_s):
    s3 = three.client(1)
    served(s3.create_bucket, Bucket="idle")
    for n, size in enumerate([100, 50_000, 3 * MIB]):
        served(s3.put_object, Bucket="idle", Key=str(n), Body=os.urandom(size))
    folders = [os.path.join(three.dir, f"node{k}", "data") for k in three.nodes]
    with Touches(folders) as touches:
        # The object log and a snapshot follow the last write, each within a minute.
        touches.wait_for_quiet(quiet_s, within=300)

        def sleeps():
            before, began = wakeups(three.pid(1)), time.monotonic()
            time.sleep(5)
            most = max(count - before.get(thread, 0) for thread, count in wakeups(three.pid(1)).items())
            return most / (time.monotonic() - began) < WAKEUPS_PER_S_MAX

        wait_until("node 1 seldom wakes", sleeps)

        def is_watched_without_its_disk():
            touches.take()
            return three.status(1)["healthy"] and three.metrics(1) and not touches.take()

        wait_until("status and metrics need no disk", is_watched_without_its_disk)

    for path in glob.glob(os.path.join(folders[2], "segments", "*.seg")):
        os.remove(path)
    wait_until("node 3 has replaced its deleted files", lambda: json.loads(three.covey(3, "repair", "status", "--json").stdout)["repaired"] > 0)
    os.rename(folders[1] + "/segments", folders[1] + "/away")
    wait_until("the folder of node 2 is missed", lambda: "disk-missing" in three.problems(1))
    os.rename(folders[1] + "/away", folders[1] + "/segments")
    three.wait_healthy()


@pytest.mark.long
def test_scrub_hours_that_are_too_few_for_the_data_are_a_problem(one):
    s3 = one.client(1, timeout=120)
    served(s3.create_bucket, Bucket="much")
    # A minute a day is 2.5 s of each interval, in which the scrub reads 160 MiB at most.
    for n in range(11):
        served(s3.put_object, Bucket="much", Key=str(n), Body=noise(16 * MIB))

    def problem_with(hours):
        set_lines(os.path.join(one.dir, "node1", "covey.toml"), scrub_hours=f'"{hours}"')
        assert one.covey(1, "reload").returncode == 0
        return lambda: one.problems(1).get("scrub-hours-too-few")

    problem = wait_until("it is told", problem_with("03:00-03:01"))
    assert problem["severity"] == "warning" and "scrub_hours" in problem["what"]
    still = problem_with("03:00-04:00")
    wait_until("it is over", lambda: not still())
