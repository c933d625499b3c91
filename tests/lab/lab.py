"""Sites in network namespaces, with one node each. Nothing leads from them to this machine's network."""
import contextlib
import ctypes
import fcntl
import json
import mmap
import os
import pathlib
import secrets
import shutil
import struct
import subprocess
import tempfile
import time

import boto3
import botocore.config

HERE = pathlib.Path(__file__).resolve().parent
COVEY = os.environ.get("COVEY") or str(HERE.parents[1] / "build/release/node/covey")
ACCESS_KEY, SECRET = "GK" + secrets.token_hex(12), secrets.token_hex(32)  # Garage takes no other form
TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
LIBC = ctypes.CDLL(None, use_errno=True)


class Line(ctypes.Structure):
    """Of one site, as in relay.c. `jitter_s` and `loss` are of what it sends; larger packets than `packet_bytes_max` do not reach it."""
    _fields_ = [(name, ctypes.c_double) for name in "up_mbit down_mbit queue_s delay_s jitter_s loss packet_bytes_max off sent_bytes".split()]


def run(*args):
    subprocess.run([str(arg) for arg in args], check=True)


@contextlib.contextmanager
def entered(namespace):
    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{namespace}") as there:
        if LIBC.setns(there.fileno(), 0):
            raise OSError(ctypes.get_errno(), "setns")
        try:
            yield
        finally:
            LIBC.setns(home.fileno(), 0)


