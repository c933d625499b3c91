"""Covey and SeaweedFS on counted disks, and a client for them."""
import collections
import concurrent.futures
import contextlib
import ctypes
import glob
import hashlib
import hmac
import http.client
import json
import mmap
import os
import random
import re
import secrets
import signal
import struct
import subprocess
import threading
import time
import urllib.parse

from counted_disk import LIBC, MIB, RESULTS, Disk, kernel_file, read, run, say, until, write

BUILD = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "build")
COVEY = os.path.abspath(os.environ.get("COVEY") or f"{BUILD}/release/node/covey")
PEERS = f"{BUILD}/old-stores"
KEY = ("GK" + secrets.token_hex(12), secrets.token_hex(32))
NOISE = random.Random(0).randbytes(17 * MIB)


class S3:
    def __init__(self, port):
        self.port, self.local = port, threading.local()

    def ask(self, method, path, body=b"", **query):
        now, host = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), f"127.0.0.1:{self.port}"
        query = urllib.parse.urlencode(sorted((name.replace("_", "-"), value) for name, value in query.items()))
        names, scope, digest = "host;x-amz-content-sha256;x-amz-date", f"{now[:8]}/us-east-1/s3/aws4_request", "UNSIGNED-PAYLOAD"
        request = f"{method}\n{path}\n{query}\nhost:{host}\nx-amz-content-sha256:{digest}\nx-amz-date:{now}\n\n{names}\n{digest}"
        signed = ("AWS4" + KEY[1]).encode()
        for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"]:
            signed = hmac.digest(signed, part.encode(), "sha256")
        headers = {"x-amz-content-sha256": digest, "x-amz-date": now, "Authorization":
                   f"AWS4-HMAC-SHA256 Credential={KEY[0]}/{scope}, SignedHeaders={names}, Signature={signed.hex()}"}
        connection = vars(self.local).pop("connection", None) or http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        connection.request(method, path + ("?" + query if query else ""), body, headers)
        reply = connection.getresponse()
        body, self.local.connection = reply.read(), connection
        if reply.status >= 300 and b"AlreadyOwned" not in body:
            raise RuntimeError(f"{method} {path}: {reply.status} {body[:300]}")
        return body

    def each(self, method, keys, at_once=1, size=None):
        """Returns the bytes that were read. `size`: of a body, from its key."""
        def one(key):
            body = b""
            if size:  # no two are equal, and none can be compressed
                at = random.randrange(MIB)
                body = secrets.token_bytes(16) + NOISE[at:at + size(key) - 16]
            for tries_left in range(5, -1, -1):
                try:
                    return len(self.ask(method, f"/store/{key}", body))
                except (OSError, RuntimeError, http.client.HTTPException) as e:
                    if not tries_left:
                        raise
                    RESULTS["retries"] = RESULTS.get("retries", 0) + 1
                    RESULTS["last_retry"] = str(e)[:300]
                    time.sleep(1)
        keys = iter(list(keys))
        with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
            return sum(pool.map(lambda _: sum(map(one, keys)), range(at_once)))


