"""Runs the pods of one namespace in the place of a kubelet, a scheduler and DNS.

Each pod gets a new address. Its root is this machine's under a read-only overlay, with the program.
"""

import base64
import itertools
import os
import re
import select
import shlex
import signal
import socket
import socketserver
import subprocess
import threading
import time
import urllib.request
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from local import local_netns
from process import BINARY

HOSTS_BYTES = 4096  # always the same, so that no reader finds the file empty
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class ApiRelay(socketserver.BaseRequestHandler):
    """Stands in for the Service `kubernetes`."""

    def handle(self):
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.server.api_port)) as api:
            other = {api: self.request, self.request: api}
            while (readable := select.select(list(other), [], [], 60)[0]) and (data := readable[0].recv(65536)):
                other[readable[0]].sendall(data)


class Pod:
    def __init__(self, runner, manifest, number):
        self.runner, self.manifest, self.number = runner, manifest, number
        self.name, self.spec = manifest["metadata"]["name"], manifest["spec"]
        (self.container,) = self.spec["containers"]
        self.address = runner.net.address(number)
        self.folder = runner.folder / f"{self.name}-{number}"
        self.process = self.stops_at = self.reported = None
        self.ready, self.failed_probes, self.restarts = False, 0, 0
        self.folder.mkdir()

    def data_of(self, kind, name, optional=False):
        found = self.runner.release.call("GET", f"{kind}/{name}")
        data = {} if optional and not found else found["data"]
        if kind == "configmaps":
            return data
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def as_user(self):
        """The end of a command line of unshare or nsenter."""
        variables = {"PATH": "/usr/bin:/bin", "KUBERNETES_SERVICE_PORT": self.runner.relay.server_address[1]}
        for entry in self.container["env"]:
            source = entry.get("valueFrom", {})
            value = entry.get("value", "").replace("$$", "$")
            if secret := source.get("secretKeyRef"):
                value = self.data_of("secrets", secret["name"])[secret["key"]]
            if field := source.get("fieldRef"):
                label = re.fullmatch(r"metadata\.labels\['(.*)'\]", field["fieldPath"])[1]
                value = self.manifest["metadata"]["labels"].get(label, "")
            variables[entry["name"]] = value
        user = self.spec["securityContext"]
        return [f"--setuid={user['runAsUser']}", f"--setgid={user['runAsGroup']}", "env", "-i",
                *(f"{name}={value}" for name, value in variables.items())]

    def volume(self, name):
        volume = next(one for one in self.spec["volumes"] if one["name"] == name)
        if claim := volume.get("persistentVolumeClaim"):
            claim = self.runner.release.call("GET", f"persistentvolumeclaims/{claim['claimName']}")
            folder = self.runner.folder / claim["metadata"]["uid"]
            folder.mkdir(exist_ok=True)
            # Some storage drivers do this at every start, whatever fsGroupChangePolicy says.
            group = str(self.spec["securityContext"]["fsGroup"])
            subprocess.run(["chgrp", "-R", group, folder], check=True)
            subprocess.run(["chmod", "-R", "g+rwX", folder], check=True)
            return folder
        if secret := volume.get("secret"):
            files = self.data_of("secrets", secret["secretName"], secret.get("optional"))
            files = {one["path"]: files[one["key"]] for one in secret.get("items", [])} or files
        elif "projected" in volume:
            release = self.runner.release
            token = release.call("POST", f"serviceaccounts/{self.spec['serviceAccountName']}/token", {"spec": {}})
            files = {"token": token["status"]["token"], "namespace": release.namespace, "ca.crt": release.plane.certificate.read_text()}
        else:
            files = self.data_of("configmaps", volume["configMap"]["name"])
        (self.folder / name).mkdir(exist_ok=True)
        for path, text in files.items():
            (self.folder / name / path).write_text(text)
        return self.folder / name

    def start(self):
        overlay = self.folder / "overlay"
        root = overlay / "root"
        overlay.mkdir(exist_ok=True)
        layers = f"lowerdir=/,upperdir={overlay}/upper,workdir={overlay}/work"
        script = [["mount", "-t", "tmpfs", "tmpfs", overlay],
                  ["mkdir", root, overlay / "upper", overlay / "work"],
                  ["mount", "-t", "overlay", "-o", layers, "overlay", root],
                  ["mount", "-t", "proc", "proc", root / "proc"],
                  ["mount", "--rbind", "/dev", root / "dev"],
                  ["mount", "--rbind", "/sys", root / "sys"],
                  ["install", BINARY, root / "usr/bin/covey"],
                  ["install", "-m", "444", self.runner.folder / "resolv.conf", root / "etc"],
                  ["mount", "--bind", self.runner.folder / "hosts", root / "etc/hosts"]]
        for mount in self.container.get("volumeMounts", []):
            mode, place = "ro" if mount.get("readOnly") else "rw", f"{root}{os.path.realpath(mount['mountPath'])}"
            script += [["mkdir", "-p", place], ["mount", "--bind", "-o", mode, self.volume(mount["name"]), place]]
        assert self.container["securityContext"]["readOnlyRootFilesystem"]
        command = [word.replace("$$", "$") for word in self.container["command"] + self.container.get("args", [])]
        script += [["mount", "-o", "remount,bind,ro", root], ["hostname", self.name],
                   ["exec", "unshare", f"--root={root}", *self.as_user(), *command]]
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", *self.runner.net.entering(self.number),
                 "unshare", "--mount", "--uts", "--pid", "--kill-child",
                 "sh", "-ec", "\n".join(shlex.join(map(str, line)) for line in script)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def pid(self):
        return Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip()

    def send(self, number):
        with suppress(OSError, ValueError):
            if self.process and self.process.poll() is None:
                os.kill(int(self.pid()), number)

    def execute(self, *command):
        """As `kubectl exec`."""
        return subprocess.run(["nsenter", f"--target={self.pid()}", "--all", "--root", *self.as_user(), *command],
                              text=True, capture_output=True, timeout=300, check=False)

    def passes(self, probe):
        request = self.container[probe]["httpGet"]
        port = next(one["containerPort"] for one in self.container["ports"] if one["name"] == request["port"])
        try:
            url = f"http://{self.address}:{port}{request['path']}"
            with DIRECT.open(url, timeout=self.container[probe]["timeoutSeconds"]):
                return True
        except OSError:
            return False

    def report(self, phase):
        if (phase, self.ready) == self.reported:
            return
        self.reported = phase, self.ready
        now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        ready = {"type": "Ready", "status": str(self.ready), "lastTransitionTime": now}
        self.runner.release.call("PATCH", f"pods/{self.name}/status", {"status": {"phase": phase, "conditions": [ready]}})

    def follow(self):
        if self.container["image"] != "covey:latest":  # it cannot be pulled
            return self.report("Pending")
        ended = self.process and self.process.poll() is not None
        if ended and self.spec["restartPolicy"] == "Never":
            return self.report("Failed" if self.process.returncode else "Succeeded")
        if ended or not self.process:
            self.restarts += bool(ended)
            self.start()
        if probe := self.container.get("readinessProbe"):
            self.failed_probes = 0 if self.passes("readinessProbe") else self.failed_probes + 1
            self.ready = self.failed_probes == 0 or (self.ready and self.failed_probes < probe["failureThreshold"])
        return self.report("Running")

    def has_stopped(self):
        """Goes on stopping it. A Service sends nothing new to a pod that is deleted."""
        self.ready = False
        if not self.process or self.process.poll() is not None:
            return True
        if self.stops_at is None:
            verb, seconds = self.container["lifecycle"]["preStop"]["exec"]["command"]
            assert verb == "sleep"
            self.stops_at = time.monotonic() + int(seconds)
        if time.monotonic() >= self.stops_at:
            self.send(signal.SIGTERM)
            self.stops_at = float("inf")
        return False

    def log(self):
        return (self.folder / "log").read_text() if self.process else ""


