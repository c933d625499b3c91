"""Nodes are killed while the keys that encrypt objects, and the secret that seals those, are rotated: all that was acknowledged opens."""
import json
import os
import random
import time

import pytest

from load import Load
from local import LONG, wait_until
from process import OwnNode, set_lines
from test_secrets import secret, wait_rotated

pytestmark = pytest.mark.long
KEYS = {"aws/sse-s3": None, "photos": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "photos"}}


def ask(cluster, *words):
    """A command through any node that answers."""
    def tried():
        return any(cluster.covey(k, *words).returncode == 0 for k in cluster.nodes if cluster.pid(k))

    wait_until("covey " + " ".join(words), tried)


def keys(cluster, k):
    return {key["name"]: key for key in json.loads(cluster.covey(k, "kms", "list", "--json").stdout)}


def test_nodes_are_killed_while_keys_rotate(cluster):
    rng = random.Random(7)
    ask(cluster, "kms", "create", "photos")
    client, loads = cluster.client(1), []
    for number, rule in enumerate(KEYS.values()):
        bucket = f"under-{number}"
        client.create_bucket(Bucket=bucket)
        client.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        if rule:
            client.put_bucket_encryption(Bucket=bucket, ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": rule}]})
        loads.append(Load(cluster, bucket, writers=2, prefix=f"load-{number}"))
    before = secret(cluster, 1)
    with loads[0], loads[1]:
        for turn in range(3 * LONG):
            for k in cluster.nodes:
                loads[turn % 2].wait_for(10, k)
            rotated = secret(cluster, 1)
            ask(cluster, "secret", "rotate", "--no-wait")
            for key in KEYS:
                ask(cluster, "kms", "rotate", key, *(["--rewrap"] if turn != 1 else []))
            time.sleep(rng.random())
            victims = rng.sample(list(cluster.nodes), rng.choice([1, 1, 2, 3]))
            cluster.kill(*victims)
            cluster.start_together(victims)
            wait_rotated(cluster, rotated)
            print(f"turn {turn}: killed {victims}; {sum(load.count() for load in loads)} writes acknowledged so far")
    cluster.kill_all()
    cluster.start_together(cluster.nodes)
    cluster.wait_healthy()
    assert secret(cluster, 1) != before
    for load in loads:
        load.check()
    # And what is moved to the newest versions in the end is still what it was.
    for key in KEYS:
        wait_until(f"nothing needs the older versions of {key}", lambda key=key: keys(cluster, 2)[key]["rewrap"]["unused_since"])
    assert all(keys(cluster, 3)[key]["versions"] > 3 for key in KEYS)
    for load in loads:
        load.check()


def test_another_clusters_secret_damages_nothing(cluster, bucket, tmp_path):
    client = cluster.client(3)
    client.put_object(Bucket=bucket, Key="k", Body=b"text")
    cluster.kill(3)
    path = os.path.join(cluster.dir, "node3", "cluster.secret")
    right = secret(cluster, 3)
    with open(path, "w") as f:
        f.write("ab" * 32 + "\n")
    cluster.start(3, wait=False)
    wait_until("node 3 says so", lambda: "secret" in cluster.covey(3, "status").stdout)
    cluster.kill(3)
    with open(path, "w") as f:
        f.write(right)
    cluster.start(3)
    cluster.wait_healthy()
    assert client.get_object(Bucket=bucket, Key="k")["Body"].read() == b"text"

    with OwnNode(tmp_path / "alone") as node:  # nobody else could tell it
        node.start()
        key = node.new_key("someone")
        node.client(key).create_bucket(Bucket="photos")
        node.client(key).put_object(Bucket="photos", Key="k", Body=b"text")
        assert node.stop() == 0
        os.rename(tmp_path / "alone" / "secret", tmp_path / "right")
        with open(tmp_path / "alone" / "secret", "w", opener=lambda name, flags: os.open(name, flags, 0o600)) as f:
            f.write("ab" * 32 + "\n")
        node.launch()
        assert node.process.wait(60) == 1 and "Restore that secret from a backup" in node.log()
        os.rename(tmp_path / "right", tmp_path / "alone" / "secret")
        node.start()
        assert node.client(key).get_object(Bucket="photos", Key="k")["Body"].read() == b"text"


def test_a_secret_that_the_disk_does_not_tell(tmp_path, monkeypatch):
    """Its file is sealed by a key that comes as a credential of systemd, or by a file descriptor."""
    credentials = tmp_path / "credentials"
    credentials.mkdir()
    (credentials / "covey").write_text("a key that no disk of the node has\n")
    file = tmp_path / "node" / "secret"
    with OwnNode(tmp_path / "node") as node:
        plain = file.read_text()
        set_lines(node.config, secret_file_key='"credential:covey"')
        node.launch()
        assert node.process.wait(60) == 1 and "LoadCredentialEncrypted=covey" in node.log()
        assert file.read_text() == plain
        monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(credentials))
        node.start()
        assert file.read_text().startswith("sealed ") and node.covey("secret", "show").stdout == plain
        key = node.new_key("someone")
        node.client(key).create_bucket(Bucket="photos")
        sealed = file.read_text()
        assert node.covey("secret", "rotate").returncode == 0
        fresh = node.covey("secret", "show").stdout
        assert fresh != plain and file.read_text() != sealed and fresh.strip() not in file.read_text() + node.log()
        assert node.stop() == 0
        (credentials / "covey").write_text("the key of some other box\n")
        node.launch()
        assert node.process.wait(60) == 1 and "cannot be decrypted with the key from" in node.log()
        # From a backup.
        file.write_text(fresh)
        node.start()
        assert file.read_text().startswith("sealed ")
        assert [one["Name"] for one in node.client(key).list_buckets()["Buckets"]] == ["photos"]
