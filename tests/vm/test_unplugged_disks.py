"""Data disks drop off the bus and return, and nobody logs in."""
import os

import pytest
from guest import PATIENCE_S
from local import served, wait_until

BUCKET = "disks"


def mount(guest, file_system, *points):
    for n, point in enumerate(points):
        guest.shell(f"mkfs.{file_system} -q -L data{n} $(readlink -f /dev/disk/by-id/scsi-*_data{n}) && mkdir -p {point} && "
                    f"echo 'LABEL=data{n} {point} auto noatime,nofail 0 2' >>/etc/fstab")
    guest.shell("udevadm settle && systemctl daemon-reload && mount --all")


def unplug(guest, n):
    """Returns the disk's address on the bus."""
    device = f"/sys/block/$(basename $(readlink -f /dev/disk/by-label/data{n}))/device"
    return guest.shell(f"basename $(readlink -f {device}) && echo 1 >{device}/delete")


def plug(guest, address):
    host, *place = address.split(":")
    guest.shell(f"echo {' '.join(place)} >/sys/class/scsi_host/host{host}/scan")


def process_of(guest):
    return int(guest.shell("systemctl show --property MainPID --value covey"))


def put(s3, prefix):
    objects = {f"{prefix}-{n}": os.urandom(300_000) for n in range(10)}
    for key, body in objects.items():
        served(s3.put_object, Bucket=BUCKET, Key=key, Body=body)
    return objects


def check(s3, objects):
    for key, body in objects.items():
        assert served(s3.get_object, Bucket=BUCKET, Key=key)["Body"].read() == body


def fill(cluster, guest):
    served(cluster.client(1).create_bucket, Bucket=BUCKET)
    objects = put(cluster.client(1), "before")
    guest.wait_healthy()
    return objects


def wait_in_use(guest, directory, former_process):
    def is_mounted_for_a_new_process():
        process = process_of(guest)
        return process not in (0, former_process) and "segments" in guest.shell(f"ls /proc/{process}/root{directory}", check=False)

    wait_until(f"the service uses {directory} again", is_mounted_for_a_new_process, PATIENCE_S, pause=2)
    guest.wait_healthy()


@pytest.mark.parametrize("file_system", ["ext4", "xfs"])
def test_the_node_serves_without_a_disk_and_uses_it_when_it_returns(cluster, guest, file_system):
    mount(guest, file_system, "/mnt/first", "/mnt/usb-a", "/mnt/usb-b")
    guest.join("--data-dir /mnt/first/covey", "--data-dir /mnt/usb-a/covey", "--data-dir /mnt/usb-b")
    objects, process = fill(cluster, guest), process_of(guest)

    addresses = [unplug(guest, n) for n in (1, 2)]
    objects |= put(guest.client(), "without")
    wait_until("status names the disk", lambda: {"disk-missing", "disk-failed"} & set(cluster.problems(1)), PATIENCE_S)
    check(guest.client(), objects)
    assert process_of(guest) == process

    # A restart would fail while the other disk is missing.
    plug(guest, addresses[0])
    wait_until("systemd has seen the disk", lambda: "skipped" in guest.shell("journalctl --unit covey-disk-return --since -60s"), PATIENCE_S)
    check(guest.client(), objects)
    assert process_of(guest) == process

    plug(guest, addresses[1])
    for directory in ("/mnt/usb-a/covey", "/mnt/usb-b"):
        wait_in_use(guest, directory, process)
    cluster.kill(1)
    check(guest.client(), objects | put(guest.client(), "after"))


@pytest.mark.parametrize(("point", "directory"), [("/mnt/first", "/mnt/first/covey"), ("/var/lib/covey", "/var/lib/covey/data")])
def test_the_node_starts_again_when_the_disk_with_its_journal_returns(cluster, guest, point, directory):
    mount(guest, "ext4", point)
    guest.join(f"--data-dir {directory}")
    objects, process = fill(cluster, guest), process_of(guest)
    address = unplug(guest, 0)
    objects |= put(cluster.client(1), "without")
    wait_until("the process ends", lambda: process_of(guest) != process, PATIENCE_S)
    plug(guest, address)
    wait_in_use(guest, directory, process)
    cluster.kill(1)
    check(guest.client(), objects)

    guest.shell("systemctl stop covey")
    plug(guest, unplug(guest, 0))
    guest.shell("udevadm settle && systemctl start covey-disk-return")
    assert guest.shell("systemctl is-active covey", check=False) == "inactive"
