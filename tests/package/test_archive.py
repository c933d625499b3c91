"""The archive works for an unprivileged user in a root that has only /proc, /dev, /etc and a data directory."""
import contextlib
import json
import os
import shutil
import socket
import ssl
import subprocess

import pytest
from folder_node import ROOT, FolderNode
from hook import Hook
from local import wait_until
from process import certificate

INSTALLED = "/my files: $LIB"


class EmptyRoot(contextlib.ExitStack):
    def __init__(self, bundle, folder):
        super().__init__()
        self.folder, self.etc = folder, folder / "etc"
        self.etc.mkdir()
        (self.etc / "hosts").write_text("127.0.0.1 localhost first.test\n")
        self.program = ["bwrap", "--die-with-parent", "--unshare-user", "--uid", "1234", "--gid", "1234", "--proc", "/proc", "--dev", "/dev",
                        "--ro-bind", self.etc, "/etc", "--ro-bind", bundle, INSTALLED, "--symlink", f"{INSTALLED}/covey", "/covey",
                        "--bind", folder, folder, "--remount-ro", "/", "/covey"]

    def serve(self, name, env=ROOT | {"COVEY_BUCKET": "files"}):
        node = self.enter_context(FolderNode(self.folder / name))
        settings = (f'name = "{name}"\nbroadcast = false\n'
                    f'gossip_listen = "127.0.0.1:{node.port + 1}"\nrpc_listen = "127.0.0.1:{node.port + 2}"\n')
        return node.start(command=(*self.program, "serve"), env=env | {"COVEY_SETTINGS": settings})

    def run(self, node, *arguments, check=True):
        done = subprocess.run([*self.program, "--config", node.folder, *arguments], capture_output=True, text=True, check=False)
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done.stdout

    def try_target(self, node, *options):
        self.run(node, "event", "target", "add", "target", "--replace", *options)
        return self.run(node, "event", "target", "test", "target", check=False)


@pytest.fixture
def root(bundle, tmp_path):
    probe = subprocess.run(["bwrap", "--unshare-user", "--bind", "/", "/", "true"], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        pytest.skip(probe.stderr)
    with EmptyRoot(bundle, tmp_path) as made:
        yield made


def test_three_nodes_form_a_cluster_and_survive_a_kill(root):
    shared = {"COVEY_CLUSTER_SECRET": str(root.folder / "secret")}
    first = root.serve("first", ROOT | shared | {"COVEY_BUCKET": "files"})
    seeds = {"COVEY_SEEDS": f"first.test:{first.port + 1}"}
    others = [root.serve(name, shared | seeds) for name in ("second", "third")]
    wait_until("the cluster is complete", lambda: "3 nodes, tolerates 1 failure" in root.run(first, "status", check=False))
    body = os.urandom(3_000_000)
    first.client().put_object(Bucket="files", Key="large", Body=body)
    first.process.kill()
    first.process.wait()
    for node in others:
        assert node.client().get_object(Bucket="files", Key="large")["Body"].read() == body


@pytest.mark.parametrize("file", ["ssl/certs/ca-certificates.crt", "pki/tls/certs/ca-bundle.crt", "ssl/cert.pem"])
def test_it_trusts_only_the_certificates_of_the_system(root, file):
    trusted, unknown = (certificate(root.folder, name) for name in ("trusted", "unknown"))
    (root.etc / file).parent.mkdir(parents=True)
    shutil.copy(trusted[0], root.etc / file)
    node = root.serve("node")
    for pair, result in [(trusted, "accepted the test event"), (unknown, "certificate")]:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*pair)
        with contextlib.closing(Hook(tls=tls)) as hook:
            assert result in root.try_target(node, "--webhook", hook.url)
            assert len(hook.requests) == (pair == trusted)


def test_the_client_of_each_broker_is_bundled(root):
    node = root.serve("node")
    reserved = root.enter_context(socket.socket())
    reserved.bind(("127.0.0.1", 0))
    closed = f"first.test:{reserved.getsockname()[1]}"
    for kind, scheme in [("kafka", ""), ("mqtt", "mqtt://"), ("nats", "nats://"), ("amqp", "amqp://"), ("redis", "redis://")]:
        failure = "no server available" if kind == "nats" else "refused"
        assert failure in root.try_target(node, f"--{kind}", scheme + closed, "--topic", "events").lower()


def test_find_matches_characters_without_a_system_locale(root):
    node = root.serve("node")
    node.client().put_object(Bucket="files", Key="grün", Body=b"")
    assert "grün" in root.run(node, "find", "files", "--name", "gr?n")


def test_the_launcher_alone_says_what_is_missing(bundle, tmp_path):
    done = subprocess.run([shutil.copy(bundle / "covey", tmp_path), "version"], capture_output=True, text=True, check=False)
    assert done.returncode == 127
    assert "next to the archive's lib directory" in done.stderr


def test_each_kind_of_library_is_in_the_sbom_and_has_its_licence(bundle):
    names = {one["name"] for one in json.loads((bundle / "sbom.cdx.json").read_text())["components"]}
    shared, loaded, static, header, script = "libc6", "librdkafka1", "libre2-dev", "nlohmann-json3-dev", "node-hash.js"
    assert {shared, loaded, static, header, script} <= names
    assert "doctest-dev" not in names
    licences = (bundle / "THIRD-PARTY-LICENSES").read_text()
    assert [name for name in names if f" {name} (source: " not in licences] == []
