"""A virtual machine that joins a LocalCluster as its next node. Its first disk holds the system; the others are SCSI disks."""
import glob
import os
import pathlib
import re
import shutil
import socket
import subprocess

from local import TREE, wait_until
from local_machines import make_root, run
from process import BINARY

PACKAGES = ["systemd", "systemd-sysv", "dbus", "udev", "kmod", "iproute2", "e2fsprogs", "xfsprogs", "util-linux-extra",
            "curl", "linux-image-cloud-amd64", "tiny-initramfs"]
PATIENCE_S = 900  # an emulated processor is 10 to 20 times slower
SHELL = """[Unit]
After=multi-user.target
[Service]
ExecStart=/bin/sh -c 'stty -echo; echo ready; while read -r line; do sh -c "$$line" </dev/null 2>&1; echo "status=$$?"; done'
StandardInput=tty
TTYPath=/dev/ttyS1
"""


def make_system_disk(folder):
    """Returns the kernel, its initramfs and the disk."""
    root = os.path.join(folder, "root")
    run("cp", "-a", make_root(os.path.join(TREE, "build", "vm"), PACKAGES), root)
    libraries = re.findall(r"=> (/\S+)", run("ldd", BINARY))
    files = {BINARY: "usr/bin/covey", f"{TREE}/deploy/covey.service": "usr/lib/systemd/system/covey.service",
             f"{TREE}/deploy/packaging/debian/covey.sysusers": "usr/lib/sysusers.d/covey.conf",
             f"{TREE}/deploy/packaging/debian/covey.tmpfiles": "usr/lib/tmpfiles.d/covey.conf"}
    for source, target in (files | {library: library[1:] for library in libraries}).items():
        shutil.copy(source, os.path.join(root, target))
    pathlib.Path(root, "etc/systemd/system/shell.service").write_text(SHELL)
    pathlib.Path(root, "etc/fstab").write_text("")
    run("systemctl", f"--root={root}", "add-wants", "graphical.target", "shell.service")
    run("systemd-sysusers", f"--root={root}")
    [kernel] = glob.glob(f"{root}/boot/vmlinuz-*")
    run("chroot", root, "mktirfs", "-m", "no", "-M", "no", "--include-modules=virtio_pci,virtio_blk", "-o", "/boot/initramfs",
        kernel.rpartition("vmlinuz-")[2])
    raw, disk = os.path.join(folder, "system.raw"), os.path.join(folder, "system.qcow2")
    run("mkfs.ext4", "-q", "-d", root, raw, "8G")
    run("qemu-img", "convert", "-O", "qcow2", raw, disk)
    os.remove(raw)
    return kernel, f"{root}/boot/initramfs", disk


class Channel:
    """A Unix socket of qemu."""

    def __init__(self, path):
        wait_until(f"qemu listens on {path}", lambda: os.path.exists(path))
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(PATIENCE_S)
        self.socket.connect(path)

    def read_until(self, pattern):
        text = ""
        while not re.search(pattern, text):
            more = self.socket.recv(65536)
            assert more, f"qemu has ended after: {text}"
            text += more.decode(errors="replace").replace("\r", "")
        return text

    def ask(self, line, end):
        self.socket.sendall(line.encode() + b"\n")
        return self.read_until(end)


class Guest:
    def __init__(self, cluster, data_disks):
        self.cluster, self.number = cluster, len(cluster.nodes) + 1
        folder, net = os.path.join(cluster.dir, "guest"), cluster.links
        os.makedirs(folder)
        kernel, initramfs, system = make_system_disk(folder)
        run("ip", "-n", net.hub, "tuntap", "add", "guest", "mode", "tap")
        run("ip", "-n", net.hub, "link", "set", "guest", "master", "bridge", "up")
        disks = []
        for n in range(data_disks):
            run("qemu-img", "create", "-f", "qcow2", f"{folder}/{n}.qcow2", "8G")
            disks += ["-drive", f"file={folder}/{n}.qcow2,if=none,id=disk{n}", "-device", f"scsi-hd,drive=disk{n},serial=data{n}"]
        self.process = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{net.hub}", "qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-m", "1G", "-nodefaults",
             "-display", "none", "-kernel", kernel, "-initrd", initramfs, "-append", "root=/dev/vda rw console=ttyS0 quiet net.ifnames=0",
             "-drive", f"file={system},if=virtio", "-device", "virtio-scsi-pci", *disks,
             "-netdev", "tap,id=cable,ifname=guest,script=no,downscript=no", "-device", "virtio-net-pci,netdev=cable",
             "-serial", f"file:{folder}/console.log", "-serial", f"unix:{folder}/shell,server=on,wait=on",
             "-monitor", f"unix:{folder}/monitor,server=on,wait=off"], stdin=subprocess.DEVNULL)

    def wait_booted(self):
        folder = os.path.join(self.cluster.dir, "guest")
        self.terminal, self.monitor = Channel(f"{folder}/shell"), Channel(f"{folder}/monitor")
        self.monitor.read_until(r"\(qemu\) $")
        self.terminal.read_until("ready\n")
        self.shell(f"ip address add {self.cluster.host(self.number)}/24 dev eth0 && ip link set eth0 up")

    def join(self, *options):
        token = self.cluster.covey(1, "invite").stdout.split("covey join ")[1].split()[0]
        self.shell(f"covey join {token} --name vm --zone vm {' '.join(options)} && systemctl start covey")
        self.wait_healthy()

    def wait_healthy(self):
        def has_three_members():
            status = self.cluster.status(1)
            return status.get("healthy") and not status["layout"]["changing"] and sum(node["member"] for node in status["nodes"]) == 3

        wait_until("all three nodes are healthy members", has_three_members, PATIENCE_S, pause=1)

    def shell(self, line, check=True):
        output, _, status = self.terminal.ask(line, r"status=\d+\n$").rpartition("status=")
        assert not check or int(status) == 0, f"{line}: {output}"
        return output.strip()

    def command(self, line):
        """For qemu's monitor."""
        output = self.monitor.ask(line, r"\n\(qemu\) $")
        assert "Error" not in output, output

    def client(self):
        return self.cluster.client(self.number, timeout=120)

    def power_off(self):
        self.process.kill()
        self.process.wait()
