"""A file system on a disk that counts its seeks, flushes and bytes, and can be as slow as a hard disk. `seeks` describes the method."""
import bisect
import collections
import contextlib
import ctypes
import fcntl
import glob
import http.client
import mmap
import os
import select
import signal
import struct
import subprocess
import time

LIBC = ctypes.CDLL(None, use_errno=True)
SEEK_S, BYTES_PER_S, QUEUE_DEPTH, STARVES_AFTER_S = 0.008, 150e6, 32, 0.5
READ, WRITE, FLUSH = 15, 16, 20  # FUSE's numbers
RECORD = struct.Struct("BQI")  # of a trace: operation, offset, size
MIB, PATIENCE_S = 1 << 20, 1800
RESULTS = {}


def kernel_file(*parts):
    return os.path.join(os.sep, *map(str, parts))


def read(*parts):
    with open(kernel_file(*parts)) as f:
        return f.read()


def write(path, text):
    with open(path, "w") as f:
        f.write(text)


def run(*command, **kw):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, **kw)
    if done.returncode:
        raise RuntimeError(f"{command[:5]}: {done.stderr[-600:]}{done.stdout[-300:]}")
    return done.stdout.strip()


def say(*words):
    print(time.strftime("%H:%M:%S"), *words, flush=True)


def until(what, condition, pause=0.5, seconds=PATIENCE_S):
    end, trouble = time.monotonic() + seconds, None
    while time.monotonic() < end:
        try:
            if found := condition():
                return found
        except (OSError, RuntimeError, ValueError, http.client.HTTPException) as e:
            trouble = e
        time.sleep(pause)
    raise SystemExit(f"waited in vain until {what}: {trouble}")


def service_time(head, offset, size):
    """`head`: where the last request ended; None after a flush."""
    skipped = offset - head if head is not None and offset >= head else float("inf")
    return min(SEEK_S, skipped / BYTES_PER_S) + size / BYTES_PER_S


def serve_disk(fuse, image, trace, slow):
    """A FUSE file system of one file."""
    def answer(unique, reply=b"", error=0):
        with contextlib.suppress(FileNotFoundError):
            os.writev(fuse, [struct.pack("IiQ", 16 + len(reply), error, unique), reply])

    def attributes(node):
        mode = 0o40700 if node == 1 else 0o100600
        return struct.pack("6Q10I", node, os.fstat(image).st_size, 0, 0, 0, 0, 0, 0, 0, mode, 1, 0, 0, 0, 4096, 0)

    def take():
        os.readv(fuse, [buffer])
        _, op, unique, node = struct.unpack_from("IIQQ", buffer)
        if op in (READ, WRITE, FLUSH):
            offset, size = struct.unpack_from("QI", buffer, 48) if op != FLUSH else (0, 0)
            waiting.append((op, offset, size, unique, time.monotonic(), bytes(buffer[80:80 + size]) if op == WRITE else b""))
        elif op == 26:  # init: large writes, asynchronous direct I/O
            flags = 1 << 5 | 1 << 15 | 1 << 22
            answer(unique, struct.pack("4I2H2I2H8I", 7, 31, 0, flags, QUEUE_DEPTH, QUEUE_DEPTH, MIB, 1, 256, 0, *[0] * 8))
        elif op == 1:  # lookup
            answer(unique, struct.pack("4Q2I", 2, 0, 3600, 3600, 0, 0) + attributes(2))
        elif op == 3:  # getattr
            answer(unique, struct.pack("Q2I", 3600, 0, 0) + attributes(node))
        elif op == 14:  # open: past the page cache
            answer(unique, struct.pack("Q2I", 0, 1, 0))
        elif op == 17:  # statfs
            answer(unique, struct.pack("5Q10I", 0, 0, 0, 0, 0, 4096, 255, 4096, *[0] * 7))
        elif op not in (2, 36, 42):  # forget and interrupt have no answer
            answer(unique, error=0 if op in (18, 25) else -38)

    buffer, waiting, head, owed_s = memoryview(bytearray(MIB + 8192)), [], None, 0
    while True:
        while select.select([fuse], [], [], 0 if waiting else None)[0]:
            take()
        chosen = waiting[0]
        if chosen[0] != FLUSH and time.monotonic() - chosen[4] < STARVES_AFTER_S:
            chosen = min(waiting, key=lambda request: (request[1] - (head or 0)) % (1 << 60))
        waiting.remove(chosen)
        op, offset, size, unique, _, data = chosen
        os.write(trace, RECORD.pack(op, offset, size))
        if slow[0] and op != FLUSH and (owed_s := owed_s + service_time(head, offset, size)) > 0.001:
            began = time.monotonic()
            time.sleep(owed_s)
            owed_s = max(-SEEK_S, owed_s - (time.monotonic() - began))  # a busy machine oversleeps
        head = None if op == FLUSH else offset + size
        if op == READ:
            answer(unique, os.pread(image, size, offset))
        else:
            answer(unique, struct.pack("2I", os.pwrite(image, data, offset), 0) if op == WRITE else b"")


