"""One machine with several disks: `covey server /data{1...4}`."""
import json
import os
import re
import shutil
import signal
import socket

import pytest
from botocore.exceptions import ClientError
from disk_set import DiskSet
from folder_node import ROOT
from load import Load
from local import served, wait_until
from process import BINARY, ENDS_WITHIN_S, covey, set_lines
from release import built, named
from two_disks import MIB, kill_disk

AS_MINIO = (BINARY, "server")


def put(store, count=1, size=100_000, **client):
    bodies = {f"{size}/{n}": os.urandom(size) for n in range(count)}
    s3 = store.client(**client)
    for key, body in bodies.items():
        served(s3.put_object, Bucket="data", Key=key, Body=body)
    return bodies


def assert_readable(store, bodies, **client):
    s3 = store.client(**client)
    for key, body in bodies.items():
        assert served(s3.get_object, Bucket="data", Key=key)["Body"].read() == body, key


def files_in(top):
    return sorted(path for path in top.rglob("*") if path.name != "store.out")


def test_a_new_store_is_redundant_from_its_first_request(tmp_path):
    with DiskSet(tmp_path, 3) as store:
        store.start("--bucket", "data", "--json", env={})
        shown = store.status()
        assert not shown["layout"]["changing"] and shown["layout"]["copies"] == 3
        assert [node["disk"] for node in shown["nodes"]] == [str(store.dir(k)) for k in (1, 2, 3)]
        wait_until("the addresses are printed", lambda: '"endpoint"' in store.said())
        key, addresses = (json.loads(line) for line in store.said().splitlines() if line.startswith("{"))
        assert addresses["endpoint"] == store.url
        assert_readable(store, put(store, **key), **key)
        store.wait_healthy()
        text = store.status_text()
        assert text.startswith("healthy: 3 disks in one machine, but some disks share a device")
        assert "tolerates" not in text and "node" not in text.replace(str(tmp_path), "").split("warning:")[0].lower()
        for k in (1, 2):
            (store.dir(k) / "covey.toml").write_text("damaged")
        wait_until("the supervisor rejects both files", lambda: len(re.findall(r"\d\] \[error\] \S+/covey.toml:1", store.said())) == 2)
        set_lines(store.dir(3) / "covey.toml", log_level='"info"')
        wait_until("the supervisor has gone on", lambda: 'log_level = \\"info\\"\\n"' in (store.dir(3) / "disk-set.json").read_text())
        assert store.status()["summary"].startswith("healthy: 3 disks in one machine, but some disks share a device")
        members = store.members()
        store.stop()
        assert not any(os.path.exists(f"/proc/{pid}") for pid in members)


@pytest.mark.extended
def test_a_new_store_opens_its_port_only_with_all_buckets(tmp_path):
    names = [f"bucket-{n:03}" for n in range(200)]
    with DiskSet(tmp_path, 3) as store:
        store.launch(env=ROOT | {"COVEY_BUCKET": ",".join(names)})
        first = wait_until("the root key is set", lambda: re.search(r"\[disk(\d)\] \[info\] granted", store.said()), pause=0.002)
        others = [pid for k, pid in enumerate(store.members(), 1) if k != int(first[1])]
        for pid in others:
            os.kill(pid, signal.SIGSTOP)
        try:
            wait_until("an attempt has ended", lambda: re.search("cannot set up|serving S3", store.said()))
        finally:
            for pid in others:
                os.kill(pid, signal.SIGCONT)
        wait_until("the store is ready", store.is_ready, pause=0.002)
        assert [bucket["Name"] for bucket in served(store.client().list_buckets)["Buckets"]] == names


@pytest.mark.parametrize("trouble, message", [
    ("minio", "covey import"), ("two stores", "another Covey store"), ("nested", "overlap"), ("url", "on this machine"),
    ("seeds", "COVEY_SEEDS"), ("settings", "must keep their defaults")])
def test_a_refused_start_changes_nothing(tmp_path, trouble, message):
    with DiskSet(tmp_path, 3) as store:
        if trouble == "minio":
            (store.dir(3) / ".minio.sys").mkdir(parents=True)
        for k in (1, 2) if trouble == "two stores" else ():
            assert covey("init", "--dir", store.dir(k)).returncode == 0
        more = {"nested": [store.dir(2) / "inner"], "url": ["http://other/data"]}.get(trouble, [])
        env = {"seeds": {"COVEY_SEEDS": "127.0.0.1:9"}, "settings": {"COVEY_SETTINGS": 'meta_dir = "other"'}}.get(trouble, {})
        before = files_in(tmp_path)
        status, said = store.refused(*more, env=env, command=AS_MINIO)
        assert status == 2 and message in said, said
        assert files_in(tmp_path) == before


