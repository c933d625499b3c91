"""Nodes with a second data disk that a test can ruin: ext4 on a loop device. It needs root."""
import fcntl
import glob
import json
import os
import struct
import subprocess

import pytest
from local import served, wait_until
from process import set_lines

EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
MIB = 1 << 20


def mount_second_disk(cluster, name="second"):
    """An empty one. The image is sparse, and larger than the first disk, so that new blocks go there."""
    disk = os.path.join(cluster.dir, name)
    if os.geteuid() != 0:
        pytest.skip("only root can mount a disk")
    if disk in cluster.mounts:
        unplug(cluster, disk)
    image, space = disk + ".img", os.statvfs(cluster.dir)
    with open(image + ".new", "wb") as file:
        file.truncate(2 * space.f_blocks * space.f_frsize)
    os.replace(image + ".new", image)
    os.makedirs(disk, exist_ok=True)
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


def unplug(cluster, disk):
    subprocess.run(["umount", "-l", disk], check=True)
    cluster.mounts.remove(disk)


def zero(path):
    """In place, and with the same size."""
    with open(path, "r+b") as file:
        size = os.path.getsize(path)
        file.truncate(0)
        file.truncate(size)
        os.fsync(file.fileno())


def make_unopenable(path):
    """Even for root. The file is kept as PATH.kept."""
    os.rename(path, path + ".kept")
    os.symlink(os.path.basename(path), path)


class TwoDisks:
    """A cluster in which every node keeps its blocks on a second disk, and the objects that it holds."""

    def __init__(self, cluster, coded):
        self.cluster, self.coded, self.bodies = cluster, coded, {}
        cluster.kill_all()
        for k in cluster.nodes:
            self.replace_disk(k)
        cluster.start_together(cluster.nodes)
        cluster.wait_healthy()
        served(cluster.client(1).create_bucket, Bucket="data")
        if coded:
            assert cluster.covey(1, "class", "set", "STANDARD_IA", "--coded").returncode == 0

    def disk(self, k):
        return os.path.join(self.cluster.dir, f"second{k}")

    def segments(self, k):
        return sorted(glob.glob(f"{self.disk(k)}/covey/segments/*.seg"))

    def replace_disk(self, k):
        """REQUIRES: the node is stopped."""
        node = os.path.join(self.cluster.dir, f"node{k}")
        os.makedirs(mount_second_disk(self.cluster, f"second{k}") + "/covey/segments")
        set_lines(f"{node}/covey.toml", data_dirs=f'["{node}/data", "{self.disk(k)}/covey"]')

    def fill(self, count):
        """Returns when every node has its copies or its share of them, and nothing more."""
        s3 = self.cluster.client(1, timeout=120)
        for _ in range(count):
            key, body = str(len(self.bodies)), os.urandom(2 * MIB)
            served(s3.put_object, Bucket="data", Key=key, Body=body, StorageClass="STANDARD_IA")
            self.bodies[key] = body
        stored = sum(map(len, self.bodies.values())) * (1.5 if self.coded else 3)

        def has_settled():
            used = sum(self.cluster.metrics(k)["block_used_bytes"] for k in self.cluster.nodes)
            return stored <= used <= stored * 1.1 and self.cluster.status(1).get("fully_replicated")

        wait_until("the objects have their final form", has_settled, 300, pause=0.5)

    def check(self, k):
        """What `covey node check` says of node K."""
        done = self.cluster.covey(k, "node", "check", f"node{k}", "--json", timeout=120)
        return json.loads(done.stdout or "{}")

    def repair(self, k, command):
        return json.loads(self.cluster.covey(k, "repair", command, "--json").stdout)

    def scrub(self, k):
        passes = self.repair(k, "start")["passes"]
        wait_until("the scrub ends", lambda: self.repair(k, "status")["passes"] > passes, 300, pause=0.3)

    def wipe_when_approved(self, k):
        """The first approval has to be true."""
        wait_until(f"node {k} may be unplugged", lambda: self.check(k).get("safe"), 300, pause=0.3)
        self.cluster.wipe(k)

    def read_all(self, k):
        s3 = self.cluster.client(k, timeout=120)
        for key, body in self.bodies.items():
            assert served(s3.get_object, Bucket="data", Key=key)["Body"].read() == body, key

    def replace(self, k):
        """The wiped node returns with empty disks, and takes its old place."""
        self.replace_disk(k)
        self.cluster.start(k)

        def is_member():
            shown = self.cluster.status(k)
            return shown.get("healthy") and not shown["layout"]["changing"] and any(n["self"] and n["member"] for n in shown["nodes"])

        wait_until(f"node {k} is a member again", is_member, 300, pause=0.5)
