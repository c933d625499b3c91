"""A store that `covey serve` runs on several directories."""
import json
import os
import subprocess

import pytest
from folder_node import ROOT, FolderNode
from local import wait_until
from process import covey


class DiskSet(FolderNode):
    """The directories are d1, d2 and so on in `top`. `folder` is the range that stands for them."""

    def __init__(self, top, count):
        super().__init__(top / "store")
        self.top, self.mounts = top, set()
        self.use(count)

    def __exit__(self, *_):
        super().__exit__()
        for k in list(self.mounts):
            self.unmount(k)

    def use(self, count):
        self.count, self.folder = count, f"{self.top}/d{{1...{count}}}"

    def dir(self, k):
        return self.top / f"d{k}"

    def launch(self, *options, env=ROOT, **how):
        return super().launch(*options, env={"XDG_STATE_HOME": str(self.top / "state")} | env, **how)

    def mount_empty(self, k):
        if os.geteuid() != 0:
            pytest.skip("only root can mount a disk")
        image = self.top / f"d{k}.img"
        image.unlink(missing_ok=True)
        with open(image, "wb") as file:
            file.truncate(8 << 30)
        subprocess.run(["mkfs.ext4", "-q", "-T", "largefile", "-J", "size=16", image], check=True)
        self.mount(k)

    def mount(self, k, image=None):
        self.dir(k).mkdir(exist_ok=True)
        if subprocess.run(["mount", "-o", "loop,noinit_itable", self.top / f"d{image or k}.img", self.dir(k)], check=False).returncode:
            pytest.skip("this machine has no loop devices")
        self.mounts.add(k)

    def unmount(self, k):
        """Not lazily, so it also shows that no process keeps the disk open."""
        wait_until(f"disk {k} is unmounted", lambda: subprocess.run(["umount", self.dir(k)], capture_output=True, check=False).returncode == 0)
        self.mounts.remove(k)

    def members(self):
        """The process IDs."""
        pid = self.process.pid
        with open(f"/proc/{pid}/task/{pid}/children") as children:
            return [int(child) for child in children.read().split()]

    def clients(self, **_):
        return [self.client()]

    def status(self):
        return json.loads(covey("--config", self.folder, "status", "--json").stdout or "{}")

    def status_text(self):
        return " ".join(covey("--config", self.folder, "status").stdout.split())

    def wait_for_text(self, text):
        wait_until(f"the status says {text!r}", lambda: text in self.status_text(), pause=0.3)

    def wait_healthy(self):
        def is_complete():
            shown = self.status()
            return (shown.get("fully_replicated") and not shown["layout"]["changing"] and
                    sum(node["member"] for node in shown["nodes"]) == self.count and shown)

        return wait_until("all disks are healthy members", is_complete, 300, pause=0.3)