class PodRunner:
    def __init__(self, release, folder):
        self.release, self.folder = release, folder
        self.net = local_netns.Netns(folder, "")
        self.pods, self.earlier = {}, []  # the first by name
        self.held = set()  # names of pods that are not started yet
        self.ready_after_deletions = []  # how many ready pods each deletion of a ready one left
        self.numbers = itertools.count(1)
        self.stopping, self.thread = threading.Event(), threading.Thread(target=self.run)

    def __enter__(self):
        self.net.make([])
        (self.folder / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        (self.folder / "hosts").touch()
        self.relay = socketserver.ThreadingTCPServer((self.net.address(local_netns.OUTSIDE), 0), ApiRelay)
        self.relay.api_port = self.release.plane.port
        threading.Thread(target=self.relay.serve_forever).start()
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
        self.relay.shutdown()
        self.relay.server_close()
        self.net.remove()

    def run(self):
        try:
            while not self.stopping.wait(0.3):
                for manifest in self.release.call("GET", "pods")["items"]:
                    self.follow(manifest)
        finally:
            for pod in self.pods.values():
                pod.send(signal.SIGKILL)
                if pod.process:
                    pod.process.wait()
            print(self.logs())

    def follow(self, manifest):
        name, about = manifest["metadata"]["name"], manifest["metadata"]
        pod = self.pods.get(name)
        if "deletionTimestamp" in about:
            if pod and pod.ready:
                self.ready_after_deletions.append(len(self.ready()) - 1)
            if pod and not pod.has_stopped():
                return
            if pod:
                self.earlier.append(self.pods.pop(name))
                local_netns.ip("netns", "del", self.net.name(pod.number))
                self.write_hosts()
            self.release.call("DELETE", f"pods/{name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": about["uid"]}})
        elif pod:
            pod.follow()
        elif name not in self.held:
            self.release.call("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": "host"}})
            pod = Pod(self, manifest, next(self.numbers))
            self.net.make([pod.number])
            self.pods[name] = pod
            self.write_hosts()

    def write_hosts(self):
        lines = ["127.0.0.1 localhost", f"{self.relay.server_address[0]} kubernetes.default.svc"]
        lines += [f"{pod.address} {pod.name}.{pod.spec['subdomain']}" for pod in self.pods.values() if "subdomain" in pod.spec]
        with open(self.folder / "hosts", "r+") as hosts:
            hosts.write("\n".join(lines).ljust(HOSTS_BYTES, "\n"))

    def ready(self):
        return [pod for pod in list(self.pods.values()) if pod.ready]

    def logs(self):
        return "".join(f"--- {pod.name} at {pod.address}\n{pod.log()[-3000:]}" for pod in [*self.earlier, *self.pods.values()])
