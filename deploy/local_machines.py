"""Machines that boot here: the host's distribution with systemd each, by systemd-nspawn. Needs root on Debian or Ubuntu.

The file system of Debian is made once and lies below them all, read-only. What a machine writes stands on a disk of its own (an image with
ext4), so that a power cut takes from it what nobody synced. /var is on that disk as such, not on overlayfs: a store there is where it
would be on a real box.
"""
import contextlib
import fcntl
import hashlib
import os
import platform
import re
import shutil
import signal
import struct
import subprocess
import time
from collections.abc import Iterator

SYSTEM = ["systemd", "systemd-sysv", "dbus", "iproute2", "e2fsprogs", "procps", "curl", "openssl"]
BOOTS_WITHIN_S = 300
ENDS_WITHIN_S = 60
REBOOT = 133  # how nspawn ends when the machine wants to start again
DISK = "8G"   # its image takes what is written
# EXT4_IOC_SHUTDOWN, without writing the journal: nothing more reaches the disk.
SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)
# No other namespace keeps what is mounted here.
MOUNTS_OF_ITS_OWN = ("unshare", "--mount", "--propagation", "private")
# Runs as long as a machine does: mounts its disk, and starts it again after a reboot.
KEEPER = f"""
set -e
for group in $1; do mkdir -p "$group"; echo $$ >"$group/cgroup.procs"; done
disk=$3 root=$5
mount "$2" "$disk"
mkdir -p "$disk/work"
mount -t overlay overlay "$root" -o "$4"
if [ ! -e "$disk/var" ]; then cp -a "$root/var" "$disk/var"; fi
sync --file-system "$disk"
shift 5
until "$@" || [ $? != {REBOOT} ]; do :; done
"""
# What root may not do on a machine, since it would do it to this one: set the clock, load modules, restart the kernel.
WITHHELD = "--bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio"


