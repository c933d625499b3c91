"""A first node that lost its folders never serves as a second cluster."""
import contextlib
import json
import pathlib
import shutil

import pytest
from botocore.exceptions import ClientError
from folder_node import ROOT, FolderNode
from local import served, status_of, wait_until
from process import covey, set_lines


def status(node):
    return json.loads(covey("--config", node.folder, "status", "--json").stdout or "{}")


def is_complete(node):
    now = status(node)
    return now.get("healthy") and not now["layout"]["changing"] and sum(one["member"] for one in now["nodes"]) == 3


@pytest.mark.long
def test_containers_with_seeds_and_a_shared_secret(tmp_path):
    with contextlib.ExitStack() as stack:
        first, *others = nodes = [stack.enter_context(FolderNode(tmp_path / f"node{k}")) for k in (1, 2, 3)]
        for k, node in enumerate(nodes, 1):
            settings = f'gossip_listen = "127.0.0.1:{node.port + 101}"\nrpc_listen = "127.0.0.1:{node.port + 201}"\nbroadcast = false'
            node.env = ROOT | {"COVEY_NAME": f"node{k}", "COVEY_CLUSTER_SECRET": str(tmp_path / "secret"), "COVEY_SETTINGS": settings}
            node.env |= {"COVEY_BUCKET": "photos"} if node is first else {"COVEY_SEEDS": f"127.0.0.1:{first.port + 101}"}
            node.start(env=node.env)
        wait_until("three nodes are healthy", lambda: all(map(is_complete, nodes)))
        served(first.client().put_object, Bucket="photos", Key="k", Body=b"kept" * 5000)
        cluster_id = status(first)["cluster"]
        first.covey("secret", "rotate")
        for node in others:
            assert len(pathlib.Path(node.folder, "secret").read_text().split()) == 1, "it still accepts the old secret"
        for node in nodes:
            node.stop()
        shutil.rmtree(first.folder)
        first.launch(env=first.env)
        wait_until("it waits for its peers", lambda: "to confirm whether a cluster already exists" in first.said() or first.is_ready())
        assert not first.is_ready() and not status(first)["healthy"]
        for node in others:
            node.launch(env=node.env)
        wait_until("it is a member again", lambda: first.is_ready() and is_complete(first))
        assert status(first)["cluster"] == cluster_id
        assert served(first.client().get_object, Bucket="photos", Key="k")["Body"].read() == b"kept" * 5000


def lose_folders(cluster):
    """Node 1 keeps its settings, which have no seeds, and the secret."""
    cluster.wipe(1)
    set_lines(f"{cluster.dir}/node1/covey.toml", seeds="[]")


def test_a_node_that_kept_only_its_settings_rejoins(cluster, bucket):
    served(cluster.client(1).put_object, Bucket=bucket, Key="k", Body=b"kept")
    wait_until("the peers are listed", pathlib.Path(cluster.dir, "node1/cluster.secret.peers").exists)
    lose_folders(cluster)
    cluster.start(1)
    assert cluster.status(1)["cluster"] == cluster.status(2)["cluster"]
    assert served(cluster.client(1).get_object, Bucket=bucket, Key="k")["Body"].read() == b"kept"


@pytest.mark.long
def test_a_node_that_has_split_off_stops_serving(cluster, bucket):
    lose_folders(cluster)
    pathlib.Path(cluster.dir, "node1/cluster.secret.peers").unlink()
    cluster.start(1, wait=False)
    wait_until("it notices", lambda: "separate single-node cluster" in cluster.log(1) and not cluster.status(1)["healthy"])
    wait_until("it listens", lambda: "serving S3" in cluster.log(1).rpartition("created cluster")[2])
    with pytest.raises(ClientError) as refused:
        cluster.client(1).get_object(Bucket=bucket, Key="k")
    assert status_of(refused.value) == 503
    served(cluster.client(2).put_object, Bucket=bucket, Key="k", Body=b"kept")
    assert not any("empty its" in cluster.log(k) for k in cluster.nodes)
    cluster.kill(1)
    set_lines(f"{cluster.dir}/node1/covey.toml", name='"rescue"')
    cluster.start(1)
    assert cluster.covey(1, "bucket", "list").returncode == 0 and "OUT OF SERVICE" not in cluster.status(1)["summary"]
    cluster.wipe(1)  # as its message advises, with seeds
    cluster.start(1)
    assert served(cluster.client(1).get_object, Bucket=bucket, Key="k")["Body"].read() == b"kept"
