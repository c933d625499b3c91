"""A data disk without the journal dies under load."""
import itertools
import os
import random

import pytest
from local import LocalCluster, running, served, wait_until
from process import set_lines
from two_disks import kill_disk, mount_second_disk

pytestmark = pytest.mark.long
OBJECTS = 100


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("dead-disk", capacity="1GiB"))


def body_of(number):
    return random.Random(number).randbytes(10_000 if number % 4 else 1_500_000)


@pytest.mark.parametrize("writes", [True, False], ids=["writes", "only reads"])
def test_the_node_keeps_serving_names_the_disk_and_restores_the_copies(three, writes):
    disk, config = mount_second_disk(three), os.path.join(three.dir, "node1", "covey.toml")
    three.kill(1)
    set_lines(config, data_dirs=f'["{three.dir}/node1/data", "{disk}/covey"]')
    three.start(1)
    s3, pid, numbers = three.client(1, timeout=120), three.pid(1), itertools.count()
    served(s3.create_bucket, Bucket="data")

    def put():
        number = next(numbers)
        served(s3.put_object, Bucket="data", Key=str(number), Body=body_of(number))

    def check(number):
        assert served(s3.get_object, Bucket="data", Key=str(number))["Body"].read() == body_of(number)

    def has_all_copies():
        own, other = three.metrics(1), three.metrics(2)
        return own["partitions_incomplete"] == 0 and own["block_used_bytes"] == other["block_used_bytes"]

    for _ in range(OBJECTS):
        put()
    wait_until("node 1 has its copies", has_all_copies)
    assert os.listdir(f"{disk}/covey/segments")
    kill_disk(disk)
    for number in range(OBJECTS):
        if writes:
            put()
        check(number)
    problem = wait_until("the disk is named", lambda: three.problems(2).get("disk-failed"))
    assert (problem["node"], problem["disk"]) == ("node1", f"{disk}/covey")
    wait_until("the copies are restored", has_all_copies)
    assert three.pid(1) == pid and not three.status(1)["healthy"]

    # Node 1 gives up the disk, and the others lose their blocks. Only the restored copies are left.
    three.kill_all()
    set_lines(config, data_dirs=f'["{three.dir}/node1/data"]')
    for k in (2, 3):
        os.rename(f"{three.dir}/node{k}/data/segments", f"{three.dir}/node{k}/lost")
    three.start_together(three.nodes)
    for number in range(next(numbers)):
        check(number)
