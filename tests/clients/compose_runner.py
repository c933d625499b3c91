"""Runs a Compose file without a container engine, as far as the files of test_compose.py need it.

Each service has namespaces of its own and an address on one bridge. Its root is this machine's, under an overlay in memory that takes
all writes and gets the programs of the image. Ports are not published, and nothing is restarted.
"""
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from contextlib import suppress
from dataclasses import dataclass, field
from graphlib import TopologicalSorter
from pathlib import Path

import yaml
from local import local_netns

WITHIN_S = 90  # nothing takes this long: a bound that ends what would wait for ever
STOPS_WITHIN_S = 10  # then it is killed, as Docker does it
KNOWN = {"image", "entrypoint", "command", "environment", "volumes", "secrets", "healthcheck", "depends_on", "networks", "hostname",
         "ports", "restart"}


@dataclass
class Image:
    programs: dict = field(default_factory=dict)  # name in /usr/bin: file
    links: dict = field(default_factory=dict)  # name in /usr/bin: other name
    entrypoint: tuple = ()
    command: tuple = ()
    user: int = 0
    folders: tuple = ()  # of the user; a new volume there belongs to that user too
    workdir: str = "/"


def interpolate(text, variables):
    def value(match):
        name, kind, rest = match.groups()
        if not name:
            return "$"
        assert name in variables or kind == "-", f"{name}: {rest}"
        return variables.get(name, rest)

    return re.sub(r"\$\$|\$\{(\w+)(?::([-?])([^}]*))?\}", value, text)


def words(command):
    return shlex.split(command) if isinstance(command, str) else list(command)


def conditions(service):
    needs = service.get("depends_on", {})
    return {name: needs[name]["condition"] if isinstance(needs, dict) else "service_started" for name in needs}


