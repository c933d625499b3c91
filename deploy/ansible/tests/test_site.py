"""One cluster's life, in order: each test goes on where the one before ended."""
import os
import pathlib
import re
import socket
import ssl
import threading
import time

import pytest
from conftest import PACKAGE, Site, repack
from machines import Machine

PAUSE_MAX_S = 5  # what the death of the box that has the address may cost clients
HANG_MAX_S = 10  # the same of one that hangs: it has to miss two checks first
PAUSES_MAX = 10


@pytest.mark.long
def test_a_look_at_bare_machines_changes_nothing(site):
    site.play("site", "--check", "--diff")
    for machine in site.machines.all:
        assert machine.ssh("ls -d /etc/covey /srv/covey /var/cache/covey /usr/bin/covey", check=False).stdout == ""


def test_bare_machines_become_a_healthy_cluster(site):
    site.play("site")
    for machine in site.machines.all:
        assert "healthy: 3 nodes, tolerates 1 failure" in machine.ssh("covey status").stdout


def test_a_second_run_changes_nothing(site):
    assert site.play("site") == {"node1": 0, "node2": 0, "node3": 0}


def test_a_client_stores_and_reads_through_the_address(site):
    s3 = site.client()
    body = os.urandom(3 << 20)
    s3.put_object(Bucket="photos", Key="one", Body=body)
    assert s3.get_object(Bucket="photos", Key="one")["Body"].read() == body


def test_a_cluster_file_is_applied_once(site):
    file = pathlib.Path(site.folder, "cluster.toml")
    file.write_text('[user.app]\n[key.app]\nuser = "app"\nsecret = { file = "app" }\n[bucket.models]\nowner = "app"\n')
    site.write_inventory(covey_cluster_file=str(file), covey_cluster_secrets={"app": "of-the-application"})
    assert site.play("site", "--check")["node1"] > 0
    box = site.machines.all[0]
    assert "models" not in box.ssh("covey bucket list").stdout
    assert site.play("site") == {"node1": 1, "node2": 0, "node3": 0}
    assert "models" in box.ssh("covey bucket list").stdout
    assert box.ssh("ls -d /run/covey-apply-*", check=False).stdout == ""
    assert site.play("site") == {"node1": 0, "node2": 0, "node3": 0}


def pause(site, leave, back, most_s, read_timeout=10):
    """Clients wait when the box that has the address leaves. On a busy machine everything takes longer: one of several times has to be
    short enough."""
    s3, pauses = site.client(read_timeout), []
    while not pauses or min(pauses) >= most_s:
        assert len(pauses) < PAUSES_MAX, f"clients waited for {pauses} s"
        body = os.urandom(16)
        s3.put_object(Bucket="photos", Key="pause", Body=b"before")
        lost = site.holder()
        leave(lost)
        began = time.monotonic()
        s3.put_object(Bucket="photos", Key="pause", Body=body)
        pauses.append(time.monotonic() - began)
        print(f"clients waited for {pauses[-1]:.1f} s")
        back(lost)
        site.wait_until_healthy()
        assert s3.get_object(Bucket="photos", Key="pause")["Body"].read() == body


def test_the_address_leaves_a_box_that_is_unplugged(site):
    pause(site, Machine.unplug, Machine.plug, PAUSE_MAX_S)


def shown_certificate(site):
    """Of whoever has the address."""
    with socket.create_connection((site.vip, 3900), timeout=60) as plain:
        context = ssl.create_default_context(cafile=site.more["covey_tls_ca"])
        with context.wrap_socket(plain, server_hostname=site.vip) as tls:
            return ssl.DER_cert_to_PEM_cert(tls.getpeercert(True))


def processes(site):
    return [machine.ssh("systemctl show --property MainPID covey").stdout for machine in site.machines.all]


def test_tls_is_in_force_after_the_playbook(site):
    site.write_inventory(**site.sign("first"))
    site.play("site")
    s3 = site.client()
    assert s3.meta.endpoint_url == f"https://{site.vip}:3900"
    assert s3.get_object(Bucket="photos", Key="pause")["Body"].read()
    assert site.play("site") == {"node1": 0, "node2": 0, "node3": 0}