@pytest.mark.extended
def test_each_disk_fails_under_load_and_is_replaced(tmp_path):
    with DiskSet(tmp_path, 4) as store:
        for k in range(1, 5):
            store.mount_empty(k)
        store.start("--bucket", "data")
        bodies = put(store, 6, 8 * MIB)
        wait_until("large objects are erasure-coded", lambda: sum(node["used_bytes"] for node in store.status()["nodes"]) <= 1.6 * 48 * MIB, 300)
        assert store.wait_healthy()["summary"].startswith("healthy: 4 disks in one machine, tolerates 1 disk failure")
        with Load(store, "data", writers=3, pause=0.05) as load:
            for k in range(1, 5):
                kill_disk(store.dir(k))
                store.wait_for_text("degraded: 1 of 4 disks offline")
                load.wait_for(30, 1)
                assert_readable(store, bodies)
                store.unmount(k)
                store.wait_for_text("its disk is not mounted")
                assert not os.listdir(store.dir(k))
                store.mount_empty(k)
                store.wait_healthy()
                assert "node disk" not in "".join(line for line in store.said().splitlines() if "respond" in line and "connect" not in line)
        load.check()
        assert_readable(store, bodies)


@pytest.mark.extended
def test_disks_may_be_reordered_absent_or_added(tmp_path):
    with DiskSet(tmp_path, 3) as store:
        for k in range(1, 4):
            store.mount_empty(k)
        store.start("--bucket", "data")
        bodies = put(store, 20)
        store.wait_healthy()
        store.stop()
        for k in range(1, 4):
            store.unmount(k)
        status, said = store.refused(env={}, command=AS_MINIO)
        assert status == 2 and "is not mounted" in said and not any(os.listdir(store.dir(k)) for k in range(1, 4))

        shutil.rmtree(tmp_path / "state")  # the system disk was replaced
        store.mount(2, image=3)
        store.mount(3, image=2)
        store.start()
        assert_readable(store, bodies)
        store.wait_for_text("its disk is not mounted")
        assert not os.listdir(store.dir(1))
        store.mount(1)
        before = {node["id"] for node in store.wait_healthy()["nodes"]}
        store.stop()

        store.mount_empty(4)
        store.use(4)
        store.start()
        nodes = store.wait_healthy()["nodes"]
        assert [node["disk"] for node in nodes] == [str(store.dir(k)) for k in (1, 3, 2, 4)]
        assert before < {node["id"] for node in nodes}
        assert_readable(store, bodies)


@pytest.mark.extended
def test_the_root_key_and_the_settings_depend_on_no_single_disk(tmp_path):
    default = {"access_key": "minioadmin", "secret_key": "minioadmin"}
    with DiskSet(tmp_path, 3) as store:
        store.start("--bucket", "data", env={}, command=AS_MINIO)
        bodies = put(store, **default)
        store.wait_healthy()
        set_lines(store.dir(2) / "covey.toml", access_log='"all"')
        assert covey("--config", store.dir(2), "reload").returncode == 0
        wait_until("all disks reload", lambda: store.said().count("covey.toml: access_log") == 3)
        store.stop()

        shutil.rmtree(store.dir(2))
        store.start(command=AS_MINIO)
        assert_readable(store, bodies)
        with pytest.raises(ClientError, match="InvalidAccessKeyId"):
            served(store.client(**default).list_buckets)
        assert 'access_log = "all"' in (store.dir(2) / "covey.toml").read_text()
        store.wait_healthy()
        store.stop()

        (store.dir(1) / "covey.toml").write_text("")
        (store.dir(3) / "covey.toml").write_text("damaged")
        assert_readable(store.start(), bodies)
        store.wait_for_text("d3/covey.toml:1")
        assert 'access_log = "all"' in (store.dir(1) / "covey.toml").read_text()
        (store.dir(3) / "covey.toml").unlink()
        store.wait_healthy()


@pytest.mark.extended
def test_members_are_restarted_and_end_with_their_supervisor(tmp_path):
    with DiskSet(tmp_path, 3) as store:
        store.start("--bucket", "data")
        bodies = put(store, 5)
        store.wait_healthy()
        second = covey("serve", store.folder)
        assert second.returncode == 1 and "another covey process" in second.stderr
        assert covey("--config", store.dir(1), "serve").returncode == 2

        frozen = store.members()[0]
        os.kill(frozen, signal.SIGSTOP)
        for _ in range(5):  # each with a new connection
            assert_readable(store, bodies)
        for pid in store.members():
            os.kill(pid, signal.SIGKILL)
        store.wait_healthy()
        assert_readable(store, bodies)

        store.process.kill()
        store.process.wait()

        def is_closed():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", store.port)) != 0

        wait_until("the members have ended", is_closed)
        assert_readable(store.start(), bodies)