class Lab:
    """Three sites with a healthy cluster and a bucket. Their lines have no limit at first."""

    def __init__(self, sites=3, covey=COVEY, round_trip_ms=0, allows_bbr=True):
        self.round_trip_ms = round_trip_ms  # from the start, as real nodes meet it
        self.congestion = "cubic" if allows_bbr else "lock cubic"  # Debian's default; a socket cannot change a locked one
        self.sites, self.program = range(sites), covey
        self.name = "covey-lab-" + secrets.token_hex(3)
        self.outside = sites  # one more site, without a node: the far end of other traffic
        self.nodes = {}
        self.cleanup = contextlib.ExitStack()
        self.bucket = "photos"

    def __enter__(self):
        with self.cleanup:
            self.dir = pathlib.Path(tempfile.mkdtemp(prefix=self.name))
            self.cleanup.callback(shutil.rmtree, self.dir)
            self.connect()
            self.shape(0, self.round_trip_ms)
            self.start_cluster()
            with self.inside(min(self.nodes)):
                self.client(tries=10).create_bucket(Bucket=self.bucket)
            self.cleanup = self.cleanup.pop_all()
        return self

    def __exit__(self, *_):
        self.cleanup.close()

    def start_cluster(self):
        for site in self.sites:
            self.configure(site)
            self.start(site)
        self.wait_healthy()
        self.covey(0, "key", "import", "--access-key", ACCESS_KEY, "--secret-key-stdin", "--name", "me", input=SECRET, check=True)

    def spawn(self, *args, **more):
        process = subprocess.Popen([str(arg) for arg in args], stdin=subprocess.DEVNULL, **more)
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.kill)
        return process

    def connect(self):
        shared = ctypes.CDLL(None).memfd_create(b"lines", 1)  # MFD_CLOEXEC; not every build of Python has this call
        size = ctypes.sizeof(Line) * (self.outside + 1)
        os.ftruncate(shared, size)
        self.lines = (Line * (self.outside + 1)).from_buffer(mmap.mmap(shared, size))
        devices = []
        for site in (*self.sites, self.outside):
            namespace = self.line_namespace(site)
            run("ip", "netns", "add", namespace)
            self.cleanup.callback(run, "ip", "netns", "del", namespace)
            with entered(namespace):
                devices.append(os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK))
                fcntl.ioctl(devices[-1], TUNSETIFF, struct.pack("16sH22x", b"wan", TUN_WITHOUT_HEADER))
            for command in ("link set lo up", "link set wan txqueuelen 20000 up", f"address add {self.address(site)} dev wan",
                            f"route add default dev wan congctl {self.congestion}"):
                run("ip", "-n", namespace, *command.split())
        run("cc", "-O1", HERE / "relay.c", "-o", self.dir / "relay")
        self.spawn(self.dir / "relay", shared, *devices, pass_fds=[shared, *devices])
        for descriptor in (shared, *devices):
            os.close(descriptor)

    def line_namespace(self, site):
        return f"{self.name}-{site}"

    def namespace(self, site):
        """Of the site's box."""
        return self.line_namespace(site)

    def inside(self, site):
        """This thread, and the threads and processes that it starts meanwhile, are at the site."""
        return entered(self.namespace(site))

    def shape(self, up_mbit, round_trip_ms=60, loss=0, jitter_ms=0):
        """Gives every site a home line: at least 50 Mbit/s down, and a router with a queue of 100 ms."""
        for line in self.lines:
            line.up_mbit, line.down_mbit = up_mbit, up_mbit and max(50, up_mbit)
            line.queue_s, line.delay_s, line.loss = 0.1, round_trip_ms / 4000, loss
            line.jitter_s = jitter_ms / 1000

    def sent(self):
        """Bytes that have left each site, with all headers."""
        return [self.lines[site].sent_bytes for site in self.sites]

    @staticmethod
    def address(site):
        return f"198.18.{site + 1}.1"

    def home(self, site):
        return self.dir / f"box{site}"

    def configure(self, site, **settings):
        home = self.home(site)
        home.mkdir(exist_ok=True)
        (home / "secret").touch(0o600)
        (home / "secret").write_text(SECRET + "\n")
        usual = {"name": f"box{site}", "zone": f"site{site}", "advertise": self.address(site),
                 "seeds": [f"{self.address(0)}:3901"] if site else [],
                 "disk_warning": 100}  # the host's disk may be nearly full
        (home / "covey.toml").write_text("".join(f"{name} = {json.dumps(value)}\n" for name, value in (usual | settings).items()))

    def command(self, site, *args):
        return [self.program, "--config", self.home(site) / "covey.toml", *args]

    def start(self, site):
        with self.inside(site), open(self.home(site) / "log", "ab") as log:
            self.nodes[site] = self.spawn(*self.command(site, "serve"), stdout=log, stderr=log)

    def kill(self, site):
        self.nodes[site].kill()
        self.nodes[site].wait()

    def covey(self, site, *args, check=False, **more):
        with self.inside(site):
            return subprocess.run(self.command(site, *args), capture_output=True, text=True, check=check, **more)

    def start_local_reads(self):
        done = self.covey(0, "local-reads", "on")
        if done.returncode:
            raise RuntimeError(f"covey local-reads on: {done.stderr}")
        time.sleep(2)  # the setting reaches the other nodes within a second

    def status(self, site):
        said = self.covey(site, "status", "--json").stdout
        return {"healthy": False, "nodes": [], "problems": []} | json.loads(said or "{}")

    def wait(self, what, holds, within_s=300):
        end = time.monotonic() + within_s
        while not (result := holds()):
            if time.monotonic() > end:
                logs = "".join((self.home(site) / "log").read_text()[-3000:] for site in self.nodes)
                raise TimeoutError(f"not in {within_s} s: {what}\n{self.covey(0, 'status').stdout}{logs}")
            time.sleep(1)
        return result

    def wait_healthy(self):
        def is_well(site):
            status = self.status(site)
            busy = any(problem["kind"] in ("layout-change", "copies-owed") for problem in status["problems"])
            return status["healthy"] and not busy and sum(node["member"] for node in status["nodes"]) == len(self.sites)
        self.wait("all nodes are healthy", lambda: all(map(is_well, self.sites)))

    @staticmethod
    def client(tries=1, endpoint="http://127.0.0.1:3900"):
        """For the node of the site at which it is used: see inside()."""
        config = botocore.config.Config(retries={"mode": "standard", "total_max_attempts": tries}, proxies={})
        return boto3.session.Session().client("s3", endpoint_url=endpoint, aws_access_key_id=ACCESS_KEY,
                                              aws_secret_access_key=SECRET, region_name="us-east-1", config=config)
