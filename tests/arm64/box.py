"""An emulated arm64 box: one of Debian 13's kernels, the release archive, and a disk that outlives power cuts."""
import glob
import os
import shutil
import subprocess

HERE = os.path.dirname(os.path.abspath(__file__))
TREE = os.path.dirname(os.path.dirname(HERE))
OUT = os.path.join(TREE, "build", "arm64")
ROOT = os.path.join(OUT, "root")  # Debian's packages, unpacked
KERNELS = {4: "linux-image-arm64", 16: "linux-image-arm64-16k"}  # by KiB in a page
# In the order in which they load; one that is no file is built in.
DRIVERS = ["virtio_blk", "failover", "net_failover", "virtio_net", "virtio-rng", "crc32c_generic", "crc16", "mbcache", "jbd2", "ext4"]
TOOLS = {"qemu-system-aarch64": "qemu-system-arm", "mmdebstrap": "mmdebstrap", "cpio": "cpio", "mkfs.ext4": "e2fsprogs"}


def run(*command, **kw):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **kw).stdout


def prepare(archive):
    """Unpacks the kernels (once, two minutes) and packs what each box starts from, with the files of ARCHIVE."""
    if missing := [of for tool, of in TOOLS.items() if not shutil.which(tool)]:
        raise SystemExit(f"tests/arm64: tools are missing: apt-get install {' '.join(missing)}")
    if not os.path.exists(os.path.join(ROOT, "ready")):
        shutil.rmtree(ROOT, ignore_errors=True)
        os.makedirs(ROOT)
        wanted = ",".join([*KERNELS.values(), "busybox-static"])
        run("mmdebstrap", "--quiet", "--variant=extract", "--architectures=arm64", f"--include={wanted}", "trixie", ROOT)
        open(os.path.join(ROOT, "ready"), "w").close()
    parts = [archive, os.path.join(HERE, "init"), __file__]
    packed = [os.path.join(OUT, f"initramfs-{kib}") for kib in KERNELS]
    if all(os.path.exists(p) and os.path.getmtime(p) > max(map(os.path.getmtime, parts)) for p in packed):
        return
    for kib in KERNELS:
        pack(kib, archive)


def version(kib):
    """The kernel's, such as 6.12.1+deb13-arm64-16k."""
    ending = KERNELS[kib].removeprefix("linux-image")
    return next(name for name in os.listdir(os.path.join(ROOT, "usr/lib/modules")) if name.endswith(ending))


def pack(kib, archive):
    """Writes OUT/initramfs-KIB."""
    files = os.path.join(OUT, f"files-{kib}")
    shutil.rmtree(files, ignore_errors=True)
    for folder in ("bin", "modules", "proc", "sys", "dev", "disk", "tmp"):
        os.makedirs(os.path.join(files, folder))
    shutil.copy(os.path.join(HERE, "init"), files)
    shutil.copy(os.path.join(ROOT, "usr/bin/busybox"), os.path.join(files, "bin"))
    run("tar", "-xf", archive, "--strip-components=1", "-C", os.path.join(files, "bin"))
    for number, driver in enumerate(DRIVERS):
        for file in glob.glob(f"{ROOT}/usr/lib/modules/{version(kib)}/kernel/**/{driver}.ko.xz", recursive=True):
            with open(os.path.join(files, "modules", f"{number:02}.ko"), "wb") as module:
                subprocess.run(["xz", "-dc", file], check=True, stdout=module)
    with open(os.path.join(OUT, f"initramfs-{kib}"), "wb") as initramfs:
        subprocess.run("find . | cpio --quiet -o -H newc", shell=True, check=True, cwd=files, stdout=initramfs)


class Box:
    def __init__(self, folder, net, number, token):
        """A box on the network NET with the address of node NUMBER. Its first start joins by TOKEN."""
        self.net, self.cable, self.address = net, f"node{number}", net.address(number)
        self.disk, self.log = os.path.join(folder, "disk"), os.path.join(folder, "box.log")
        self.process = None
        first = os.path.join(folder, "first")
        os.makedirs(first)
        with open(os.path.join(first, "token"), "w") as f:
            f.write(token)
        run("mkfs.ext4", "-q", "-d", first, self.disk, "8G")
        self.plug_in()

    def plug_in(self):
        run("ip", "-n", self.net.hub, "tuntap", "add", self.cable, "mode", "tap")
        run("ip", "-n", self.net.hub, "link", "set", self.cable, "master", "bridge", "up")

    def start(self, kib, clock="utc"):
        """With pages of KIB KiB. CLOCK is what its clock shows then."""
        self.power_on("-rtc", f"base={clock}", "-kernel", os.path.join(ROOT, "boot", f"vmlinuz-{version(kib)}"),
                      "-initrd", os.path.join(OUT, f"initramfs-{kib}"), "-append", f"quiet panic=-1 rdinit=/init address={self.address}")

    def power_on(self, *how):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.net.hub}", "qemu-system-aarch64", "-M", "virt", "-cpu", "cortex-a76", "-smp", "2", "-m", "1G",
                 "-nographic", "-no-reboot", *how, "-drive", f"file={self.disk},format=raw,if=virtio", "-device", "virtio-rng-pci",
                 "-netdev", f"tap,id=cable,ifname={self.cable},script=no,downscript=no", "-device", "virtio-net-pci,netdev=cable"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def cut_power(self):
        """What the box has not written to its disk is lost."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def said(self):
        with open(self.log, errors="replace") as f:
            return f.read()