class Compose:
    def __init__(self, file, folder, images, **variables):
        self.file = yaml.safe_load(interpolate(Path(file).read_text(), variables))
        self.services, self.folder, self.images, self.variables = self.file["services"], folder, images, variables
        self.numbers = {name: k for k, name in enumerate(self.services, 1)}
        self.net = local_netns.Netns(folder, "198.18.0", outside=False)
        self.processes = {}

    def up(self):
        """Starts each service when those that it depends on are ready."""
        self.net.make(self.numbers.values())
        for name in TopologicalSorter({name: conditions(service) for name, service in self.services.items()}).static_order():
            for other, condition in conditions(self.services[name]).items():
                if condition == "service_healthy":
                    self.wait_healthy(other)
                elif condition == "service_completed_successfully":
                    self.result(other)
            self.start(name)

    def down(self):
        """Only the volumes stay."""
        for name in self.processes:
            self.send(name, signal.SIGTERM)
        for name, process in self.processes.items():
            try:
                process.wait(STOPS_WITHIN_S)
            except subprocess.TimeoutExpired:
                self.send(name, signal.SIGKILL)
                process.wait()
        self.processes = {}
        self.net.remove()

    def start(self, name):
        service, image = self.services[name], self.image(name)
        assert set(service) <= KNOWN, f"{name}: not known here: {set(service) - KNOWN}"
        command = words(service.get("entrypoint", image.entrypoint))
        command += words(service.get("command", () if "entrypoint" in service else image.command))
        root = self.folder / "overlay/root"
        script = [*self.make_root(name, root), ["hostname", service.get("hostname", name)],
                  ["exec", "unshare", f"--root={root}", f"--wd={image.workdir}", *self.as_user(name), *command]]
        with open(self.folder / f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", *self.net.entering(self.numbers[name]), "unshare", "--mount", "--uts", "--pid", "--kill-child",
                 "sh", "-ec", "\n".join(shlex.join(map(str, line)) for line in script)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def make_root(self, name, root):
        """The commands that do so, in the service's mount namespace."""
        service, image, overlay = self.services[name], self.image(name), root.parent
        overlay.mkdir(exist_ok=True)
        yield ["mount", "-t", "tmpfs", "tmpfs", overlay]
        yield ["mkdir", root, overlay / "upper", overlay / "work"]
        yield ["mount", "-t", "overlay", "-o", f"lowerdir=/,upperdir={overlay}/upper,workdir={overlay}/work", "overlay", root]
        yield ["mount", "-t", "proc", "proc", root / "proc"]
        for path in ("/dev", "/sys", sys.base_prefix, sys.prefix):  # an overlay does not show what is mounted below it
            if path == "/usr":  # the system's Python; the image's programs are installed there
                continue
            yield ["mkdir", "-p", f"{root}{path}"]
            yield ["mount", "--rbind", "-o", "ro", path, f"{root}{path}"]
        for path in image.folders:
            yield ["install", "-d", "-o", image.user, "-g", image.user, "-m", "700", f"{root}{path}"]
        for program, file in image.programs.items():
            yield ["install", file, root / "usr/bin" / program]
        for link, program in image.links.items():
            yield ["ln", "-sf", program, root / "usr/bin" / link]
        files = {"etc/hosts": self.hosts(), "etc/resolv.conf": "nameserver 127.0.0.1\n"}
        for secret in service.get("secrets", []):
            files[f"run/secrets/{secret}"] = self.variables[self.file["secrets"][secret]["environment"]]
        for path, text in files.items():
            source = self.folder / f"{name}.{os.path.basename(path)}"
            source.write_text(text)
            yield ["install", "-D", "-m", "444", source, root / path]
        for volume, path in (entry.split(":") for entry in service.get("volumes", [])):
            source = self.folder / "volumes" / volume
            if not source.exists():
                source.mkdir(parents=True)
                if path in image.folders and volume in self.file["volumes"]:
                    os.chown(source, image.user, image.user)
                    source.chmod(0o700)
            yield ["mkdir", "-p", f"{root}{path}"]
            yield ["mount", "--bind", source, f"{root}{path}"]

    def hosts(self):
        lines = ["127.0.0.1 localhost"]
        for name, service in self.services.items():
            networks = service.get("networks")
            aliases = [alias for net in networks.values() for alias in net["aliases"]] if isinstance(networks, dict) else []
            lines.append(" ".join([self.net.address(self.numbers[name]), name, *aliases]))
        return "\n".join(lines) + "\n"

    def image(self, name):
        return self.images[self.services[name]["image"]]

    def as_user(self, name):
        """The end of a command line of unshare or nsenter: the image's user, and no variables but the service's."""
        given, user = self.services[name].get("environment", []), self.image(name).user
        if isinstance(given, dict):
            given = [f"{key}={value}" for key, value in given.items()]
        return [f"--setuid={user}", f"--setgid={user}", "env", "-i", f"PATH=/usr/bin:/bin:{os.path.dirname(sys.executable)}", "HOME=/tmp",
                "AWS_EC2_METADATA_DISABLED=true", *given]

    def pid(self, name):
        """Of the service's first process, if that is there."""
        process = self.processes[name]
        return process.poll() is None and Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().strip()

    def send(self, name, number):
        if pid := self.pid(name):
            with suppress(ProcessLookupError):
                os.kill(int(pid), number)

    def execute(self, name, *command):
        """As `docker compose exec`; whether it has succeeded."""
        assert self.processes[name].poll() is None, f"{name} has ended\n{self.logs()}"
        pid = self.pid(name)
        if not pid or os.path.samefile(f"/proc/{pid}/root", "/"):
            return False  # its root is still being made
        with open(self.folder / f"{name}-exec.log", "w") as log:
            return subprocess.run(["nsenter", f"--target={pid}", "--all", "--root", "--wd", *self.as_user(name), *command],
                                  stdout=log, stderr=log, timeout=WITHIN_S, check=False).returncode == 0

    def wait(self, what, reached):
        until = time.monotonic() + WITHIN_S
        while not reached():
            failed = [name for name, process in self.processes.items() if process.poll()]
            assert not failed, f"{failed} failed before {what}\n{self.logs()}"
            assert time.monotonic() < until, f"no {what} in {WITHIN_S} s\n{self.logs()}"
            time.sleep(0.2)

    def until_it_works(self, name, *command):
        self.wait(f"success of {command} in {name}", lambda: self.execute(name, *command))

    def wait_healthy(self, name):
        kind, *command = self.services[name]["healthcheck"]["test"]
        assert kind == "CMD"
        self.until_it_works(name, *command)

    def result(self, name):
        """What a job has printed, when it has succeeded."""
        self.wait(f"end of {name}", lambda: self.processes[name].poll() == 0)
        return (self.folder / f"{name}.log").read_text()

    def logs(self):
        return "".join(f"--- {log.stem}\n{log.read_text()[-3000:]}" for log in sorted(self.folder.glob("*.log")))
