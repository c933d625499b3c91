"""Directories that cannot hold a node: the message names the cause, and its advice works."""
import contextlib
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

import pytest
from folder_node import NOBODY, ROOT, FolderNode
from process import BINARY, OwnNode, covey

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="mounts and other users need root")
needs_fuse = pytest.mark.skipif(not os.path.exists("/dev/fuse"), reason="there is no FUSE")


def run(*command):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


@contextlib.contextmanager
def mounted(point, *command):
    point.mkdir(exist_ok=True)
    run(*command, point)
    try:
        yield point
    finally:
        run("umount", "--lazy", point)


@needs_fuse
@pytest.mark.extended
@pytest.mark.parametrize("make,mount,lacks", [(["mkfs.exfat"], ["mount.exfat-fuse"], "file permissions"),
                                              (["mkfs.exfat"], ["mount.exfat-fuse", "-o", "umask=077"], "hard links"),
                                              (["mkfs.ntfs", "--quick"], ["ntfs-3g"], "file permissions")], ids=["exfat", "private-exfat", "ntfs"])
def test_a_disk_formatted_for_windows(tmp_path, make, mount, lacks):
    run("truncate", "--size=3G", tmp_path / "image")
    with contextlib.ExitStack() as stack:
        device = run("losetup", "--find", "--show", tmp_path / "image")
        stack.callback(run, "losetup", "--detach", device)
        run(*make, device)
        disk = stack.enter_context(mounted(tmp_path / "disk", *mount, device))
        done = covey("init", "--dir", disk / "store")
        assert done.returncode == 1 and f"at {disk}) that does not support {lacks}" in done.stderr and "--data-dir" in done.stderr
        assert list((disk / "store").iterdir()) == []

        with OwnNode(tmp_path / "node", made=("init", "--data-dir", disk / "data"), broadcast="false") as node:
            s3, body = node.client(node.start().new_key("me")), os.urandom(100_000)
            s3.create_bucket(Bucket="photos")
            s3.put_object(Bucket="photos", Key="cat", Body=body)
            node.stop()
            node.start()
            assert s3.get_object(Bucket="photos", Key="cat")["Body"].read() == body


@needs_fuse
@pytest.mark.extended
def test_mergerfs(tmp_path):
    (tmp_path / "branch").mkdir()
    command = ("mergerfs", "-o", "minfreespace=1M", tmp_path / "branch", "-o")
    with mounted(tmp_path / "pool", *command, "cache.files=off") as pool, FolderNode(pool / "store") as node:
        status, said = node.refused()
        assert status == 1 and "does not support memory-mapped files" in said, said
    with mounted(pool, *command, re.search(r"cache.files=\S+", said)[0]), FolderNode(pool / "store") as node:
        node.start("--bucket", "photos").client().put_object(Bucket="photos", Key="cat", Body=b"cat")


@pytest.mark.extended
@pytest.mark.parametrize("created_by_root", [False, True])
def test_a_start_after_one_as_root(created_by_root):
    with tempfile.TemporaryDirectory(prefix="covey's ") as top, FolderNode(f"{top}/store") as node:
        os.chmod(top, 0o777)
        as_user = {"command": (*NOBODY, BINARY, "serve"), "env": ROOT}
        if not created_by_root:
            node.start(**as_user).stop()
        body = os.urandom(100_000)
        node.start("--bucket", "photos").client().put_object(Bucket="photos", Key="cat", Body=body)
        node.stop()
        status, said = node.refused(**as_user)
        assert status == 1 and "is owned by root, but this node is running as user 65534" in said, said
        run("sh", "-c", re.search(r"sudo (chown .*)", said)[1])
        assert node.start(**as_user).client().get_object(Bucket="photos", Key="cat")["Body"].read() == body


@pytest.mark.parametrize("bus,cache,warns", [("usb1", "write through", True), ("usb1", "write back", False), ("ata1", "write through", False)])
def test_doctor_warns_of_a_usb_disk_that_gets_no_flushes(tmp_path, bus, cache, warns):
    """In a mock of sysfs, the node's directories are on a LUKS device above a partition."""
    sysfs, device = tmp_path / "sys", os.stat(tmp_path).st_dev
    disk, luks = sysfs / f"devices/pci/{bus}/host0/block/sdx", sysfs / "devices/virtual/block/dm-0"
    for folder in (disk / "queue", disk / "sdx1", luks / "slaves", sysfs / "dev/block", sysfs / "class/block"):
        folder.mkdir(parents=True)
    (disk / "queue/write_cache").write_text(f"{cache}\n")
    (disk / "sdx1/partition").write_text("1\n")
    (luks / "slaves/sdx1").symlink_to("/sys" / (disk / "sdx1").relative_to(sysfs))
    source = Path(run("findmnt", "--noheadings", "--nofsroot", "--first-only", "--output=SOURCE", "--target", tmp_path)).resolve().name
    for link in (f"dev/block/{os.major(device)}:{os.minor(device)}", f"class/block/{source}"):
        (sysfs / link).symlink_to("/sys" / luks.relative_to(sysfs))
    assert covey("init", "--dir", tmp_path / "node").returncode == 0
    mocked = ("unshare", "--mount", "--net", "sh", "-c", 'mount --bind "$0" /sys && exec "$@"', sysfs)
    findings = json.loads(covey("--config", tmp_path / "node", "doctor", "--json", wrapper=mocked).stdout)["findings"]
    syncs = [one for one in findings if "sync latency" in one["what"]]
    assert [one["verdict"] for one in syncs if "/sys/block/sdx/" in one["mend"]] == ["warning"] * warns
    assert syncs and not (warns and any(one["verdict"] == "fine" for one in syncs))
