"""A real control plane of Kubernetes on the loopback address, without nodes."""

import json
import os
import secrets
import subprocess

import requests
from local import TREE, take_ports, wait_until

PROGRAMS = os.path.join(TREE, "build", "kubernetes", "bin")
CHART = os.path.join(TREE, "deploy", "helm")
CONTROLLERS = "statefulset,job,serviceaccount,disruption,pvc-protection,garbagecollector"


class ControlPlane:
    def __init__(self, folder):
        self.folder, self.processes = folder, []
        self.port, self.lock = take_ports()
        self.url, self.token = f"https://127.0.0.1:{self.port}", secrets.token_hex(16)
        self.certificate, self.config = folder / "certs/apiserver.crt", folder / "kubeconfig"

    def __enter__(self):
        store, key = f"http://127.0.0.1:{self.port + 1}", self.folder / "accounts.pem"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        (self.folder / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        cluster = {"server": self.url, "certificate-authority": str(self.certificate)}
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        }))
        self.config.chmod(0o600)
        self.start("etcd", data_dir=self.folder / "etcd", listen_client_urls=store,
                   advertise_client_urls=store, listen_peer_urls=f"http://127.0.0.1:{self.port + 2}")
        self.start("kube-apiserver", etcd_servers=store, bind_address="127.0.0.1",
                   secure_port=self.port, advertise_address="127.0.0.1",
                   endpoint_reconciler_type="none", cert_dir=self.certificate.parent,
                   token_auth_file=self.folder / "tokens", service_account_issuer="test",
                   service_account_key_file=key, service_account_signing_key_file=key,
                   authorization_mode="RBAC", service_cluster_ip_range="198.19.255.0/24")
        wait_until("the API server is ready", lambda: self.run("kubectl", "get", "--raw=/readyz").returncode == 0)
        self.start("kube-controller-manager", kubeconfig=self.config, controllers=CONTROLLERS,
                   leader_elect="false", secure_port=0)
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()
        self.lock.close()

    def start(self, program, **options):
        flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
        with open(self.folder / f"{program}.log", "w") as log:
            command = ["setpriv", "--pdeathsig=KILL", os.path.join(PROGRAMS, program), *flags]
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def run(self, program, *args, stdin=""):
        env = {"KUBECONFIG": str(self.config), "HOME": str(self.folder)}
        return subprocess.run([os.path.join(PROGRAMS, program), *args], env=env, input=stdin,
                              text=True, capture_output=True, timeout=400, check=False)

    def call(self, method, path, body=None):
        """None: it is not there, or has changed meanwhile."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        with requests.Session() as session:
            session.trust_env = False
            answer = session.request(
                method, self.url + path, json=body, verify=self.certificate, timeout=30,
                headers={"Authorization": f"Bearer {self.token}", "Content-Type": kind})
        if answer.status_code in (404, 409):
            return None
        assert answer.ok, answer.text
        return answer.json()


class Release:
    """The chart in a new namespace that admits only pods without any privilege."""

    def __init__(self, plane):
        self.plane, self.namespace = plane, f"test-{secrets.token_hex(4)}"
        self.chart = CHART
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        plane.call("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace, "labels": labels}})

    def helm(self, verb, *options, **values):
        return self.plane.run("helm", verb, "covey", self.chart, "--namespace", self.namespace,
                              "--values", "-", *options, stdin=json.dumps(values))

    def kubectl(self, *args, stdin=""):
        done = self.plane.run("kubectl", "--namespace", self.namespace, *args, stdin=stdin)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def call(self, method, path, body=None):
        return self.plane.call(method, f"/api/v1/namespaces/{self.namespace}/{path}", body)