def test_a_named_endpoint_follows_tls(site):
    file = pathlib.Path(site.folder, "credentials", "me.env")
    before, address = file.read_text(), f"https://{site.vip}:3900"
    assert address in before
    try:
        for written, wanted in (("http://s3.test:3900", "https://s3.test:3900"), ("http://proxy.test:80", "http://proxy.test:80")):
            file.write_text(before.replace(address, written))
            site.play("site")
            assert file.read_text() == before.replace(address, wanted)
    finally:
        file.write_text(before)


def test_a_renewed_certificate_needs_no_restart(site):
    before = processes(site)
    renewed = site.sign("second")
    site.write_inventory(**renewed)
    site.play("site")
    with open(renewed["covey_tls_certificate"], encoding="utf-8") as f:
        assert f.read() == shown_certificate(site)
    assert processes(site) == before


def test_the_address_leaves_a_box_that_hangs(site):
    """It answers nobody, while its connections stay open: clients need a limit of their own."""
    pause(site, lambda box: box.ssh("systemctl kill --signal STOP covey"), lambda box: box.ssh("systemctl kill --signal CONT covey"),
          HANG_MAX_S, read_timeout=1)


class Load(threading.Thread):
    """Writes and reads without a pause; counts what fails although the client tried again."""

    def __init__(self, site):
        super().__init__()
        self.s3, self.stored, self.errors, self.over = site.client(), {}, [], threading.Event()

    def run(self):
        while not self.over.is_set():
            key, body = f"load/{len(self.stored)}", os.urandom(8192)
            try:
                self.s3.put_object(Bucket="photos", Key=key, Body=body)
                self.stored[key] = body
                if self.s3.get_object(Bucket="photos", Key=key)["Body"].read() != body:
                    self.errors.append(f"{key} has changed")
            except Exception as e:  # pylint: disable=broad-except  # whatever it is, it is counted
                self.errors.append(f"{key}: {e}")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.join()

    def check(self):
        """Nothing failed, and nothing is lost."""
        assert not self.errors
        assert self.stored
        for key, body in self.stored.items():
            assert self.s3.get_object(Bucket="photos", Key=key)["Body"].read() == body


def versions(site):
    return {machine.ssh("dpkg-query -W -f '${Version}' covey").stdout for machine in site.machines.all}


@pytest.mark.long
def test_settings_that_need_a_restart_under_load(site):
    site.write_inventory({"disk_warning": 80})
    before = processes(site)
    assert site.play("site", "--check", "--diff") == {"node1": 1, "node2": 1, "node3": 1}
    assert processes(site) == before
    with Load(site) as load:
        site.play("site")
    load.check()
    assert all(old != new for old, new in zip(before, processes(site)))


@pytest.mark.long
def test_settings_that_an_earlier_run_only_wrote(site):
    """It ended before it came to restart this box."""
    first = site.machines.all[0]
    before = processes(site)
    site.write_inventory({"disk_warning": 81})
    first.ssh("sed -i 's/^disk_warning = 80$/disk_warning = 81/' /etc/covey/covey.toml")
    site.play("site")
    assert all(old != new for old, new in zip(before, processes(site)))


@pytest.mark.long
def test_a_new_release_under_load(site, tmp_path):
    with Load(site) as load:
        site.play("upgrade", package=repack(tmp_path, "{}.1"))
    load.check()
    assert all(version.endswith(".1") for version in versions(site))
    # Each box is asked for, changed and looked at before the next.
    steps = ["Wait until this node can be stopped safely", "Install the package", "Report the cluster's health"]
    done = re.findall(rf"^TASK \[covey : ({'|'.join(steps)})\] \**\n(?:FAILED - RETRYING.*\n)*(?:ok|changed): \[(\w+)\]", site.said, re.MULTILINE)
    assert done[-9:] == [(step, box) for box in ("node1", "node2", "node3") for step in steps]


@pytest.mark.long
def test_a_bad_release_is_taken_back_and_goes_no_further(site, tmp_path):
    def spoil(root):
        with open(os.path.join(root, "usr", "bin", "covey"), "w", encoding="utf-8") as f:
            f.write("#!/bin/sh\nexit 1\n")

    site.play("upgrade", "-e", "covey_patience=60", package=repack(tmp_path, "{}.2", spoil), fails=True)
    assert "node1 was rolled back to Covey" in site.said and "the remaining nodes were not upgraded" in site.said
    assert all(version.endswith(".1") for version in versions(site))
    site.wait_until_healthy()
    site.play("status")


