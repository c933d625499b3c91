"""Three bare machines, an inventory of them, and a client of the address that they share."""
import json
import os
import re
import subprocess
import sys
import tempfile
import time

import boto3
import pytest
from botocore.config import Config

sys.dont_write_bytecode = True
from machines import SSH_OPTIONS, TREE, Machines, run  # noqa: E402

COLLECTION = os.path.join(TREE, "deploy", "ansible")
PACKAGE = os.environ["COVEY_PACKAGE"]
PATIENCE_S = 600
# The data stands on a disk of its own, which is blank: it is formatted, since it is said here.
INVENTORY = """
all:
  children:
    covey:
      hosts:
{hosts}
      vars:
        ansible_user: root
        ansible_ssh_private_key_file: {key}
        ansible_ssh_common_args: {ssh}
        covey_package: "{{{{ package }}}}"
        covey_users: [{{name: me, buckets: [photos]}}]
        covey_disks: [{{label: covey-data, path: /srv/covey, format: "{{{{ disk }}}}"}}]
        vip_address: {vip}/24
{more}
"""


def pytest_configure(config):
    config.addinivalue_line("markers", "long: left out by `deploy/ansible/test --short`")


class Site:
    def __init__(self, folder):
        self.folder = folder
        self.machines = Machines(os.path.join(folder, "machines"), 3)
        self.machines.up()
        for machine in self.machines.all:
            self.guard(machine)
        self.vip = self.machines.net.address(100)
        self.inventory = os.path.join(folder, "hosts.yml")
        self.settings, self.more = {}, {}
        self.own = {}  # variables of single machines, by name
        self.write_inventory()

    def write_inventory(self, settings=None, **more):
        """`settings` are for covey.toml; `more`: settings of the roles, beside those of before."""
        self.settings = settings or self.settings
        self.more.update(more)
        hosts = "".join(f"        {m.name}: {json.dumps(self.host(m))}\n" for m in self.machines.all)
        with open(self.inventory, "w", encoding="utf-8") as f:
            f.write(INVENTORY.format(hosts=hosts, key=self.machines.key, ssh=" ".join(SSH_OPTIONS), vip=self.vip,
                                     more="".join(f"        {name}: {json.dumps(value)}\n" for name, value in self.more.items())))

    def host(self, machine):
        """What the inventory says of it. The last one encrypts its folders, where this kernel can."""
        said = {"ansible_host": machine.address, "disk": machine.device, "covey_settings": self.settings, **self.own.get(machine.name, {})}
        if machine is self.machines.all[-1] and os.path.exists("/sys/fs/ext4/features/encryption"):
            said["covey_settings"] = {**self.settings, "encrypt_folders": True}
            said["covey_meta_dir"] = "/srv/covey/meta"  # overlayfs, below which the system stands here, cannot encrypt
        return said

    @staticmethod
    def guard(machine):
        """A firewall that lets nobody in but ssh."""
        machine.ssh("ufw allow ssh && ufw --force enable")

    def renew(self, machine, number, keep_disk=False):
        """Another, empty box in the place of this one, at the address NUMBER; with the old one's data disk or a blank one."""
        machine.destroy(keep_disk)
        machine.number = number
        machine.make(self.machines.lower)
        machine.wait()
        self.guard(machine)
        self.write_inventory()

    def play(self, name, *options, package=PACKAGE, fails=False):
        """Runs a playbook; what it changed, by machine."""
        began = time.monotonic()
        # rclone takes no AWS_CA_BUNDLE.
        settings = {name: value for name, value in os.environ.items() if name != "AWS_CA_BUNDLE"}
        done = subprocess.run(["ansible-playbook", "-i", self.inventory, "-e", f"package={package}", f"playbooks/{name}.yml", *options],
                              cwd=COLLECTION, env=settings, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        print(f"{name}.yml took {time.monotonic() - began:.0f} s")
        print(done.stdout)
        assert (done.returncode != 0) == fails, f"{name}.yml ended with {done.returncode}"
        self.said = done.stdout
        return {name: int(changed) for name, changed in re.findall(r"^(\S+) +: ok=\d+ +changed=(\d+)", done.stdout, re.MULTILINE)}

    def sign(self, name):
        """A certificate for the address of the site, of a CA that no system knows; both files, and that of the CA."""
        ca, cert = (os.path.join(self.folder, file) for file in ("ca", name))
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30"]
        if not os.path.exists(ca + ".crt"):
            run(*new, "-subj", "/CN=A CA of our own", "-addext", "keyUsage=critical,keyCertSign",  # Python 3.13 and later require it
                "-keyout", ca + ".key", "-out", ca + ".crt", stderr=subprocess.DEVNULL)
        run(*new, "-subj", f"/CN={name}", "-addext", f"subjectAltName=IP:{self.vip}", "-addext", "basicConstraints=critical,CA:false",
            "-CA", ca + ".crt", "-CAkey", ca + ".key", "-keyout", cert + ".key", "-out", cert + ".crt", stderr=subprocess.DEVNULL)
        return {"covey_tls_certificate": cert + ".crt", "covey_tls_key": cert + ".key", "covey_tls_ca": ca + ".crt"}

    def client(self, read_timeout=10):
        """As the user whom site.yml made; through the address of the site."""
        with open(os.path.join(self.folder, "credentials", "me.env"), encoding="utf-8") as f:
            settings = dict(line.strip().split("=", 1) for line in f)
        return boto3.client("s3", endpoint_url=settings["AWS_ENDPOINT_URL"], region_name=settings["AWS_REGION"],
                            aws_access_key_id=settings["AWS_ACCESS_KEY_ID"], aws_secret_access_key=settings["AWS_SECRET_ACCESS_KEY"],
                            verify=settings.get("AWS_CA_BUNDLE"),
                            config=Config(connect_timeout=1, read_timeout=read_timeout, retries={"mode": "standard", "total_max_attempts": 10}))

    def holder(self):
        """The machine that has the site's address. For a moment there may be two, when one was cut off and is back."""
        return self.wait(lambda: [m for m in self.machines.all if f" {self.vip}/" in m.ssh("ip -4 -oneline address").stdout],
                         lambda holders: len(holders) == 1)[0]

    def wait_until_healthy(self):
        self.wait(lambda: [m.ssh("covey status", check=False).returncode for m in self.machines.all], lambda codes: not any(codes))

    @staticmethod
    def wait(look, good):
        end = time.monotonic() + PATIENCE_S
        while not good(found := look()):
            assert time.monotonic() < end, f"still {found} after {PATIENCE_S} s"
            time.sleep(0.5)
        return found


@pytest.fixture(scope="session")
def site():
    with tempfile.TemporaryDirectory(prefix="covey-ansible-") as folder:
        site = None
        try:
            site = Site(folder)
            yield site
        finally:
            if site:
                site.machines.down()


def repack(folder, version, change=lambda root: None):
    """The package under another version, with `change` made to what it installs."""
    root = os.path.join(folder, "package")
    run("dpkg-deb", "--raw-extract", PACKAGE, root)
    control = os.path.join(root, "DEBIAN", "control")
    with open(control, encoding="utf-8") as f:
        text = f.read()
    old = re.search("^Version: (.*)$", text, re.MULTILINE).group(1)
    with open(control, "w", encoding="utf-8") as f:
        f.write(text.replace(f"Version: {old}\n", f"Version: {version.format(old)}\n"))
    change(root)
    package = os.path.join(folder, os.path.basename(PACKAGE).replace(f"_{old}_", f"_{version.format(old)}_"))
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "--build", root, package, stdout=subprocess.DEVNULL)
    return package
