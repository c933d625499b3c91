"""btrfs copies on write, so space that a file has does not help when the disk is full. A node exempts what it needs then."""
import os
import subprocess

import pytest
from local import noise, served, unwrapped, wait_until
from test_full_metadata import check, fill, put_until_refused

pytestmark = pytest.mark.long
DISK_MIB = 700
SIZE = 4000  # of an object: it stands in the metadata


def mounted(cluster):
    """Whether node 1 has a btrfs of its own, at `disk`, for its metadata and data. Its log and the file with its process id are
    not there: deploy/local-cluster has to write them while the disk is full."""
    image = os.path.join(cluster.dir, "image")
    where = os.path.join(cluster.dir, "disk")
    os.makedirs(where)
    with open(image, "wb") as f:
        f.truncate(DISK_MIB << 20)
    for command in (["mkfs.btrfs", "-q", image], ["mount", "-o", "loop", image, where]):
        if subprocess.run(command, capture_output=True, check=False).returncode != 0:
            return False
    cluster.mounts.append(where)
    for part in ("meta", "data"):
        folders = [os.path.join(where, part), os.path.join(cluster.dir, "node1", part)]
        for folder in folders:
            os.makedirs(folder)
        subprocess.run(["mount", "--bind", *folders], check=True)
        cluster.mounts.append(folders[1])
    return True


def exempt(folder):
    """Of the files there: whether btrfs overwrites them in place."""
    lines = subprocess.run(["lsattr", folder], text=True, capture_output=True, check=True).stdout.splitlines()
    return {os.path.basename(path): "C" in flags for flags, path in (line.split(maxsplit=1) for line in lines)}


def forget_exemption(folder, prefix):
    """As an older release left them."""
    subprocess.run(["chattr", "-C", folder], check=True)
    for name in os.listdir(folder):
        if name.startswith(prefix):
            path = os.path.join(folder, name)
            subprocess.run(["cp", "--reflink=never", "--preserve=all", path, path + ".old"], check=True)
            os.rename(path + ".old", path)


def test_a_full_btrfs(new_cluster):
    made = new_cluster("btrfs", nodes=1, capacity="400MB")
    if not mounted(made):
        pytest.skip("no btrfs can be mounted here")
    made.up()
    client = made.client(1, timeout=60)
    served(client.create_bucket, Bucket="full")
    node = os.path.join(made.dir, "node1")
    meta, journal = os.path.join(node, "meta"), os.path.join(node, "data", "metadata", "journal")
    for n in range(50):
        served(client.put_object, Bucket="full", Key=f"early-{n}", Body=noise(SIZE, bytes([n])))
    made.kill(1)
    forget_exemption(meta, "meta.mdb")
    forget_exemption(journal, "journal-")
    assert not any(exempt(journal).values())
    warning = "uses copy-on-write on btrfs"
    said = unwrapped(made.covey(1, "doctor").stdout)
    assert warning in said and "restart Covey, which will rewrite the file" in said, said
    made.start(1)
    made.wait_healthy()
    assert all(exempt(journal).values()) and exempt(meta)["meta.mdb"], (exempt(journal), exempt(meta))
    assert warning not in unwrapped(made.covey(1, "doctor").stdout)

    other = fill(os.path.join(made.dir, "disk"), 1_000_000)
    kept, messages = put_until_refused(client, "full", "late-", SIZE)
    print(f"{len(kept)} objects, then {messages}")
    kept.update({f"early-{n}": noise(SIZE, bytes([n])) for n in range(50)})
    gone = set(sorted(kept)[::2])
    for key in sorted(gone):
        served(client.delete_object, Bucket="full", Key=key)
        del kept[key]
    check(made, "full", kept, gone)
    for _ in range(3):
        made.kill_all()
        made.start_together([1])
    check(made, "full", kept, gone)
    os.remove(other)
    wait_until("puts are taken again", lambda: client.put_object(Bucket="full", Key="after", Body=b"after" * 200))
