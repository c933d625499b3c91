"""A Covey cluster for one test file, started through deploy/local-cluster in a folder of its own."""
import fcntl
import functools
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import zlib
from concurrent.futures import ThreadPoolExecutor

import boto3
import botocore.config
import botocore.exceptions

import local_netns
import local_process

TREE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LONG = max(1, int(os.environ.get("COVEY_LONG", "1")))  # multiplies the rounds
FIRST_PORT = int(os.environ.get("COVEY_PORTS", "26000"))
PORTS = range(FIRST_PORT, max(30000, FIRST_PORT + 800))
SETTLES_WITHIN_S = 120  # nothing takes this long: a bound that ends a test that would wait for ever
UPLOADS_TRIED = 4
TRIED_BUCKET = "tried-by-the-tests"
NO_DISK_WARNING = "disk_warning = 100"  # for tests that expect no warnings: the host's disk may be nearly full
UNKNOWN_ERRORS = (botocore.exceptions.HTTPClientError, botocore.exceptions.ConnectionError)


@functools.cache
def random_mebibyte():
    return random.Random(0).randbytes(1 << 20)


def noise(size, start=b""):
    """`start`, filled up to `size` with bytes that compression does not shrink. Equal arguments give equal bytes."""
    at = zlib.crc32(start) % len(random_mebibyte())
    missing = max(0, size - len(start))
    return start + (random_mebibyte() * ((at + missing >> 20) + 1))[at:at + missing]


def take_ports(within=PORTS):
    """A base port whose neighbours, in the pattern of deploy/local-cluster, are free, and the lock that keeps other
    runs of these tests away from it until it is closed."""
    for base in [first + step for first in within[::400] for step in range(0, 100, 10)]:
        lock = open(os.path.join(tempfile.gettempdir(), f"covey-ports-{base}.lock"), "w")
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            lock.close()
            continue
        ports = [base + k for k in range(8)] + [base + hundred + k for hundred in (100, 200, 300) for k in range(1, 9)]
        if all(port_is_free(port) for port in ports):
            return base, lock
        lock.close()
    raise RuntimeError(f"no free ports in {within}")


def port_is_free(port):
    for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
        with socket.socket(socket.AF_INET, kind) as s:
            if kind == socket.SOCK_STREAM:
                s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                s.bind(("127.0.0.1", port))
            except OSError:
                return False
    return True


def wait_until(what, check, seconds=SETTLES_WITHIN_S, pause=0.1):
    """Returns check()'s first true value. A failure to reach a node counts as not yet."""
    end, last = time.monotonic() + seconds, None
    while time.monotonic() < end:
        try:
            value = check()
            if value:
                return value
            last = value
        except (botocore.exceptions.ClientError, *UNKNOWN_ERRORS) as e:
            last = e
        time.sleep(pause)
    raise AssertionError(f"waited {seconds} s in vain: {what}; last: {last!r}")


def served(call, **arguments):
    """What the call returns. It is made again after 503, which a node may answer whenever it is slow; any other error is raised."""
    end = time.monotonic() + SETTLES_WITHIN_S
    while True:
        try:
            return call(**arguments)
        except botocore.exceptions.ClientError as e:
            if status_of(e) != 503 or time.monotonic() > end:
                raise
        time.sleep(0.1)


def running(request, made, covey=None):
    """The rest of a fixture: yields the cluster while it runs; a failure of its tests shows its logs (tests/conftest.py)."""
    request.module.running_cluster = made
    try:
        yield made.up(covey)
    finally:
        made.down()


