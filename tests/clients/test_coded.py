"""Clients on coded objects, with one node of three away."""
import json
import os

import pytest

import local
from rig import BIG_BYTES, MIB, Nodes, run, sha256, tool


@pytest.fixture(scope="module")
def cluster(clean_process_environment):
    made = local.LocalCluster("clients-coded", settings=['lifecycle_day = "2s"'])
    try:
        made.up().wait_healthy()
        for name in ("STANDARD_IA", "GLACIER_IR"):
            assert made.covey(1, "class", "set", name, "--coded").returncode == 0
        yield made
    finally:
        made.down()


@pytest.fixture(scope="module")
def nodes(cluster):
    return Nodes(cluster)


@pytest.fixture(autouse=True)
def memory():
    """Not watched here: the nodes come and go."""


def coded_bytes(cluster):
    return cluster.status(1)["coding"]["coded_bytes"]


@pytest.fixture
def without_a_node(cluster, nodes, bucket):
    """Waits until the big file is coded, and then kills node 3."""
    before, endpoints = coded_bytes(cluster), nodes.endpoints

    def go():
        local.wait_until("the big file is coded", lambda: coded_bytes(cluster) >= before + 0.85 * BIG_BYTES, pause=1)
        cluster.kill(3)
        nodes.endpoints = endpoints[:2]

    yield go
    nodes.endpoints = endpoints
    cluster.heal()


def test_aws_cli_names_a_class(aws, bucket, big_file, home, without_a_node):
    aws("s3", "cp", str(big_file), f"s3://{bucket}/big", "--storage-class", "STANDARD_IA")
    without_a_node()
    assert json.loads(aws("s3api", "head-object", "--bucket", bucket, "--key", "big"))["StorageClass"] == "STANDARD_IA"
    aws("s3", "cp", f"s3://{bucket}/big", str(home / "back"))
    assert sha256(home / "back") == sha256(big_file)


def test_mc_ilm_makes_objects_cold(nodes, bucket, big_file, home, without_a_node):
    def mc(*words):
        host = nodes.next().replace("http://", f"http://{nodes.access}:{nodes.secret}@")
        return run([tool("mc"), *words], nodes.environment(home, MC_HOST_covey=host))

    mc("cp", str(big_file), f"covey/{bucket}/big")
    # mc itself refuses STANDARD_IA before 30 days.
    mc("ilm", "rule", "add", "--transition-days", "1", "--transition-tier", "GLACIER_IR", f"covey/{bucket}")
    without_a_node()
    assert b"GLACIER_IR" in mc("ls", f"covey/{bucket}")
    mc("cp", f"covey/{bucket}/big", str(home / "back"))
    assert sha256(home / "back") == sha256(big_file)


def test_restic_in_a_bucket_with_a_coded_default(cluster, nodes, bucket, big_file, home, without_a_node):
    def restic(*words):
        env = nodes.environment(home, RESTIC_PASSWORD="secret", RESTIC_REPOSITORY=f"s3:{nodes.next()}/{bucket}/repository")
        return run([tool("restic"), "--no-cache", *words], env)

    assert cluster.covey(1, "class", "default", bucket, "STANDARD_IA").returncode == 0
    (home / "other").write_bytes(os.urandom(3 * MIB))
    restic("init")
    restic("backup", str(big_file), str(home / "other"))
    without_a_node()
    restic("check", "--read-data")
    restic("restore", "latest", "--target", str(home / "back"))
    assert sha256(str(home / "back") + str(big_file)) == sha256(big_file)
