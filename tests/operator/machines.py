"""Boxes that boot: a Debian each, on which the package is installed and the node runs under its unit."""
import glob
import os
import pathlib

from terminal import LOG, Terminal

import local_machines

HERE = os.path.dirname(os.path.abspath(__file__))
TREE = os.path.dirname(os.path.dirname(HERE))
CACHE = os.path.join(TREE, "build", "machines")
BUILT = os.path.join(TREE, "build", "package", "built", "covey_*.deb")
MADE_OF = os.path.join(CACHE, "package-of")


def package_of(binary):
    """Made of it in seconds, unless the last one was made of the same files."""
    sources = [binary, os.path.join(TREE, "deploy", "covey.service"),
               *sorted(glob.glob(os.path.join(TREE, "deploy", "packaging", "**"), recursive=True))]
    made_of = "".join(f"{os.path.realpath(file)} {os.stat(file).st_mtime_ns}\n" for file in sources)
    if not glob.glob(BUILT) or not os.path.exists(MADE_OF) or pathlib.Path(MADE_OF).read_text() != made_of:
        local_machines.run(os.path.join(TREE, "deploy", "package"), "built", binary)
        with open(MADE_OF, "w") as f:
            f.write(made_of)
    return glob.glob(BUILT)[0]


def prepare(binary, folder):
    """What machines are made of, with the package of BINARY, or with the file that COVEY_PACKAGE names."""
    os.makedirs(CACHE, exist_ok=True)
    with local_machines.alone(os.path.join(CACHE, "package.lock")):
        local_machines.run(os.path.join(TREE, "deploy", "install-deps"), "--machines")
        package = os.environ.get("COVEY_PACKAGE") or package_of(binary)
        # apt installs what a package recommends, too.
        needed = {*local_machines.needed_by(package), *local_machines.needed_by(package, "Recommends")} - {""}
        root = local_machines.make_root(CACHE, sorted({*local_machines.SYSTEM, *needed}))
        return local_machines.install(root, package, os.path.join(folder, "system"))


class Machine(Terminal):
    path = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    def __init__(self, net, number, folder, system, options):
        self.machine = local_machines.Machine(
            os.path.join(folder, f"machine{number}"), f"covey-{net.tag}-{number}",
            ["--network-namespace-path=/run/netns/" + net.name(number), "--capability=CAP_NET_ADMIN"],
            blank=[options["usb"]] if "usb" in options else [])
        self.shell = self.machine.shell
        try:
            self.machine.make(system, options["hostname"])
            with open(os.path.join(HERE, "bin", "s3curl")) as f:
                self.machine.write("usr/local/bin/s3curl", f.read(), 0o755)
            self.machine.start()
        except BaseException:
            self.machine.destroy()
            raise

    def log(self):
        return self.run(f"journalctl --quiet --no-pager --output cat --unit covey; cat {LOG} 2>/dev/null", 60)[0]

    def remove(self):
        self.machine.destroy()
