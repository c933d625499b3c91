"""Vault and KES, which open external encryption keys: set up as docs/guide/encryption.md says, with no right too many."""
import contextlib
import os
import subprocess
import time

import botocore.exceptions
import pytest

from local import unwrapped, wait_until
from process import OwnNode, set_lines
from rig import TOOL_TIMEOUT_S, TREE, run, tool

PHOTOS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "photos"}
POLICY = """path "transit/datakey/plaintext/photos" { capabilities = ["update"] }
path "transit/decrypt/photos" { capabilities = ["update"] }"""
BODY = os.urandom(3 << 20)


@contextlib.contextmanager
def served(command, answers, log, **options):
    """The program runs, and `answers()` has not failed, until the end."""
    with open(log, "wb") as out:
        process = subprocess.Popen(command, stdout=out, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, **options)
    try:
        end = time.monotonic() + TOOL_TIMEOUT_S
        while not answers():
            assert process.poll() is None and time.monotonic() < end, log.read_text()
            time.sleep(0.1)
        yield process
    finally:
        process.kill()
        process.wait()


@pytest.fixture
def node(tmp_path):
    with OwnNode(tmp_path / "node") as made:
        yield made


def store_under_external_key(node):
    """An object that is read again after a restart; the client that did it."""
    s3 = node.start().client(node.new_key("anna"))
    made = node.covey("kms", "create", "photos", "--external")
    assert made.returncode == 0, made.stderr
    assert node.covey("kms", "rotate", "photos").returncode == 0
    s3.create_bucket(Bucket="bbb")
    s3.put_object(Bucket="bbb", Key="photo", Body=BODY, **PHOTOS)
    assert node.stop() == 0
    node.start()
    assert s3.get_object(Bucket="bbb", Key="photo")["Body"].read() == BODY
    return s3


def is_read(s3):
    try:
        return s3.get_object(Bucket="bbb", Key="photo")["Body"].read() == BODY
    except botocore.exceptions.ClientError as e:
        assert e.response["ResponseMetadata"]["HTTPStatusCode"] == 503, e
        return False


def problems(node):
    return unwrapped(node.covey("status").stdout)


def test_vault(node, home):
    program, address = tool("vault", f"{TREE}/build/clients/vault/bin/vault"), f"127.0.0.1:{node.base + 1}"
    env = {"HOME": str(home), "PATH": os.environ["PATH"], "VAULT_ADDR": f"http://{address}", "VAULT_TOKEN": "root"}

    def vault(*words, **options):
        return run([program, *words], env, **options).decode().strip()

    def answers():
        return subprocess.run([program, "status"], env=env, capture_output=True, check=False).returncode == 0

    def new_token():
        (home / "token").write_text(vault("token", "create", "-policy=covey", "-period=72h", "-field=token"))

    with served([program, "server", "-dev", "-dev-root-token-id=root", f"-dev-listen-address={address}"], answers,
                home / "log", env=env):
        vault("secrets", "enable", "transit")
        vault("write", "-f", "transit/keys/photos")
        vault("policy", "write", "covey", "-", input=POLICY.encode())
        new_token()
        set_lines(node.config, kms_url=f'"http://{address}/v1/transit"', kms_token_file=f'"{home}/token"', kms_cache='"1s"')
        s3 = store_under_external_key(node)
        vault("write", "-f", "transit/keys/photos/rotate")  # theirs; what it has sealed still opens
        assert is_read(s3)
        vault("token", "revoke", (home / "token").read_text())
        wait_until("the key is closed", lambda: not is_read(s3))
        wait_until("it is told", lambda: "permission denied" in problems(node))
        new_token()
        wait_until("the new token is used", lambda: is_read(s3))
        unknown = node.covey("kms", "create", "holidays", "--external")
        assert unknown.returncode != 0 and "permission denied" in unknown.stderr
        vault("operator", "seal")
        wait_until("the key is closed", lambda: not is_read(s3))
        wait_until("it is told", lambda: "Vault is sealed" in problems(node))


def test_kes(node, home):
    program, port = tool("kes"), node.base + 1
    env = {"HOME": str(home), "PATH": os.environ["PATH"]}
    identity = {}
    for who in ("service", "operator", "covey"):
        run([program, "identity", "new", "--key", f"{who}.key", "--cert", f"{who}.crt", "--dns", "localhost", who], env, cwd=home)
        identity[who] = run([program, "identity", "of", f"{who}.crt"], env, cwd=home).decode().split()[-1]
    (home / "config.yml").write_text(f"""address: 127.0.0.1:{port}
admin: {{identity: {identity["operator"]}}}
tls: {{key: service.key, cert: service.crt}}
policy: {{covey: {{allow: [/v1/key/generate/photos, /v1/key/decrypt/photos], identities: [{identity["covey"]}]}}}}
keystore: {{fs: {{path: ./keys}}}}
""")

    def answers():
        known_by = ["--cert", "covey.crt", "--key", "covey.key"]
        return subprocess.run(["curl", "-sk", *known_by, f"https://localhost:{port}/version"], cwd=home, capture_output=True,
                              check=False).returncode == 0

    with served([program, "server", "--config", "config.yml"], answers, home / "log", env=env, cwd=home) as server:
        operator = {"KES_SERVER": f"https://localhost:{port}", "KES_CLIENT_CERT": "operator.crt", "KES_CLIENT_KEY": "operator.key"}
        run([program, "key", "create", "-k", "photos"], {**env, **operator}, cwd=home)
        set_lines(node.config, kms_url=f'"https://localhost:{port}"', kms_certificate=f'"{home}/covey.crt"',
                  kms_key=f'"{home}/covey.key"', kms_ca=f'"{home}/service.crt"', kms_cache='"1s"')
        s3 = store_under_external_key(node)
        unknown = node.covey("kms", "create", "holidays", "--external")
        assert unknown.returncode != 0 and "not authorized" in unknown.stderr
        server.kill()
        wait_until("the key is closed", lambda: not is_read(s3))
        wait_until("it is told", lambda: "is not responding" in problems(node))
