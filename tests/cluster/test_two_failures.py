"""A cluster of five nodes that is set to tolerate two failures."""
import io
import itertools
import json
import os
import random
import statistics
import time

import pytest
from boto3.s3.transfer import TransferConfig

from history import Clients
from load import Load
from local import NO_DISK_WARNING, served, unwrapped, wait_until
from release import RELEASES, built
from stored_objects import StoredObjects

pytestmark = pytest.mark.extended

MIB = 1 << 20
PATIENCE_S = 300
AS_AWS_CLI = TransferConfig(multipart_threshold=8 * MIB, multipart_chunksize=8 * MIB, max_concurrency=2)


class Stored(StoredObjects):
    """The bucket "kept", and the objects that a test has put into it."""

    def __init__(self, cluster):
        super().__init__(cluster, "kept")

    def run(self, *args, node=1):
        done = self.cluster.covey(node, *args, timeout=PATIENCE_S)
        assert done.returncode == 0, done.stdout + done.stderr
        return unwrapped(done.stdout + done.stderr)

    def put(self, key, size, storage_class="STANDARD_IA"):
        body = random.randbytes(size)
        served(lambda: self.s3.upload_fileobj(io.BytesIO(body), "kept", key, {"StorageClass": storage_class}, Config=AS_AWS_CLI))
        self.remember(key, body)

    def used(self):
        return sum(self.cluster.metrics(k)["block_used_bytes"] for k in self.cluster.nodes)

    def wait_used(self, most):
        wait_until(f"the blocks take at most {most / MIB:.0f} MiB", lambda: self.used() <= most, PATIENCE_S, pause=0.5)

    def wait_tolerates_two(self):
        wait_until("any two nodes may fail", lambda: self.cluster.status(1).get("summary", "").startswith("healthy: 5 nodes, tolerates 2 failures"),
                   PATIENCE_S, pause=0.5)


@pytest.fixture
def stored(new_cluster):
    return Stored(new_cluster("two-failures", nodes=5, settings=['reclaim_delay = "10s"', NO_DISK_WARNING]).up())


def test_two_failures_are_promised_only_after_the_conversion(stored):
    cluster = stored.cluster
    stored.run("class", "set", "STANDARD_IA", "--coded")
    for n in range(4):
        stored.put(f"object{n}", 16 * MIB)
    stored.wait_used(1.54 * stored.bytes)
    wait_until("status mentions the option", lambda: "covey layout plan --tolerate 2" in unwrapped(cluster.covey(1, "status").stdout))
    assert cluster.covey(1, "node", "check", "node1", "node2").returncode == 1
    assert "converted to 3+2" in stored.run("layout", "plan", "--tolerate", "2")
    stored.run("class", "pause")
    stored.run("layout", "apply", "--tolerate", "2")
    wait_until("status names the conversion", lambda: "is waiting to be converted to 3+2" in unwrapped(cluster.covey(1, "status").stdout))
    cluster.wait_healthy()
    assert cluster.status(1)["summary"] == "healthy: 5 nodes, tolerates 1 failure"
    refusals = [cluster.covey(1, "node", "check", f"node{a}", f"node{b}") for a, b in itertools.combinations(cluster.nodes, 2)]
    assert any(done.returncode == 1 and "erasure-coded 2+1" in done.stdout for done in refusals)

    stored.run("class", "resume")
    stored.wait_tolerates_two()
    stored.wait_used(1.8 * stored.bytes)
    assert "any two of 5 nodes may fail" in stored.run("status")
    wait_until("two nodes may be shut down", lambda: "node2 and node4: safe to shut down" in cluster.covey(1, "node", "check", "node2", "node4").stdout)
    assert "set to tolerate 2 failures" in stored.run("layout", "apply", "--tolerate", "2")
    refused = cluster.covey(1, "node", "remove", "--yes", "node5")
    assert refused.returncode == 1 and "requires five data nodes" in refused.stderr
    cluster.kill(2, 4)
    stored.reads_all(1, 3, 5)
    cluster.start_together([2, 4])

    stored.run("layout", "apply", "--tolerate", "1", "--yes")
    wait_until("three replicas are left", lambda: cluster.status(1)["layout"]["copies"] == 3, PATIENCE_S)
    stored.wait_used(1.54 * stored.bytes)
    cluster.kill(3)
    stored.reads_all(1, 2, 4, 5)


@pytest.mark.long
def test_large_uploads_take_at_most_1_8_times_their_size(stored):
    stored.run("class", "set", "STANDARD_IA", "--coded")
    stored.run("layout", "apply", "--tolerate", "2")
    for extra in (0, 200_000, 700_000, MIB, 2 * MIB, 4 * MIB):  # the last part
        before, size = stored.used(), 16 * MIB + extra
        stored.put(f"object{extra}", size)
        stored.wait_used(before + 1.8 * size)
        wait_until("nothing is left to encode", lambda: stored.cluster.status(1)["coding"]["to_free_bytes"] == 0)
        print(f"{size / MIB:.2f} MiB take {(stored.used() - before) / size:.3f} times their size")
    stored.cluster.kill(1, 2)
    stored.reads_all(3, 4, 5)