@pytest.mark.extended
def test_no_disk_holds_the_plain_secret_with_secret_file_key(tmp_path):
    env = ROOT | {"COVEY_SETTINGS": 'secret_file_key = "fd:7"'}
    with_key = ("bash", "-c", 'exec "$0" serve "$@" 7< <(echo a-key-of-sufficient-length)', BINARY)
    with DiskSet(tmp_path, 3) as store:
        status, said = store.refused(env=env)
        assert status == 1 and "fd:7" in said and not files_in(tmp_path)
        store.start("--bucket", "data", env=env, command=with_key)
        bodies = put(store, 5)
        before = store.wait_healthy()["nodes"][0]["id"]
        store.dir(1).rename(tmp_path / "lost")
        wait_until("the disk is replaced", lambda: store.wait_healthy()["nodes"][0]["id"] != before)
        assert all((store.dir(k) / "secret").read_text().startswith("sealed ") for k in (1, 2, 3))
        assert_readable(store, bodies)


@pytest.mark.extended
def test_a_single_directory_becomes_a_mirror_that_is_recovered(tmp_path):
    with DiskSet(tmp_path, 1) as store:
        store.start("--bucket", "data")
        bodies = put(store, 20) | put(store, 2, 3 * MIB)
        store.stop()
        store.use(2)
        store.start()
        assert "2 disks in one machine, both must stay online" in store.wait_healthy()["summary"]
        store.dir(1).rename(tmp_path / "lost")
        store.wait_for_text("covey recover disk1")
        wait_until("the recovery is accepted", lambda: covey("--config", store.dir(2), "recover", "disk1", "--accept-loss").returncode == 0, pause=1)
        store.wait_healthy()
        assert_readable(store, bodies)
        store.process.send_signal(signal.SIGINT)
        assert store.process.wait(ENDS_WITHIN_S) == 0


@pytest.mark.extended
def test_a_disk_with_an_outdated_secret_takes_no_connections(tmp_path):
    with DiskSet(tmp_path, 3) as store:
        store.start("--bucket", "data")
        bodies = put(store, 2)
        store.wait_healthy()
        store.stop()
        store.use(2)
        store.start()
        store.wait_for_text("it is not on the command line")
        store.covey("secret", "rotate", "--force")
        store.stop()
        store.use(3)
        # disk1 restarts beside only the outdated disk, so either may conclude that its secret is wrong.
        (store.dir(3) / "covey.toml").write_text("damaged")
        store.start()
        (store.dir(2) / "covey.toml").write_text("damaged in another way")
        wait_until("disk2 will not be restarted", lambda: re.search(r"\d\] \[error\] \S+/d2/covey.toml:1", store.said()))
        for pid in store.members():
            os.kill(pid, signal.SIGKILL)
        (store.dir(3) / "covey.toml").unlink()
        wait_until("a member stops", lambda: "is offline: it cannot serve" in store.said())
        (store.dir(2) / "covey.toml").unlink()
        wait_until("only the outdated disk is down", lambda: [node["answers"] for node in store.status().get("nodes", [])] == [True, True, False] and
                   "it cannot serve" in store.status_text())
        for _ in range(10):
            assert_readable(store, bodies)
        store.dir(3).rename(tmp_path / "outdated")
        store.wait_healthy()


def test_a_store_that_cannot_be_extended_stays_as_it_is(tmp_path):
    with DiskSet(tmp_path, 1) as store:
        bodies = put(store.start("--bucket", "data"))
        store.stop()
        (store.dir(1) / "disk-set.json.new" / "obstacle").mkdir(parents=True)
        settings = (store.dir(1) / "covey.toml").read_text()
        store.use(3)
        assert store.refused()[0] == 1 and not os.listdir(store.dir(2))
        assert (store.dir(1) / "covey.toml").read_text() == settings
        store.use(1)
        assert_readable(store.start(), bodies)


@pytest.mark.long
def test_a_store_of_the_last_release_is_extended_to_three_disks(tmp_path):
    default = {"access_key": "minioadmin", "secret_key": "minioadmin"}
    with DiskSet(tmp_path, 1) as store:
        store.folder = str(store.dir(1))
        store.start("--bucket", "data", env={}, command=(built(named("cae779d")["commit"]), "server"))
        bodies = put(store, 20, **default) | put(store, 20, 2000, **default) | put(store, 2, 4 * MIB, **default)
        store.stop()
        store.use(3)
        store.start(command=AS_MINIO)
        assert_readable(store, bodies)
        with pytest.raises(ClientError, match="InvalidAccessKeyId"):
            served(store.client(**default).list_buckets)
        store.wait_healthy()
        # Each member rounds its share up, so the figure slightly exceeds the objects' 8 MiB.
        wait_until("both large objects are erasure-coded", lambda: 8 * MIB <= store.status()["coding"]["coded_bytes"] < 8.25 * MIB)
        store.dir(1).rename(tmp_path / "lost")
        store.wait_for_text("degraded")
        store.wait_healthy()
        assert_readable(store, bodies)
