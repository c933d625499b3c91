"""A disk that flushes slowly or stalls: ext4 on a loop device, whose file a child process serves by FUSE. It needs root."""
import contextlib
import ctypes
import mmap
import os
import pathlib
import signal
import struct
import subprocess
import time

LIBC = ctypes.CDLL(None, use_errno=True)
LOOKUP, FORGET, GETATTR, OPEN, READ, WRITE, STATFS, RELEASE, FSYNC, FLUSH, INIT, INTERRUPT, BATCH_FORGET = 1, 2, 3, 14, 15, 16, 17, 18, 20, 25, 26, 36, 42
ENOSYS, MNT_DETACH = 38, 2
PROCESS_MADVISE, MADV_PAGEOUT = 440, 21
STALL_S_MAX = 100  # a test that dies must not leave a disk behind that never answers


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


class SlowDisk:
    def __init__(self, undo, path):
        """Mounts it at `path`, until the ExitStack `undo` closes. Raises OSError or CalledProcessError where that is not allowed."""
        self.path = path
        self.knobs = mmap.mmap(-1, 16)  # shared with the child: the seconds of a flush, and the end of a stall
        image, served = path + ".img", path + ".fuse"
        os.makedirs(path)
        os.makedirs(served)
        with open(image, "wb") as f:
            f.truncate(2 << 30)
        run("mkfs.ext4", "-q", "-b", "4096", "-N", "20000", "-E", "lazy_itable_init=0,lazy_journal_init=0", image)
        fuse = os.open("/dev/fuse", os.O_RDWR)
        if LIBC.mount(b"slow", served.encode(), b"fuse", 0, f"fd={fuse},rootmode=40000,user_id=0,group_id=0".encode()):
            raise OSError(ctypes.get_errno(), "cannot mount FUSE")
        child = os.fork()
        if child == 0:
            try:
                self.serve(fuse, os.open(image, os.O_RDWR))
            finally:
                os._exit(0)
        os.close(fuse)
        undo.callback(lambda: (LIBC.umount2(served.encode(), MNT_DETACH), os.kill(child, signal.SIGKILL), os.waitpid(child, 0)))
        self.device = run("losetup", "--find", "--show", served + "/disk")
        undo.callback(run, "losetup", "--detach", self.device)
        run("mount", "-o", "noatime", self.device, path)
        undo.callback(run, "umount", path)

    @contextlib.contextmanager
    def slow(self, flush_s=0.0, stalls=False):
        struct.pack_into("dd", self.knobs, 0, flush_s, time.monotonic() + STALL_S_MAX if stalls else 0)
        try:
            yield
        finally:
            struct.pack_into("dd", self.knobs, 0, 0, 0)

    def flushes(self):
        return int(pathlib.Path("/sys/block", os.path.basename(self.device), "stat").read_text().split()[15])

    def evict(self, pid):
        """Takes its files out of memory, also those that the process has mapped."""
        run("sync", "-f", self.path)
        process = LIBC.pidfd_open(pid, 0)  # not every build of Python has this call
        for line in pathlib.Path(f"/proc/{pid}/maps").read_text().splitlines():
            if line.endswith("/meta.mdb"):
                begin, end = (int(word, 16) for word in line.split()[0].split("-"))
                LIBC.syscall(PROCESS_MADVISE, process, (ctypes.c_size_t * 2)(begin, min(end - begin, 1 << 30)), 1, MADV_PAGEOUT, 0)
        os.close(process)
        for file in pathlib.Path(self.path).rglob("*"):
            with contextlib.suppress(OSError), open(file, "rb") as f:
                os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def answer(self, op, node, request, image):
        """None: it is not implemented."""
        mode = 0o40700 if node == 1 and op == GETATTR else 0o100600
        attributes = struct.pack("6Q10I", 2 if op == LOOKUP else node, os.fstat(image).st_size, 0, 0, 0, 0, 0, 0, 0, mode, 1, 0, 0, 0, 4096, 0)
        while op in (READ, WRITE, FSYNC) and struct.unpack_from("dd", self.knobs)[1] > time.monotonic():
            time.sleep(0.01)
        if op in (READ, WRITE):
            offset, size = struct.unpack_from("QI", request, 48)
            return os.pread(image, size, offset) if op == READ else struct.pack("2I", os.pwrite(image, request[80:80 + size], offset), 0)
        if op == FSYNC:
            time.sleep(struct.unpack_from("dd", self.knobs)[0])
        return {INIT: struct.pack("4I2H2I2H8I", 7, 31, 0, 1 << 5 | 1 << 22, 16, 12, 1 << 20, 1, 256, 0, *[0] * 8),  # with large writes
                LOOKUP: struct.pack("4Q2I", 2, 0, 3600, 3600, 0, 0) + attributes,
                GETATTR: struct.pack("Q2I", 3600, 0, 0) + attributes,
                OPEN: struct.pack("Q2I", 0, 1, 0),  # past the page cache
                STATFS: struct.pack("5Q10I", 0, 0, 0, 0, 0, 4096, 255, 4096, *[0] * 7),
                FSYNC: b"", RELEASE: b"", FLUSH: b""}.get(op)

    def serve(self, fuse, image):
        request = memoryview(bytearray((1 << 20) + 8192))
        while True:
            os.readv(fuse, [request])
            _, op, unique, node = struct.unpack_from("IIQQ", request)
            if op in (FORGET, INTERRUPT, BATCH_FORGET):
                continue
            reply = self.answer(op, node, request, image)
            with contextlib.suppress(FileNotFoundError):  # the request was interrupted
                os.writev(fuse, [struct.pack("IiQ", 16 + len(reply or b""), -ENOSYS if reply is None else 0, unique), reply or b""])