def test_a_cluster_file_sets_the_tolerance(stored, tmp_path):
    file = tmp_path / "cluster.toml"
    file.write_text("[layout]\ntolerate = 3\n")
    assert "tolerate must be 1 or 2" in stored.cluster.covey(1, "apply", str(file)).stderr
    assert "[layout]" not in stored.run("export")
    file.write_text("[layout]\ntolerate = 2\n")
    assert "tolerate = 2, was 1" in stored.run("apply", str(file))
    stored.wait_tolerates_two()
    assert "[layout] tolerate = 2" in stored.run("export")
    file.write_text("prune = true\n[layout]\n")
    assert json.loads(stored.cluster.covey(1, "apply", "--json", str(file)).stdout)["steps"] == []


def check_every_kind_of_request(stored, left, name):
    """Objects are covered by the clients of the history."""
    s3 = stored.cluster.client(left[0])
    served(s3.create_bucket, Bucket=name)
    served(s3.put_bucket_versioning, Bucket=name, VersioningConfiguration={"Status": "Enabled"})
    served(s3.copy_object, Bucket=name, Key="copy", CopySource="kept/coded")
    assert [one["Key"] for one in served(s3.list_object_versions, Bucket=name)["Versions"]] == ["copy"]
    assert len(served(s3.list_objects_v2, Bucket="kept")["Contents"]) == len(stored.digests)
    key = json.loads(stored.cluster.covey(left[1], "key", "create", "--name", name, "--json").stdout)
    served(stored.cluster.client_of(key["access_key"], key["secret_key"], left[2]).list_buckets)
    stored.reads_all(*left)


@pytest.mark.long
def test_any_two_of_five_may_die_or_be_wiped(stored):
    cluster = stored.cluster
    stored.run("layout", "apply", "--tolerate", "2")
    stored.run("class", "set", "STANDARD_IA", "--coded")
    for key, size in {"coded": 17 * MIB, "one block": 600_000, "two blocks": 1_500_000, "small": 2000}.items():
        stored.put(key, size)
    stored.wait_used(2 * stored.bytes)
    stored.put("copied", 3 * MIB, "STANDARD")
    stored.s3.create_bucket(Bucket="history")
    clients = Clients(cluster, "history", seed=2, per_node=1, in_parts=0.1)
    try:
        for dead in itertools.combinations(cluster.nodes, 2):
            stored.wait_tolerates_two()
            cluster.kill(*dead)
            check_every_kind_of_request(stored, [k for k in cluster.nodes if k not in dead], f"without-{dead[0]}-{dead[1]}")
            clients.wait_for(30)
            cluster.start_together(dead)
        stored.wait_tolerates_two()
        cluster.wipe(2)
        cluster.wipe(5)
        stored.reads_all(1, 3, 4)
        cluster.start_together([2, 5])
        stored.wait_tolerates_two()
        cluster.kill(1, 3)  # two of the three that are left hold only what was restored
        stored.reads_all(2, 4, 5)
        cluster.start_together([1, 3])
    finally:
        clients.stop()
    cluster.wait_healthy()
    clients.final_reads(cluster.nodes)
    clients.judge()


@pytest.mark.slow  # the level rises ten minutes after the upgrade
def test_coded_objects_of_the_last_release_are_converted_on_disks_that_are_mostly_full(new_cluster):
    disk_mib = 1600
    old = built(RELEASES[0]["commit"])
    cluster = new_cluster("convert-codes", nodes=5, capacity=f"{disk_mib}MiB", settings=['reclaim_delay = "10s"', NO_DISK_WARNING])
    if not all(cluster.mount_small_disk(f"node{k}/data", disk_mib) for k in cluster.nodes):
        pytest.skip("only root can mount a small disk")
    cluster.program = old
    stored, began = Stored(cluster.up(old)), time.monotonic()

    def fills():
        disks = [os.statvfs(mount) for mount in cluster.mounts]
        return [1 - disk.f_bavail / disk.f_blocks for disk in disks]

    def step(what):
        print(f"{time.monotonic() - began:.0f} s: {what}; {stored.used() / stored.bytes:.3f} times the size; disks",
              " ".join(f"{fill:.0%}" for fill in fills()), flush=True)

    stored.run("class", "set", "STANDARD_IA", "--coded")
    while statistics.mean(fills()) < 0.6:
        for _ in range(10):
            stored.put(f"object{len(stored.digests)}", 16 * MIB)
        stored.wait_used(1.54 * stored.bytes)
    step("written")
    cluster.program = None
    for k in cluster.nodes:
        cluster.kill(k)
        cluster.start(k)
        cluster.wait_healthy()
    wait_until("the level has risen", lambda: cluster.status(1)["layout"]["level"] >= 18, 600 + PATIENCE_S, pause=5)
    stored.s3.create_bucket(Bucket="load")

    def convert(tolerate, is_done):
        stored.run("layout", "apply", "--tolerate", tolerate, "--yes", "--no-wait")
        for k in (2, 5, 1):
            time.sleep(3)
            cluster.kill(k)
            cluster.start(k)
        wait_until(f"the cluster is converted for --tolerate {tolerate}", is_done, PATIENCE_S, pause=0.5)
        step(f"--tolerate {tolerate}")

    with Load(cluster, "load", writers=2, pause=0.5) as load:
        convert("2", lambda: cluster.status(3)["layout"]["any_two_may_fail"])
        cluster.kill(1, 4)
        stored.reads_all(2, 3, 5)
        cluster.start_together([1, 4])
        cluster.wait_healthy()
        convert("1", lambda: (layout := cluster.status(3)["layout"])["copies"] == 3 and not layout["changing"])
    load.check()
    assert not [failure for failure in load.failures if "507" in failure]
    cluster.kill(2)
    stored.reads_all(1, 3, 4, 5)
