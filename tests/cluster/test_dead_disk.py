"""A data disk without the journal dies under load."""
import fcntl
import itertools
import os
import random
import struct
import subprocess

import pytest
from local import LocalCluster, running, served, wait_until
from process import set_lines

pytestmark = pytest.mark.long
EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
OBJECTS = 100


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("dead-disk", capacity="1GiB"))


def mount_second_disk(cluster):
    """The image is sparse, and larger than the first disk, so that new blocks go there."""
    image, disk = (os.path.join(cluster.dir, name) for name in ("image", "second"))
    space = os.statvfs(cluster.dir)
    with open(image, "wb") as file:
        file.truncate(2 * space.f_blocks * space.f_frsize)
    os.mkdir(disk)
    if os.geteuid() != 0:
        pytest.skip("only root can mount a disk")
    subprocess.run(["mkfs.ext4", "-q", "-T", "largefile4", "-J", "size=16", image], check=True)
    if subprocess.run(["mount", "-o", "loop,noinit_itable", image, disk], check=False).returncode != 0:
        pytest.skip("this machine has no loop devices")
    cluster.mounts.append(disk)
    return disk


def kill_disk(disk):
    """From now on the file system fails with EIO, as it does when its device is gone."""
    folder = os.open(disk, os.O_RDONLY)
    fcntl.ioctl(folder, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
    os.close(folder)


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
