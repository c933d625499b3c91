"""A node is rolled back to a snapshot of its disks and memory."""
import json
import os

from botocore.exceptions import ClientError
from guest import PATIENCE_S
from local import UNKNOWN_ERRORS, served, wait_until

BUCKET = "snapshots"
DELETED = 150


def listed(s3):
    return {entry["Key"] for entry in s3.list_objects_v2(Bucket=BUCKET).get("Contents", [])}


def collect_tombstones(cluster, guest):
    """A node collects them after two comparisons of its rows. Each restart of a peer can trigger one."""
    for k, peer in ((1, 2), (2, 1)):
        def has_collected(k=k, peer=peer):
            cluster.kill(peer)
            cluster.start(peer)
            guest.wait_healthy()
            return cluster.metrics(k)["tombstones_collected_total"] >= DELETED

        wait_until(f"node {k} collects the tombstones", has_collected, PATIENCE_S, pause=10)


def test_deleted_objects_do_not_return(cluster, guest):
    guest.join()
    s3 = cluster.client(1, timeout=120)
    served(s3.create_bucket, Bucket=BUCKET)
    for key in ["kept", *map(str, range(DELETED))]:
        served(s3.put_object, Bucket=BUCKET, Key=key, Body=os.urandom(1000))
    guest.wait_healthy()
    before = {node["id"] for node in cluster.status(1)["nodes"]}
    guest.command("savevm before")
    guest.wait_healthy()
    for key in range(DELETED):
        served(s3.delete_object, Bucket=BUCKET, Key=str(key))
    collect_tombstones(cluster, guest)

    guest.command("loadvm before")
    guest.shell("hwclock --hctosys")

    def has_new_id():
        for client in (s3, guest.client()):
            try:
                assert listed(client) == {"kept"}
            except (ClientError, *UNKNOWN_ERRORS):
                continue
        return {node["id"] for node in cluster.status(1)["nodes"] if node["member"]} - before

    wait_until("the node takes a new ID", has_new_id, PATIENCE_S, pause=1)
    guest.wait_healthy()
    assert "rolled back to a snapshot that includes memory" in guest.shell("journalctl --unit covey --no-pager")
    cluster.kill(2)
    assert served(listed, s3=guest.client()) == {"kept"}


def test_no_id_is_issued_twice(cluster, guest):
    """A single node has no peer that would reject it. An upload's ID comes from the same generator as a body's."""
    cluster.kill_all()
    guest.shell("covey init --name vm && systemctl start covey")
    wait_until("the node is healthy", lambda: guest.shell("covey status | cat").startswith("healthy"), PATIENCE_S, pause=1)
    key = json.loads(guest.shell("covey key create --name me --json"))
    access_key, secret_key = key["access_key"], key["secret_key"]
    served(cluster.client_of(access_key, secret_key, guest.number, timeout=120).create_bucket, Bucket=BUCKET)
    guest.command("savevm before")
    ids = []
    for _ in range(3):
        guest.command("loadvm before")
        s3 = cluster.client_of(access_key, secret_key, guest.number, timeout=120)
        ids += [served(s3.create_multipart_upload, Bucket=BUCKET, Key="key")["UploadId"] for _ in range(20)]
    assert len(set(ids)) == len(ids)
