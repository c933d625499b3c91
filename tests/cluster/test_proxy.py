"""Outgoing requests through tinyproxy. Loopback never uses a proxy, so the servers listen on another address of this machine."""
import contextlib
import os
import shutil
import socket
import subprocess

import pytest
from hook import Hook
from local import take_ports, wait_until
from process import OwnNode, certificate, set_lines

PASSWORD = "proxy-secret"


@pytest.fixture
def address():
    found = [one for one in subprocess.check_output(["hostname", "-I"], text=True).split() if "." in one]
    return found[0] if found else pytest.skip("this machine has only loopback addresses")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.fixture
def proxy(tmp_path):
    """Its URL, and a function that reads its log."""
    if not shutil.which("tinyproxy"):
        pytest.skip("tinyproxy is missing: deploy/install-deps --test")
    port, lock = take_ports()
    settings, log = tmp_path / "proxy.conf", tmp_path / "proxy.log"
    settings.write_text(f'Listen 127.0.0.1\nPort {port}\nTimeout 600\nLogFile "{log}"\nLogLevel Connect\nBasicAuth covey {PASSWORD}\n')
    with lock, subprocess.Popen(["tinyproxy", "-d", "-c", settings]) as process:
        try:
            wait_until("the proxy listens", lambda: listens(port))
            yield f"http://covey:{PASSWORD}@127.0.0.1:{port}", log.read_text
        finally:
            process.kill()


def start(node, **variables):
    with pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            patch.delenv(name)
        for name, value in variables.items():
            patch.setenv(name, str(value))
        node.start()
        assert node.covey("key", "list").returncode == 0


def try_webhook(node, url):
    added = node.covey("event", "target", "add", "hook", "--webhook", url, "--replace")
    assert added.returncode == 0, added.stderr
    return node.covey("event", "target", "test", "hook").stdout


@pytest.mark.parametrize("exempt", [False, True])
def test_a_webhook_uses_the_proxy_unless_it_is_exempt(tmp_path, address, proxy, exempt):
    url, log = proxy
    with OwnNode(tmp_path / "node") as node, contextlib.closing(Hook(address)) as far, contextlib.closing(Hook()) as near:
        start(node, http_proxy=url, no_proxy=f"{address}/24" if exempt else "")
        assert "accepted the test event" in try_webhook(node, near.url)
        assert "CONNECT 127" not in log()
        assert "accepted the test event" in try_webhook(node, far.url)
        assert (f"CONNECT {address}" in log()) != exempt
        assert far.requests[0][0] == "/in" and "Proxy-Authorization" not in far.requests[0][1]


def test_a_refusal_of_the_proxy_is_not_the_answer_of_the_server(tmp_path, address, proxy):
    with OwnNode(tmp_path / "node") as node, contextlib.closing(Hook(address)) as hook:
        start(node, HTTP_PROXY=proxy[0].replace("covey:", "other:"))
        said = try_webhook(node, hook.url)
        assert "did not accept" in said and "the proxy returned status 40" in said and "HTTP_PROXY" in said
        assert PASSWORD not in said + node.log()


def test_replication_with_tls_through_the_proxy(tmp_path, address, proxy):
    url, log = proxy
    cert, key = certificate(tmp_path, "core", address)
    with OwnNode(tmp_path / "edge") as edge, OwnNode(tmp_path / "core", tls_certificate=f'"{cert}"', tls_key=f'"{key}"') as core:
        set_lines(core.config, s3_listen=f'"0.0.0.0:{core.port("s3")}"')
        start(edge, https_proxy=url, SSL_CERT_FILE=cert)
        owner = core.start().new_key("owner")
        here, there = edge.client(edge.new_key("owner")), core.client(owner, "https", verify=str(cert))
        for s3 in (here, there):
            s3.create_bucket(Bucket="files")
            s3.put_bucket_versioning(Bucket="files", VersioningConfiguration={"Status": "Enabled"})
        secret, body = tmp_path / "secret", os.urandom(3 << 20)
        secret.touch(0o600)
        secret.write_text(owner[1])
        added = edge.covey("link", "add", "core", f"https://{address}:{core.port('s3')}", "--key", owner[0], "--secret-file", secret,
                           "--bucket", "files", "--yes")
        assert added.returncode == 0, added.stderr
        here.put_object(Bucket="files", Key="large", Body=body)
        wait_until("it arrives", lambda: there.list_objects_v2(Bucket="files")["KeyCount"])
        assert there.get_object(Bucket="files", Key="large")["Body"].read() == body
        assert f"CONNECT {address}" in log()
        # The certificate is not for this address.
        assert "not trusted" in try_webhook(edge, f"https://127.0.0.2:{core.port('s3')}/")


def test_libcurl_is_loaded_by_the_first_request(tmp_path):
    def loaded():
        with open(f"/proc/{node.process.pid}/maps") as maps:
            return "libcurl.so" in maps.read()

    with OwnNode(tmp_path / "node") as node, contextlib.closing(Hook()) as hook:
        start(node)
        assert not loaded()
        try_webhook(node, hook.url)
        assert loaded()