def extents_of(path):
    """(begin, end) on the device."""
    found, at, most = [], 0, 512
    with contextlib.suppress(OSError), open(path) as f:
        while True:
            asked = bytearray(struct.pack("2Q4I", at, 1 << 50, 0, 0, most, 0) + bytes(56 * most))
            fcntl.ioctl(f, 0xC020660B, asked)  # FS_IOC_FIEMAP
            count = struct.unpack_from("I", asked, 20)[0]
            for i in range(count):
                logical, physical, length = struct.unpack_from("3Q", asked, 32 + 56 * i)
                found.append((physical, physical + length))
                at = logical + length
            if count < most:
                break
    return found


class Disk:
    def __init__(self, undo, path):
        self.path, self.image, self.trace = path, path + ".img", path + ".trace"
        self.slow, self.mounted = mmap.mmap(-1, 1), contextlib.ExitStack()
        os.makedirs(path), os.makedirs(path + ".fuse")
        undo.callback(self.unmount)
        self.format()

    def format(self):
        self.unmount()
        with open(self.image, "w") as f, open(self.trace, "a"):
            f.truncate(16 << 30)
        # Nothing is left for the kernel to set up later: that would count as the node's writing.
        run("mkfs.ext4", "-q", "-b", "4096", "-E", "assume_storage_prezeroed=1", self.image)

    def mount(self, counted):
        """Afterwards nothing of it is in the cache."""
        self.unmount()
        device = run("losetup", "--find", "--show", "--direct-io=on", self.serve() if counted else self.image)
        self.mounted.callback(run, "losetup", "--detach", device)
        rotational = kernel_file("sys/block", os.path.basename(device), "queue/rotational")
        self.mounted.callback(write, rotational, read(rotational))
        write(rotational, "1")  # a node reads ahead and through gaps only on hard disks
        run("mount", "-o", "noatime" if counted else "noatime,nobarrier", device, self.path)
        self.mounted.callback(until, "the disk is unmounted", lambda: run("umount", self.path) == "", seconds=30)

    def unmount(self):
        self.slow[0] = False
        self.mounted.close()

    def serve(self):
        at, fuse = self.path + ".fuse", os.open(kernel_file("dev", "fuse"), os.O_RDWR)
        if LIBC.mount(b"disk", at.encode(), b"fuse", 0, f"fd={fuse},rootmode=40000,user_id=0,group_id=0".encode()):
            raise OSError(ctypes.get_errno(), "cannot mount FUSE")
        if not (child := os.fork()):
            try:
                os.setsid()
                serve_disk(fuse, os.open(self.image, os.O_RDWR), os.open(self.trace, os.O_WRONLY | os.O_APPEND), self.slow)
            finally:
                os._exit(0)
        os.close(fuse)
        self.mounted.callback(lambda: (LIBC.umount2(at.encode(), 2), os.kill(child, signal.SIGKILL), os.waitpid(child, 0)))
        return f"{at}/disk"

    def sync(self):
        run("sync", "--file-system", self.path)

    def mark(self):
        return os.path.getsize(self.trace)

    def wait_quiet(self, seconds=2):
        def quiet():
            before = self.mark()
            time.sleep(seconds)
            return self.mark() == before
        until("the disk is quiet", quiet, 0)

    def cost(self, begin, end):
        meta = sorted(extent for name in glob.glob(f"{self.path}/meta/**", recursive=True) if os.path.isfile(name)
                      for extent in extents_of(name))
        with open(self.trace, "rb") as f:
            records = RECORD.iter_unpack(os.pread(f.fileno(), end - begin, begin))
        cost, head, data_head = collections.Counter(), None, None
        for op, offset, size in records:
            if op == FLUSH:
                cost["flushes"] += 1
                head = data_head = None
                continue
            i = bisect.bisect(meta, (offset, 1 << 62))
            is_meta, way = i > 0 and offset < meta[i - 1][1], "read" if op == READ else "written"
            cost["seeks"] += offset != head
            cost["ms"] += 1000 * service_time(head, offset, size)
            cost[way] += size
            if is_meta:
                cost["meta_seeks"] += offset != head
                cost["meta_" + way] += size
            else:
                cost["no_meta_seeks"] += offset != data_head
                cost["no_meta_ms"] += 1000 * service_time(data_head, offset, size)
                data_head = offset + size
            head = offset + size
        return cost


class Meter:
    """Counts from its creation on."""

    def __init__(self, *nodes):
        self.began, self.marks = time.monotonic(), {node: node.disk.mark() for node in nodes}

    def tell(self, name, per=1, unit="all"):
        wall, ends = time.monotonic() - self.began, {node: node.disk.mark() for node in self.marks}
        for node, begin in self.marks.items():
            c = collections.Counter({what: n / per for what, n in node.disk.cost(begin, ends[node]).items()})
            label = name + (f", node {node.k}" if len(ends) > 1 else "")
            RESULTS[label] = {what: round(n, 3) for what, n in c.items()} | {"per": unit, "units": per, "wall": round(wall, 2)}
            say(f"{label:<52} per {unit:<6} seeks {c['seeks']:9.2f} ({c['meta_seeks']:.2f})  read {c['read'] / 1e3:.1f} ({c['meta_read'] / 1e3:.1f}) KB"
                f"  written {c['written'] / 1e3:.1f} ({c['meta_written'] / 1e3:.1f}) KB  flushes {c['flushes']:.2f}  ms {c['ms']:.1f}"
                f"  no-meta {c['no_meta_seeks']:.2f}  wall {wall:.1f} s for {per:.0f}")
