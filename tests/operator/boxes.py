"""The boxes of one operator: each has a name, a network cable, an /etc and a disk of its own."""
import os
import shutil
import subprocess
import tempfile

import machines
from terminal import LOG, Terminal

import local_netns

HERE = os.path.dirname(os.path.abspath(__file__))
TREE = os.path.dirname(os.path.dirname(HERE))
BINARY = os.environ.get("COVEY", os.path.join(TREE, "build", "release", "node", "covey"))
NETWORK = "192.168.1"  # of each scenario: nobody else is on it

# Runs as the first process of a box. Everything that it mounts is seen by that box alone and ends with it.
BOOT = """
set -e
disk=$1 name=$2
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/work" /etc
mkdir -p "$disk/lib" "$disk/home"
mount --bind "$disk/home" /home
mount --bind "$disk/lib" /var/lib
hostname "$name"
echo "$name" >/etc/hostname
printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$name" >/etc/hosts  # as Debian installs it
: >/etc/resolv.conf
echo up
while sleep 1000; do :; done
"""


class Box(Terminal):
    """Processes of this machine, with a network, folders and a hostname of their own."""

    def __init__(self, net, number, folder, options):
        self.disk = os.path.join(folder, f"disk{number}")
        os.makedirs(self.disk)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={options.get('disk', '1G')}", "covey-box", self.disk], check=True)
        os.makedirs(os.path.join(self.disk, "etc"))
        os.makedirs(os.path.join(self.disk, "work"))
        self.path = f"{folder}/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        self.process = subprocess.Popen(
            [*net.entering(number), "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc",
             "--propagation", "private", "sh", "-c", BOOT, "boot", self.disk, options["hostname"]],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        if self.process.stdout.readline() != "up\n":
            raise RuntimeError(f"the box {options['hostname']} did not start")
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children") as f:
            self.first = f.read().split()[0]

    def shell(self, command):
        return ["nsenter", "--target", self.first, "--net", "--mount", "--uts", "--pid", "--", "sh", "-c", command]

    def log(self):
        try:
            with open(self.disk + LOG, errors="replace") as f:
                return f.read()
        except OSError:
            return ""

    def remove(self):
        self.process.kill()  # and with it everything that runs in the box
        self.process.wait()
        self.process.stdout.close()
        subprocess.run(["umount", "-l", self.disk], check=False)


class Boxes:
    """`wanted`: {name: options}, in the order of their addresses NETWORK.1, .2, ... README.md has the options."""

    def __init__(self, wanted):
        self.folder = tempfile.mkdtemp(prefix="covey-operator-")
        bin_folder = os.path.join(self.folder, "bin")
        shutil.copytree(os.path.join(HERE, "bin"), bin_folder)
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", os.path.join(HERE, "wrong_clock.c"), "-o",
                        os.path.join(bin_folder, "wrong_clock.so")], check=True)
        os.symlink(BINARY, os.path.join(bin_folder, "covey"))
        self.net = local_netns.Netns(self.folder, NETWORK, outside=False)
        self.boxes = {}
        try:
            self.net.make(range(1, len(wanted) + 1))
            boots = [name for name, options in wanted.items() if options["kind"] == "machine"]
            system = machines.prepare(BINARY, self.folder) if boots else None
            for number, (name, options) in enumerate(wanted.items(), 1):
                options = {"hostname": name, **options}
                self.boxes[name] = (machines.Machine(self.net, number, self.folder, system, options) if name in boots
                                    else Box(self.net, number, self.folder, options))
            self.wait_until_up(boots)
        except BaseException:
            self.remove()
            raise

    def __getitem__(self, name):
        return self.boxes[name]

    def power(self, what, names):
        """`off` pulls the cable, `on` puts it back; `restart` is a reboot. Returns when those that are on are up."""
        for name in names:
            machine = self.boxes[name].machine
            {"off": machine.off, "on": machine.start, "restart": machine.restart}[what]()
        if what != "off":
            self.wait_until_up(names)

    def wait_until_up(self, names):
        for name in names:
            self.boxes[name].machine.wait_until_up()

    def logs(self, lines=25):
        return "\n".join(f"--- {name}\n" + "\n".join(box.log().splitlines()[-lines:]) for name, box in self.boxes.items())

    def remove(self):
        for box in self.boxes.values():
            box.remove()
        self.net.remove()
        shutil.rmtree(self.folder, ignore_errors=True)