def shown(cluster, k, *command):
    done = cluster.covey(k, *command, "--json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def unwrapped(text):
    """`covey status` and `covey doctor` wrap their lines; this is their text with single spaces."""
    return " ".join(text.split())


def status_of(error):
    """The HTTP status of a ClientError."""
    return error.response["ResponseMetadata"]["HTTPStatusCode"]


class LocalCluster:
    def __init__(self, name, nodes=3, zones=None, settings=(), ports=PORTS, netns=False, capacity="10GiB", arbiter=None):
        """With `netns` each node has a network namespace of its own, so that links can be cut (nemesis.py). `arbiter`: which node is one."""
        self.dir = tempfile.mkdtemp(prefix=f"covey-{name}-")
        self.base, self.ports_lock = (3900, None) if netns else take_ports(ports)
        self.netns = netns
        self.network = ""
        self.nodes = range(1, nodes + 1)
        self.zones = zones or nodes
        self.settings = settings
        self.capacity = capacity  # of each node: not more than its disk has
        self.arbiter = arbiter
        self.env = {}
        self.mounts = []
        self.keep = False  # the folder, after down()
        self.program = None  # what covey() runs; None: this tree's

    def tool(self, command, *args):
        done = subprocess.run(
            [sys.executable, os.path.join(TREE, "deploy", "local-cluster"), command, *args, "--dir", self.dir],
            text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
        if done.returncode != 0:
            raise AssertionError(f"local-cluster {command} failed: {done.stdout}\n{self.log_tail()}")
        return done.stdout

    def up(self, covey=None):
        """`covey`: another binary than this tree's, as in start()."""
        options = ["--nodes", str(len(self.nodes)), "--zones", str(self.zones), "--s3-port", str(self.base)]
        options += ["--capacity", self.capacity, *(["--netns"] if self.netns else [])]
        for line in self.settings:
            options += ["--set", line]
        if self.arbiter:
            options += ["--set-for", str(self.arbiter), 'role = "arbiter"']
        self.tool("up", *options, *(["--covey", covey] if covey else []))
        with open(os.path.join(self.dir, "cluster.env")) as f:
            self.env = dict(line.rstrip("\n").split("=", 1) for line in f)
        with open(os.path.join(self.dir, "cluster.json")) as f:
            self.network = json.load(f).get("network", "")
        return self

    @property
    def links(self):
        """What cuts and heals the links between nodes. REQUIRES: netns, up."""
        return local_netns.Netns(self.dir, self.network)

    def down(self):
        """Stops whatever runs of it, whatever state it is in, and removes it. A node that does not stop is a failure."""
        trouble = None
        try:
            if os.path.exists(os.path.join(self.dir, "cluster.json")):
                self.tool("down")
        except (AssertionError, subprocess.TimeoutExpired) as e:
            trouble = e
        self.kill_all()
        for mount in self.mounts:
            subprocess.run(["umount", "-l", mount], check=False)
        if self.ports_lock:
            self.ports_lock.close()
        if not self.keep and not os.environ.get("COVEY_KEEP"):
            shutil.rmtree(self.dir, ignore_errors=True)
        if trouble:
            raise trouble

    def mount_small_disk(self, path, mebibytes):
        """A file system of that size on PATH, inside the cluster's folder. False where that is not allowed."""
        where = os.path.join(self.dir, path)
        os.makedirs(where, exist_ok=True)
        if os.geteuid() != 0 or not shutil.which("mount"):
            return False
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m,mode=700", "covey-test", where],
                              capture_output=True, check=False)
        if done.returncode == 0:
            self.mounts.append(where)
        return done.returncode == 0

    def pid(self, k):
        node = os.path.join(self.dir, f"node{k}")
        return local_process.running(os.path.join(node, "pid"), os.path.join(node, "covey.toml"))

    def pids(self):
        return [self.pid(k) for k in self.nodes]

    def kill(self, *which):
        """SIGKILL to all of these at once; returns when they are gone."""
        for k in which:
            if pid := self.pid(k):
                os.kill(pid, signal.SIGKILL)
        end = time.monotonic() + 60
        while any(self.pid(k) for k in which) and time.monotonic() < end:
            time.sleep(0.01)

    def kill_all(self):
        self.kill(*self.nodes)

    def start(self, k, wait=True, covey=None):
        """Without `wait` it may not serve yet."""
        self.tool("start", str(k), *([] if wait else ["--no-wait"]), *(["--covey", covey] if covey else []))

    def start_together(self, which, wait=True):
        """One alone would wait for the others."""
        with ThreadPoolExecutor(max(1, len(which))) as pool:
            list(pool.map(lambda k: self.start(k, wait), which))

    def add(self, zone=""):
        """One more node: it serves, and joins by itself."""
        self.tool("add", *(["--zone", zone] if zone else []))
        self.nodes = range(1, len(self.nodes) + 2)

    def wipe(self, k):
        """Kills node K and removes its data, metadata and identity."""
        self.tool("wipe", str(k))

    def heal(self):
        """Every node runs, hears every other one and says that the cluster is healthy."""
        if self.network:
            self.links.heal(self.nodes)
        for k in self.nodes:
            if not self.pid(k):
                if len([p for p in self.pids() if p]) == 0:
                    self.up()
                else:
                    self.start(k)
            self.resume(k)
        self.wait_healthy()

    def pause(self, k):
        """The node hangs: SIGSTOP."""
        if pid := self.pid(k):
            os.kill(pid, signal.SIGSTOP)

    def resume(self, k):
        if pid := self.pid(k):
            os.kill(pid, signal.SIGCONT)

    def covey(self, k, *args, stdin="", timeout=60):
        binary = self.program or os.environ.get("COVEY", os.path.join(TREE, "build", "release", "node", "covey"))
        return subprocess.run([binary, "--config", os.path.join(self.dir, f"node{k}", "covey.toml"), *args], text=True,
                              input=stdin, capture_output=True, timeout=timeout)

    def status(self, k):
        try:
            return json.loads(self.covey(k, "status", "--json").stdout)
        except ValueError:
            return {}

    def metrics_text(self, k):
        """What the node's /metrics answers, through the socket of its admin API."""
        with socket.socket(socket.AF_UNIX) as s:
            s.connect(os.path.join(self.dir, f"node{k}", "meta", "admin.sock"))
            s.sendall(b"GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
            return b"".join(iter(lambda: s.recv(65536), b"")).decode().partition("\r\n\r\n")[2]

    def metrics(self, k):
        """The node's numbers by name, with labels as in 'level{of="..."}'."""
        return {name: float(value)
                for name, value in re.findall(r"^covey_(\S+) (\S+)$", self.metrics_text(k), re.MULTILINE)}

    def levels(self, k):
        """What the node holds in memory beside each limit: {name: (used, limit)}."""
        numbers = self.metrics(k)
        return {name[5:]: (used, numbers["level_limit" + name[5:]]) for name, used in numbers.items() if name.startswith("level{")}

    def wait_healthy(self):
        for k in self.nodes:
            wait_until(f"node {k} says that the cluster is healthy", lambda k=k: self.status(k).get("healthy"))

    def refusal(self, k):
        """Why node K refuses an upload of 1 MiB; "" when it takes it, and others in other partitions."""
        client = self.client(k, timeout=60)
        try:
            for _ in range(UPLOADS_TRIED):
                key = f"{random.randrange(1 << 32)}"
                try:
                    client.put_object(Bucket=TRIED_BUCKET, Key=key, Body=noise(1 << 20))
                except client.exceptions.NoSuchBucket:
                    client.create_bucket(Bucket=TRIED_BUCKET)
                    client.put_object(Bucket=TRIED_BUCKET, Key=key, Body=noise(1 << 20))
                client.delete_object(Bucket=TRIED_BUCKET, Key=key)
        except (botocore.exceptions.ClientError, *UNKNOWN_ERRORS) as e:
            return str(e)
        return ""

    def check_told(self, *which):
        """No node says that the cluster is healthy while it refuses an upload of 1 MiB; what came about just now it may not
        have seen yet. Returns why each of them refuses; "" where it does not."""
        def truth(k):
            refusal = self.refusal(k)
            lies = refusal and self.covey(k, "status").returncode == 0
            return None if lies else (refusal,)

        return {k: wait_until(f"`covey status` of node {k} tells of refused uploads", lambda k=k: truth(k))[0]
                for k in which or self.nodes}

    def problems(self, k):
        """What `covey status` of node K lists, by kind."""
        return {problem["kind"]: problem for problem in self.status(k).get("problems", [])}

    def endpoint(self, k):
        return f"http://{self.host(k)}:{self.port(k)}"

    def host(self, k):
        return f"{self.network}.{k}" if self.netns else "127.0.0.1"

    def port(self, k, what="s3"):
        if self.netns:
            return self.base + {"s3": 0, "gossip": 1, "rpc": 2, "admin": 3, "console": 4}[what]
        return self.base + {"s3": k - 1, "gossip": 100 + k, "rpc": 200 + k, "admin": 300 + k, "console": 100 + k}[what]

    def client(self, k, timeout=20, connections=80, **config):
        """A boto3 client of node K that tries once."""
        return self.client_of(self.env["AWS_ACCESS_KEY_ID"], self.env["AWS_SECRET_ACCESS_KEY"], k, timeout, connections,
                              **config)

    def client_of(self, access_key, secret_key, k, timeout=20, connections=80, **config):
        """Likewise, of another user."""
        return boto3.client(
            "s3", endpoint_url=self.endpoint(k), aws_access_key_id=access_key, aws_secret_access_key=secret_key,
            region_name=self.env["AWS_REGION"],
            config=botocore.config.Config(
                retries={"total_max_attempts": 1}, connect_timeout=timeout, read_timeout=timeout,
                max_pool_connections=connections, s3={"addressing_style": "path"}, **config))

    def clients(self, **kw):
        return [self.client(k, **kw) for k in self.nodes]

    def log(self, k):
        try:
            with open(os.path.join(self.dir, f"node{k}", "log"), errors="replace") as f:
                return f.read()
        except OSError:
            return ""

    def log_tail(self, lines=25):
        return "\n".join(f"--- node {k}\n" + "\n".join(self.log(k).splitlines()[-lines:]) for k in self.nodes)
