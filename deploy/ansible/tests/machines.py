#!/usr/bin/env python3
"""Small machines with systemd, ssh and a disk of their own, on one network; as root, on Debian.

  deploy/ansible/tests/machines.py up|down [--machines N] [--dir DIR]

`up` leaves them running for you to play with and says how to reach them. deploy/local_machines.py boots them.
"""
import argparse
import os
import shutil
import subprocess
import time

import local_machines
from local_machines import BOOTS_WITHIN_S
from local_netns import Netns, ip

TREE = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))

# What a fresh Debian or Raspberry Pi OS has, and what the machines, which reach no mirror, could not install: keepalived, and what the
# package of the tests depends on.
PACKAGES = [*local_machines.SYSTEM, "systemd-timesyncd", "python3", "python3-apt", "openssh-server", "ufw",
            "keepalived", *(local_machines.needed_by(os.environ["COVEY_PACKAGE"]) if "COVEY_PACKAGE" in os.environ else []),
            *os.environ.get("COVEY_TEST_PACKAGES", "").split()]
DISK = "2G"

NETWORK = """[Match]
Name=host0
[Network]
Address={address}/24
Gateway={gateway}
"""
# In a container systemd ignores the disks in /etc/fstab.
MOUNT_AT_BOOT = """[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-/bin/mount --all
[Unit]
Before=covey.service
"""


def run(*command, **options):
    return subprocess.run(command, check=True, **options)


class Machine(local_machines.Machine):
    """It has a blank disk beside that of the system. What that is called, `device`, differs from machine to machine."""

    def __init__(self, machines, number):
        self.net, self.number, self.key = machines.net, number, machines.key
        name = f"node{number}"
        super().__init__(os.path.join(machines.folder, name), name, ["--network-bridge=bridge"],
                         ["nsenter", f"--net=/run/netns/{self.net.hub}"], blank=[DISK])

    @property
    def address(self):
        return self.net.address(self.number)

    @property
    def device(self):
        return self.devices()[1]

    def images(self):
        return [super().images()[0], self.folder + ".disk"]

    def make(self, lower):
        super().make(lower, self.name)
        # Before 80-container-host0.network of Debian, which wants DHCP.
        self.write("etc/systemd/network/10-host0.network", NETWORK.format(address=self.address, gateway=self.net.address(254)))
        self.write("etc/systemd/system/fstab.service", MOUNT_AT_BOOT)
        self.write("etc/systemd/system/multi-user.target.d/fstab.conf", "[Unit]\nWants=fstab.service\n")
        with open(self.key + ".pub", encoding="utf-8") as f:
            self.write("root/.ssh/authorized_keys", f.read())
        self.start()

    def wait(self):
        end = time.monotonic() + BOOTS_WITHIN_S
        while self.ssh("true", check=False).returncode != 0:
            if time.monotonic() > end:
                raise RuntimeError(f"{self.name} did not start: see {self.console}")
            time.sleep(0.3)

    def ssh(self, command, check=True):
        return subprocess.run(["ssh", "-i", self.key, *SSH_OPTIONS, f"root@{self.address}", command], text=True, check=check,
                              stdin=subprocess.DEVNULL, capture_output=True)

    def restart_at(self, number: int) -> None:
        """Reboots with another address, as behind a new router."""
        self.ssh(f"sed -i 's,={self.address}/,={self.net.address(number)}/,' /etc/systemd/network/10-host0.network")
        self.number = number
        self.restart()

    def unplug(self):
        """Its network cable."""
        ip("-n", self.net.hub, "link", "set", f"vb-{self.name}", "down")

    def plug(self):
        ip("-n", self.net.hub, "link", "set", f"vb-{self.name}", "up")

    def destroy(self, keep_disk=False):
        super().destroy()
        if not keep_disk and os.path.exists(self.images()[1]):
            os.remove(self.images()[1])


SSH_OPTIONS = ["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR", "-o", "ConnectTimeout=5"]


class Machines:
    def __init__(self, folder, count, cache=os.path.join(TREE, "build", "ansible")):
        self.folder, self.cache = os.path.abspath(folder), cache
        self.key = os.path.join(self.folder, "ssh-key")
        self.net = Netns(self.folder, None)
        self.lower = None
        self.all = [Machine(self, number) for number in range(1, count + 1)]

    def up(self):
        os.makedirs(self.folder)
        self.lower = local_machines.make_root(self.cache, PACKAGES, ["systemd-networkd"])
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key)
        self.net.make([])
        for machine in self.all:
            machine.make(self.lower)
        for machine in self.all:
            machine.wait()

    def down(self):
        for machine in self.all:
            machine.destroy()
        self.net.remove()
        shutil.rmtree(self.folder, ignore_errors=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["up", "down"])
    parser.add_argument("--machines", type=int, default=3)
    parser.add_argument("--dir", default=os.path.join(TREE, "build", "ansible", "machines"))
    options = parser.parse_args()
    machines = Machines(options.dir, options.machines)
    if options.command == "down":
        machines.down()
        return
    machines.up()
    for machine in machines.all:
        print(f"{machine.name}  ssh -i {machine.key} root@{machine.address}")


if __name__ == "__main__":
    main()
