"""A node that may use only a part of its box: in a cgroup, and under `ulimit -v`."""
import json
import os
import pathlib
from concurrent.futures import ThreadPoolExecutor

import pytest

from cgroups import Cgroups
from local import served
from process import OwnNode, set_lines

MIB = 1 << 20

pytestmark = pytest.mark.skipif("memory_cap" in os.environ.get("COVEY_SET", ""), reason="sanitizers and emulators need more memory")


def doctor_says(node, check):
    [one] = [one for one in json.loads(node.covey("doctor", "--json").stdout)["findings"] if one["check"] == check]
    return one["verdict"], one["what"]


def work(node):
    client = node.client(node.new_key("me"))
    served(client.create_bucket, Bucket="pets")
    body = os.urandom(8 * MIB)

    def write_and_read(number):
        served(client.put_object, Bucket="pets", Key=str(number), Body=body)
        return served(client.get_object, Bucket="pets", Key=str(number))["Body"].read() == body

    with ThreadPoolExecutor(8) as pool:
        assert all(pool.map(write_and_read, range(16)))


@pytest.fixture
def limited():
    def make(*how):
        try:
            return cgroups.limit(*how)
        except OSError as e:
            pytest.skip(f"no cgroup can be made: {e}")

    with Cgroups() as cgroups:
        yield make


def test_defaults_follow_the_cgroup(tmp_path, limited):
    with OwnNode(tmp_path, broadcast="false") as node:
        node.wrapper = [*limited("memory", ("memory.limit_in_bytes", "256M"), ("memory.max", "256M")),
                        *limited("cpu", ("cpu.cfs_quota_us", "100000"), ("cpu.max", "100000"))]
        node.start()
        assert doctor_says(node, "memory") == ("fine", "256 MiB (cgroup limit), of which Covey may use 128 MiB, excluding the page cache")
        assert doctor_says(node, "processors")[1].startswith("1, ")
        names = [task.read_text() for task in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/comm")]
        assert sum(name.startswith("cpu") for name in names) == 1
        work(node)
        set_lines(node.config, memory_cap='"200MiB"')
        assert node.covey("reload").returncode == 0
        assert doctor_says(node, "memory") == ("warning", "256 MiB (cgroup limit), of which Covey may use 200 MiB, excluding the page cache")


@pytest.mark.parametrize("mebibytes", [1024, 2048])
def test_few_addresses(tmp_path, mebibytes):
    """With the threads of a large box, whose usual stacks alone would take all addresses."""
    with OwnNode(tmp_path, broadcast="false", gateway_loops=8) as node:
        node.wrapper = ["prlimit", f"--as={mebibytes * MIB}", f"--stack={64 * MIB}"]
        node.start()
        work(node)
        assert doctor_says(node, "memory")[1].endswith(f"`ulimit -v` allows {mebibytes} MiB of address space")
        assert node.stop() == 0
