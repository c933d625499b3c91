"""A real Ceph on 127.0.0.1: one monitor, one OSD that keeps its data in memory, and one S3 gateway. `install-ceph` fetches the programs."""
import glob
import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
import uuid

import pytest

from local import SETTLES_WITHIN_S, TREE, take_ports, wait_until
from other_store import OtherStore

ROOT = os.path.join(TREE, "build", "ceph")

SETTINGS = """
[global]
fsid = {fsid}
mon host = {monitor}
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
ms bind port min = {first_port}
ms bind port max = {last_port}
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
run dir = {dir}
crash dir = {dir}
admin socket = {dir}/$name.asok
log file = {dir}/$name.log
mon cluster log file = {dir}/cluster.log
erasure code dir = {libraries}/ceph/erasure-code
plugin dir = {libraries}/ceph
osd class dir = {libraries}/rados-classes
mon data = {dir}/mon
mon data avail crit = 1
mon allow pool size one = true
osd data = {dir}/osd
osd objectstore = memstore
memstore device bytes = 2147483648
osd op num shards = 1
osd crush chooseleaf type = 0
osd pool default size = 1
osd pool default min size = 1
osd pool default pg num = 4
osd pool default pgp num = 4
osd pool default pg autoscale mode = off
rgw data = {dir}/rgw
rgw frontends = beast endpoint=127.0.0.1:{s3_port}
rgw thread pool size = 16
rgw enable apis = s3
"""

# `ceph osd new`, without the Python packages that the `ceph` command needs.
REGISTER_OSD = """
import ctypes, sys
rados, cluster = ctypes.CDLL("librados.so.2"), ctypes.c_void_p()
assert rados.rados_create(ctypes.byref(cluster), b"admin") == 0
assert rados.rados_conf_read_file(cluster, None) == 0 and rados.rados_connect(cluster) == 0
command = (ctypes.c_char_p * 1)(sys.argv[1].encode())
assert rados.rados_mon_command(cluster, command, ctypes.c_size_t(1), b"", ctypes.c_size_t(0), None, None, None, None) == 0
rados.rados_shutdown(cluster)
"""


class Ceph(OtherStore):
    """As a context manager it runs, and is removed afterwards. It serves as the other store of a link, and as the old store of an import."""
    kind, ca = "s3", None

    def __init__(self):
        if not os.path.exists(os.path.join(ROOT, "ready")):
            pytest.skip("there is no Ceph: see tests/links/install-ceph")
        self.port, self.ports_lock = take_ports()
        super().__init__(self.port, f"ceph{secrets.token_hex(6)}", secrets.token_hex(16))
        self.url, self.dir, self.daemons = f"http://127.0.0.1:{self.port}", tempfile.mkdtemp(prefix="covey-ceph-"), []
        self.libraries = glob.glob(f"{ROOT}/usr/lib/*-linux-gnu")[0]
        self.env = {"HOME": self.dir, "PATH": f"{ROOT}/usr/bin:{os.environ['PATH']}", "CEPH_CONF": f"{self.dir}/ceph.conf",
                    "LD_LIBRARY_PATH": ":".join([self.libraries, f"{self.libraries}/ceph", f"{ROOT}/usr/lib", *glob.glob(f"{ROOT}/lib/*")])}

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.kill()
        self.ports_lock.close()
        shutil.rmtree(self.dir, ignore_errors=True)

    def start(self):
        fsid, osd, monitor = str(uuid.uuid4()), str(uuid.uuid4()), f"[v2:127.0.0.1:{self.port + 1}]"
        for part in ("mon", "osd", "rgw"):
            os.mkdir(os.path.join(self.dir, part))
        with open(self.env["CEPH_CONF"], "w") as f:
            f.write(SETTINGS.format(fsid=fsid, monitor=monitor, first_port=self.port + 101, last_port=self.port + 108, s3_port=self.port,
                                    dir=self.dir, libraries=self.libraries))
        self.run("monmaptool", "--create", "--addv", "a", monitor, "--fsid", fsid, "monmap")
        self.run("ceph-mon", "--mkfs", "-i", "a", "--monmap", "monmap")
        self.spawn("ceph-mon", "-f", "-i", "a")
        self.run(sys.executable, "-c", REGISTER_OSD, json.dumps({"prefix": "osd new", "uuid": osd}))
        self.run("ceph-osd", "-i", "0", "--mkfs", "--osd-uuid", osd)
        self.spawn("ceph-osd", "-f", "-i", "0")
        # This waits for the OSD, and makes the gateway's pools.
        self.run("radosgw-admin", "user", "create", "--uid", "tester", "--display-name", "tester",
                 "--access-key", self.key["access_key"], "--secret", self.key["secret_key"])
        self.spawn("radosgw", "-f", "-n", "client.admin")
        wait_until("Ceph serves", self.s3.list_buckets)

    def kill(self):
        for daemon in self.daemons:
            daemon.kill()
            daemon.wait()

    def run(self, *command):
        done = subprocess.run(command, env=self.env, cwd=self.dir, text=True, capture_output=True, timeout=3 * SETTLES_WITHIN_S)
        assert done.returncode == 0, f"{command[0]}: {done.stdout}{done.stderr}"

    def spawn(self, *command):
        with open(os.path.join(self.dir, "log"), "a") as log:
            self.daemons.append(subprocess.Popen(command, env=self.env, cwd=self.dir, stdout=log, stderr=log))

    def log_tail(self, lines=25):
        with open(os.path.join(self.dir, "client.admin.log"), errors="replace") as f:
            return "".join(f.readlines()[-lines:])