class Node:
    """Its files are in `meta` and `data` on its disk."""

    def __init__(self, undo, home, k=1):
        self.k, self.home, self.port = k, f"{home}/node{k}", 14000 + 10 * k
        os.makedirs(self.home)
        self.disk, self.process, self.enter, self.settings = Disk(undo, f"{self.home}/disk"), None, [], ""
        self.meta, self.data, self.s3 = f"{self.disk.path}/meta", f"{self.disk.path}/data", S3(self.port)
        undo.callback(self.stop, signal.SIGKILL)

    def spawn(self):
        os.makedirs(self.meta, exist_ok=True), os.makedirs(self.data, exist_ok=True)
        command, env = self.command()
        with open(f"{self.home}/log", "ab") as log:
            self.process = subprocess.Popen([*self.enter, *command], stdout=log, stderr=log, env=os.environ | env, cwd=self.home)

    def wait_serving(self):
        def serves():
            if self.process.poll() is not None:
                raise SystemExit(f"node {self.k} ended with {self.process.returncode}: {read(self.home, 'log')[-1500:]}")
            return self.s3.ask("GET", "/store/first")
        until("the node serves", serves, 0.05)

    def stop(self, how=signal.SIGTERM):
        if self.process:
            self.process.send_signal(how)
            self.process.wait()

    def create(self):
        self.disk.mount(counted=False)
        self.spawn()
        self.set_up()

    def set_up(self):
        until("a bucket is made", lambda: [self.s3.ask("PUT", "/store"), self.s3.ask("PUT", "/store/first", b"x")], seconds=120)

    def wait_filled(self):
        pass

    def wait_idle(self):
        self.disk.wait_quiet()

    def restart_cold(self):
        self.stop()
        self.disk.mount(counted=True)
        self.spawn()
        self.wait_serving()
        self.wait_idle()
        self.forget()

    def forget(self):
        """Takes the files that it has mapped or open out of the page cache."""
        self.disk.sync()
        pid, files = self.process.pid, set()
        handle = LIBC.pidfd_open(pid, 0)  # not every build of Python has this call
        for line in read("proc", pid, "maps").splitlines():
            if self.disk.path in line and "lock" not in line:
                begin, end = (int(word, 16) for word in line.split()[0].split("-"))
                LIBC.syscall(440, handle, (ctypes.c_size_t * 2)(begin, min(end - begin, 1 << 30)), 1, 21, 0)  # process_madvise, MADV_PAGEOUT
        os.close(handle)
        for link in glob.glob(kernel_file("proc", pid, "fd", "*")):
            with contextlib.suppress(OSError):
                files.add(os.readlink(link))
        for name in files:
            if name.startswith(self.disk.path) and os.path.isfile(name):
                with open(name) as f:
                    os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def space(self):
        return {"meta": int(run("du", "-sB1", self.meta).split()[0]), "data": int(run("du", "-sB1", self.data).split()[0]),
                "inodes": 256 * int(run("du", "-s", "--inodes", self.data).split()[0])}


class Covey(Node):
    secret, seeds = secrets.token_hex(32), ()

    def command(self):
        write(f"{self.home}/secret", self.secret), os.chmod(f"{self.home}/secret", 0o600)
        listen = "".join(f'{name}_listen = "127.0.0.1:{self.port + i}"\n' for i, name in enumerate(("s3", "gossip", "rpc", "admin")))
        write(f"{self.home}/covey.toml",
              f'name = "node{self.k}"\nzone = "zone{self.k}"\nmeta_dir = "{self.meta}"\ndata_dirs = ["{self.data}"]\n{listen}'
              f'seeds = {json.dumps([f"127.0.0.1:{port + 1}" for port in self.seeds])}\nbroadcast = false\nconsole_listen = "off"\n{self.settings}')
        return [COVEY, "--config", f"{self.home}/covey.toml", "serve"], {}

    def cli(self, *words, **kw):
        return run(COVEY, "--config", f"{self.home}/covey.toml", *words, **kw)

    def repair(self):
        return json.loads(self.cli("repair", "status", "--json"))

    def metric(self, name):
        connection = http.client.HTTPConnection("127.0.0.1", self.port + 3, timeout=60)
        connection.request("GET", "/metrics")
        return float(re.search(rf"^{re.escape(name)} (\S+)", connection.getresponse().read().decode(), re.M)[1])

    def set_up(self):
        until("a key is made", lambda: self.cli("key", "import", "--access-key", KEY[0], "--secret-key-stdin", "--name", "a", input=KEY[1]), seconds=120)
        super().set_up()

    def wait_healthy(self, members=1):
        until("it is healthy", lambda: sum(node["member"] for node in json.loads(self.cli("status", "--json"))["nodes"]) >= members)

    def wait_idle(self):
        until("the metadata is checked", lambda: self.repair()["metadata"]["verified_ms"])
        super().wait_idle()

    def space(self):
        """Without the journal, snapshots, reserves and LMDB's free pages. The last segment is preallocated."""
        records = 0
        for name in glob.glob(f"{self.data}/segments/*.seg"):
            with open(name, "rb") as f:
                records += len(f.read().rstrip(b"\0"))
        tables = lmdb_tables(f"{self.meta}/meta.mdb")
        return {"meta": sum(table["pages"] for name, table in tables.items() if name != "free"), "data": records}