def run(*command: str) -> str:
    done = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} exited with status {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


@contextlib.contextmanager
def alone(path: str) -> Iterator[None]:
    """One process at a time."""
    with open(path, "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def needed_by(package: str, field: str = "Depends") -> list[str]:
    """The packages that a .deb depends on, or names in another such field. Of alternatives, the first that apt knows counts."""
    depends = run("dpkg-deb", "--field", package, field)
    known = set(run("apt-cache", "pkgnames").split())
    choices = [re.findall(r"(?:^|\|) *([^\s(|]*)", one) for one in depends.split(",")]
    return sorted({min(names, key=lambda name: name not in known) for names in choices})


def make_root(cache: str, packages: list[str], services: list[str] | None = None) -> str:
    """The file system below all machines, with PACKAGES and what they depend on. SERVICES are those that Debian leaves switched off.
    Another list makes another one."""
    os.makedirs(cache, exist_ok=True)
    enable = [f"--customize-hook=systemctl --quiet --root=\"$1\" enable {service}" for service in services or []]
    release = platform.freedesktop_os_release()
    system = ["--components=main" + (",universe" if release["ID"] == "ubuntu" else ""), release["VERSION_CODENAME"]]
    tag = hashlib.sha256(" ".join(packages + enable + system).encode()).hexdigest()[:8]
    root = os.path.join(cache, f"root-{tag}")
    with alone(os.path.join(cache, "lock")):
        if not os.path.exists(root):
            print("creating the machines' root file system (first run only, one or two minutes)", flush=True)
            shutil.rmtree(root + ".new", ignore_errors=True)
            # In memory: dpkg syncs each step, which takes longer than the step.
            run(*MOUNTS_OF_ITS_OWN, "sh", "-c",
                'mount -t tmpfs tmpfs /mnt && new=$1 && shift && mmdebstrap "$@" /mnt/root && cp -a /mnt/root "$new"', "make", root + ".new",
                "--quiet", "--variant=minbase", "--include=" + ",".join(packages), *enable, *system)
            os.rename(root + ".new", root)
    return root


def install(root: str, package: str, folder: str) -> str:
    """A layer in FOLDER that has PACKAGE installed, over ROOT: what machines can be made of."""
    upper, work, both = (os.path.join(folder, part) for part in ("upper", "work", "both"))
    for part in (upper, work, both):
        os.makedirs(part)
    run(*MOUNTS_OF_ITS_OWN, "sh", "-c", 'mount -t overlay overlay "$1" -o "$2" && dpkg --root="$1" --force-unsafe-io --install "$3"',
        "install", both, f"lowerdir={root},upperdir={upper},workdir={work}", package)
    return f"{upper}:{root}"


def children(pid: int) -> list[int]:
    try:
        with open(f"/proc/{pid}/task/{pid}/children", encoding="utf-8") as f:
            return [int(child) for child in f.read().split()]
    except OSError:
        return []


def is_there(pid: int) -> bool:
    with contextlib.suppress(ChildProcessError):
        os.waitpid(pid, os.WNOHANG)  # a child of this process stays until it is asked for
    return os.path.exists(f"/proc/{pid}")


def control_groups() -> Iterator[str]:
    """The folders of systemd's control groups that this process is in."""
    with open("/proc/self/mountinfo", encoding="utf-8") as f:
        mounts = [line.split(" - ") for line in f]
    with open("/proc/self/cgroup", encoding="utf-8") as f:
        groups = [line.rstrip("\n").split(":", 2) for line in f]
    for _, controllers, path in groups:
        for place, kind in mounts:
            unified = not controllers and kind.startswith("cgroup2 ")
            if unified or (controllers == "name=systemd" and "name=systemd" in kind):
                yield os.path.join(place.split()[4], path.lstrip("/"))
                break


class Machine:
    """NETWORK: the options of systemd-nspawn for its network, and ENTERING a command that starts it in another namespace. BLANK: the sizes
    of further disks; they are called /dev/sda, /dev/sdb there. All that there is of it stands in FOLDER: another process can go on."""

    def __init__(self, folder: str, name: str, network: list[str], entering: list[str] | None = None,
                 blank: list[str] | None = None) -> None:
        self.folder, self.name = folder, name
        self.network, self.entering, self.blank = network, entering or [], blank or []
        self.root, self.disk, self.first_files, self.lower, self.pid_file, self.console = (
            os.path.join(folder, part) for part in ("root", "disk", "first-files", "lower", "pid", "console"))
        self.left: int | None = None  # the first process before a reboot
        # Of its own, or the systemd of one machine would find the processes of another in its services.
        self.groups = [os.path.join(group, "covey-" + hashlib.sha256(folder.encode()).hexdigest()[:12]) for group in control_groups()]

    def make(self, lower: str, hostname: str) -> None:
        """Of the layers LOWER (see install). It does not run yet."""
        for folder in (self.root, self.disk, os.path.join(self.first_files, "upper")):
            os.makedirs(folder)
        with open(self.lower, "w", encoding="utf-8") as f:
            f.write(lower)
        self.write("etc/hostname", hostname + "\n")
        self.write("etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {hostname}\n")  # as Debian installs it
        self.write("etc/resolv.conf", "")

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """A file that it has when it starts for the first time; not below /var."""
        upper, system = os.path.join(self.first_files, "upper"), self.layers().split(":")[-1]
        parts = os.path.dirname(path).split("/")
        for folder in (os.path.join(*parts[:end + 1]) for end in range(len(parts))):
            os.makedirs(os.path.join(upper, folder), exist_ok=True)
            if os.path.isdir(os.path.join(system, folder)):
                shutil.copymode(os.path.join(system, folder), os.path.join(upper, folder))
        path = os.path.join(upper, path)
        with open(path, "w", encoding="utf-8") as f:
            f.write(text)
        os.chmod(path, mode)

    def layers(self) -> str:
        with open(self.lower, encoding="utf-8") as f:
            return f.read()

    def images(self) -> list[str]:
        return [f"{self.disk}{number}" for number in range(1 + len(self.blank))]

    def devices(self) -> list[str]:
        """Its disks. The first is that of the system."""
        found = []
        for image in self.images():
            device = run("losetup", "--noheadings", "--output", "NAME", "--associated", image).strip()
            found.append(device or run("losetup", "--find", "--show", image).strip())
        return found

    def start(self) -> None:
        """It may not be up yet: wait_until_up()."""
        if not os.path.exists(self.images()[0]):
            for image, size in zip(self.images(), [DISK, *self.blank]):
                run("truncate", "--size", size, image)
            run("mkfs.ext4", "-q", "-d", self.first_files, self.images()[0])
        system, *others = self.devices()
        overlay = f"lowerdir={self.layers()},upperdir={self.disk}/upper,workdir={self.disk}/work"
        # Both names: /dev/sda is that of a USB disk, and LABEL= finds what the kernel knows.
        disks = [f"--bind={device}{name}" for letter, device in zip("abcdefgh", others) for name in ("", f":/dev/sd{letter}")]
        # A process may ask whether the clock is right, as on a real box; only a capability that machines lack lets it set the clock.
        nspawn = ["systemd-nspawn", "--quiet", "--keep-unit", "--register=no", "--boot", f"--machine={self.name}",
                  "--system-call-filter=adjtimex clock_adjtime", f"--directory={self.root}", f"--bind={self.disk}/var:/var", *disks,
                  *self.network]
        with open(self.console, "a", encoding="utf-8") as console:
            process = subprocess.Popen([*self.entering, *MOUNTS_OF_ITS_OWN, "sh", "-c", KEEPER, "machine", " ".join(self.groups), system,
                                        self.disk, overlay, self.root, *nspawn],
                                       stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True)
        with open(self.pid_file, "w", encoding="utf-8") as f:
            f.write(str(process.pid))

    def keeper(self) -> int | None:
        """The process that starts it again after a reboot."""
        try:
            with open(self.pid_file, encoding="utf-8") as f:
                return int(f.read())
        except FileNotFoundError:
            return None

    def first(self) -> int | None:
        """Its first process, when there is one."""
        keeper = self.keeper()
        for nspawn in children(keeper) if keeper else []:
            for init in children(nspawn):
                return init
        return None

    def shell(self, command: str) -> list[str]:
        """The command that runs COMMAND there, as root."""
        first = self.first()
        if first is None:
            return ["sh", "-c", f"echo {self.name} is off >&2; exit 255"]
        return ["setpriv", WITHHELD, "nsenter", "--target", str(first), "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--",
                "sh", "-c", command]

    def wait_until_up(self) -> None:
        """Every service has started, or failed to."""
        end = time.monotonic() + BOOTS_WITHIN_S
        while self.first() in (None, self.left) or subprocess.run(
                self.shell("systemctl is-system-running"), stdin=subprocess.DEVNULL, text=True, stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL, check=False).stdout not in ("running\n", "degraded\n"):
            if time.monotonic() > end:
                raise RuntimeError(f"{self.name} did not start: see {self.console}")
            time.sleep(0.2)

    def restart(self) -> None:
        """As `reboot` does it there: services are stopped first. wait_until_up() waits for what comes after."""
        self.left = self.first()
        run(*self.shell("systemctl --no-block reboot"))

    def off(self) -> None:
        """Pulls the power cable: what it did not sync is lost."""
        keeper, first = self.keeper(), self.first()
        if keeper is None:
            return
        disks = self.file_systems(keeper, first)
        if first:
            os.kill(first, signal.SIGKILL)  # and with it all that runs there
        for disk in disks:
            with contextlib.suppress(OSError):  # of another kind, without such a call: as if all had been synced
                fcntl.ioctl(disk, SHUTDOWN, NO_LOG_FLUSH)
            os.close(disk)
        end = time.monotonic() + ENDS_WITHIN_S
        while is_there(keeper) and time.monotonic() < end:
            time.sleep(0.02)
        os.remove(self.pid_file)
        for device in self.devices():
            while time.monotonic() < end:  # its file system ends a moment after the last process
                with contextlib.suppress(OSError):
                    os.close(os.open(device, os.O_RDWR | os.O_EXCL))
                    break
                time.sleep(0.02)

    def file_systems(self, keeper: int, first: int | None) -> list[int]:
        """Those on its disks, opened."""
        folders = [f"/proc/{keeper}/root{self.disk}"]
        if first:
            numbers = {f"{os.major(device)}:{os.minor(device)}" for device in (os.stat(name).st_rdev for name in self.devices()[1:])}
            with open(f"/proc/{first}/mountinfo", encoding="utf-8") as f:
                folders += [f"/proc/{first}/root{mount[4]}" for mount in map(str.split, f) if mount[2] in numbers]
        return [os.open(folder, os.O_RDONLY) for folder in folders]

    def destroy(self) -> None:
        self.off()
        for image in self.images():
            if os.path.exists(image):
                for device in run("losetup", "--noheadings", "--output", "NAME", "--associated", image).split():
                    run("losetup", "--detach", device)
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)
        shutil.rmtree(self.folder, ignore_errors=True)