@pytest.mark.long
def test_an_older_release_is_refused(site):
    site.play("site", package=PACKAGE, fails=True)
    assert "an older release may be unable to read" in site.said


@pytest.mark.long
@pytest.mark.parametrize("number, keep_disk", [(4, False), (3, True)], ids=["at-another-address", "with-the-old-disk"])
def test_an_empty_box_takes_the_place_of_a_lost_one(site, tmp_path, number, keep_disk):
    lost = site.machines.all[2]
    site.renew(lost, number, keep_disk)
    site.play("replace", "-e", "box=node3", package=repack(tmp_path, "{}.1"))
    assert "healthy: 3 nodes, tolerates 1 failure" in lost.ssh("covey status").stdout


@pytest.mark.long
def test_a_new_secret(site):
    before = site.machines.all[0].ssh("cat /etc/covey/secret").stdout
    site.play("rotate-secret")
    secrets = {machine.ssh("cat /etc/covey/secret").stdout for machine in site.machines.all}
    assert len(secrets) == 1 and before not in secrets
    site.play("status")


@pytest.mark.long
def test_a_box_leaves_and_comes_back(site, tmp_path):
    first, _, last = site.machines.all
    site.play("remove", "-e", "box=node3", "-e", "covey_fewer_copies=true")
    assert "healthy: 2 nodes, both must stay online" in first.ssh("covey status").stdout
    assert "inactive" in last.ssh("systemctl is-active covey", check=False).stdout
    site.play("add", "-e", "box=node3", package=repack(tmp_path, "{}.1"))
    assert "healthy: 3 nodes, tolerates 1 failure" in first.ssh("covey status").stdout


@pytest.mark.long
def test_a_box_becomes_an_arbiter_and_a_gateway(site, tmp_path):
    package = repack(tmp_path, "{}.1")  # the release that an earlier test installed

    def run_with(playbook, *options, **own):
        site.own["node3"] = own
        site.write_inventory()
        site.play(playbook, *options, package=package)
        return site.machines.all[0].ssh("covey status").stdout

    assert "online, arbiter" in run_with("site", covey_role="arbiter")
    run_with("remove", "-e", "box=node3", "-e", "covey_fewer_copies=true")
    gateway = {"covey_role": "gateway", "covey_cache_dir": "/srv/cache", "covey_cache_size": "100MB"}
    assert re.search(r"^Cache +node3: .* used of ", run_with("add", "-e", "box=node3", **gateway), re.MULTILINE)
    assert not any(site.play("site", package=package).values())
    assert "3 nodes, tolerates 1 failure" in run_with("site")


@pytest.mark.long
def test_a_backup_has_all_that_cannot_be_made_again(site):
    site.client().put_object(Bucket="photos", Key="kept", Body=b"for ever")
    site.play("backup", "-e", "buckets=photos")
    folder = os.path.join(site.folder, "backup")
    assert os.stat(folder).st_mode & 0o777 == 0o700
    with open(os.path.join(folder, "buckets", "photos", "kept"), "rb") as f:
        assert f.read() == b"for ever"
    with open(os.path.join(folder, "secret"), encoding="utf-8") as f:
        assert f.read() == site.machines.all[0].ssh("cat /etc/covey/secret").stdout
    assert {"node1.toml", "node2.toml", "node3.toml", "user.json", "key.json", "bucket.json", "layout.json"} <= set(os.listdir(folder))
    assert "backup" not in site.machines.all[0].ssh("covey key list").stdout


@pytest.mark.long
@pytest.mark.parametrize("event", ["reboot", "power-cut", "new-addresses"])
def test_all_boxes_come_back_by_themselves(site: Site, event: str) -> None:
    body = os.urandom(3 << 20)
    site.client().put_object(Bucket="photos", Key=event, Body=body)
    for machine in site.machines.all:
        if event == "reboot":
            machine.restart()
        elif event == "power-cut":
            machine.off()
        else:
            machine.restart_at(machine.number + 10)
    for machine in site.machines.all:
        if event == "power-cut":
            machine.start()
        machine.wait_until_up()
        machine.wait()
    site.wait_until_healthy()
    site.holder()
    assert site.client().get_object(Bucket="photos", Key=event)["Body"].read() == body