class Weed(Node):
    def command(self):
        write(f"{self.home}/s3.json", json.dumps({"identities": [
            {"name": "a", "credentials": [{"accessKey": KEY[0], "secretKey": KEY[1]}], "actions": ["Admin", "Read", "Write", "List"]}]}))
        ports = [f"-{name}.port={self.port + i}" for i, name in enumerate(("s3", "master", "volume", "filer"))]
        return [f"{PEERS}/bin/weed", "-logtostderr=true", "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={self.data}",
                f"-master.dir={self.meta}", "-master.telemetry=false", "-s3", f"-s3.config={self.home}/s3.json", "-s3.port.iceberg=0",
                "-master.volumeSizeLimitMB=1024", "-volume.max=50", "-volume.preStopSeconds=0", *ports], {}


STORES = {"covey": Covey, "weed": Weed}


def lmdb_tables(path):
    """Where the bytes of Covey's meta.mdb are. `jumps`: leaves that do not follow their predecessor, so a scan's seeks."""
    with open(path, "rb") as f:
        file = mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ)
    page_bytes = struct.unpack_from("I", file, 40)[0]
    newest = max((0, page_bytes), key=lambda at: struct.unpack_from("Q", file, at + 144))
    tables, branches = collections.defaultdict(collections.Counter), []

    def leaves(page):
        at = page * page_bytes
        flags, lower = struct.unpack_from("2H", file, at + 10)
        nodes = [(at + o + 8, *struct.unpack_from("I2H", file, at + o)) for o in struct.unpack_from(f"{(lower - 16) // 2}H", file, at + 16)]
        if flags & 2:
            yield page, nodes
        else:
            branches.append(page)
            for _, child, _, _ in nodes:
                yield from leaves(child)

    root = next(struct.unpack_from("Q", file, at + key + 40)[0] for _, nodes in leaves(struct.unpack_from("Q", file, newest + 128)[0])
                for at, _, _, key in nodes if file[at:at + key] == b"rows")
    last = 0
    for page, nodes in leaves(root):
        for at, value, flags, key in nodes:
            long_value = -(-(16 + value) // page_bytes) * page_bytes if flags & 1 else 0
            tables[f"0x{file[at]:02x}"].update(rows=1, keys=key, values=value, pages=page_bytes / len(nodes) + long_value)
        tables[f"0x{file[nodes[0][0]]:02x}"].update(leaves=1, jumps=page != last + 1)
        last = page
    tables["branches"]["pages"] = len(branches) * page_bytes
    tables["free"]["pages"] = len(file) - sum(table["pages"] for table in tables.values())
    file.close()
    return tables


def tell_tables(node, name, objects):
    tables = lmdb_tables(f"{node.meta}/meta.mdb")
    RESULTS[name] = {table: {what: round(n / objects, 3) for what, n in c.items()} for table, c in tables.items() if c["pages"] > objects}
    for table, per_object in RESULTS[name].items():
        say(f"    {name}, per object, {table}:", *(f"{what} {n:g}" for what, n in per_object.items()))


def cache_limit(undo, name, mebibytes):
    """A cgroup below this process's own, whose page cache is cut back five times a second. Returns a command that enters it.

    A fixed limit that leaves so little cache would have the node killed whenever it needs a few MiB more."""
    own = dict(line.split(":", 2)[1:] for line in read("proc/self/cgroup").splitlines()).get("memory")
    if not own:
        raise SystemExit("--cache needs the memory controller of cgroup v1")
    folder, ended = kernel_file("sys/fs/cgroup/memory", own.lstrip("/"), f"seeks-{os.getpid()}-{name}"), threading.Event()

    def squeeze():
        while not ended.wait(0.2):
            with contextlib.suppress(OSError):  # EBUSY: not all can be given up now
                cached = int(re.search(r"^cache (\d+)", read(folder, "memory.stat"), re.M)[1])
                limit = int(read(folder, "memory.usage_in_bytes")) - cached + mebibytes * MIB
                try:
                    if cached > mebibytes * MIB:
                        write(f"{folder}/memory.limit_in_bytes", str(limit))
                finally:
                    write(f"{folder}/memory.limit_in_bytes", str(limit + 48 * MIB))
    os.mkdir(folder)
    undo.callback(os.rmdir, folder)
    undo.callback(ended.set)
    threading.Thread(target=squeeze, daemon=True).start()
    return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', f"{folder}/cgroup.procs"]
