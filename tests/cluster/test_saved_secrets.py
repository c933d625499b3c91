"""Secrets and keys in files as people save them: those that settings name, and those that commands read. tests/imports has the import's."""
import base64
import os
import pathlib
import subprocess

import pytest

from hook import Hook, is_signed
from key_service import TOKEN, KeyService
from local import LocalCluster, running, wait_until
from process import BINARY, ENDS_WITHIN_S, OwnNode, certificate, set_lines
from release import built, named
from saved import ENCODINGS, FORMS


def save_again(path, form):
    path = pathlib.Path(path)
    path.write_bytes(FORMS[form](path.read_text().strip()))


def fed(cluster, stdin, *args, program=BINARY):
    return subprocess.run([program, "--config", f"{cluster.dir}/node1/covey.toml", *args], input=stdin, capture_output=True, timeout=ENDS_WITHIN_S)


@pytest.fixture(scope="module")
def cluster(request):
    yield from running(request, LocalCluster("saved", nodes=1))


@pytest.mark.parametrize("form", ["Notepad", "PowerShell", "spaces"])
def test_the_files_of_settings(tmp_path, form):
    cert, key = certificate(tmp_path, "node")
    trusted, service = tmp_path / "trusted", KeyService()
    trusted.write_bytes(cert.read_bytes())
    (tmp_path / "token").write_text(TOKEN)
    (tmp_path / "files").mkdir()
    (tmp_path / "files" / "file").write_text("body")
    with OwnNode(tmp_path / "node", tls_certificate=f'"{cert}"', tls_key=f'"{key}"', kms_url=f'"{service.url}"',
                 kms_token_file=f'"{tmp_path}/token"') as node:
        owner = node.start().new_key("owner")
        secret = node.covey("secret", "show").stdout
        node.stop()
        for path in (cert, key, tmp_path / "token", tmp_path / "node" / "secret", tmp_path / "node" / "meta" / "identity.key"):
            save_again(path, form)
        assert node.start().covey("secret", "show").stdout == secret
        for command in (["kms", "create", "photos", "--external"], ["import", "folder", tmp_path / "files", "--bucket", "files"]):
            done = node.covey(*command)
            assert done.returncode == 0, done.stderr
        assert node.client(owner, "https", verify=str(trusted)).get_object(Bucket="files", Key="file")["Body"].read() == b"body"
    service.close()


def test_the_certificate_for_a_key_service(tmp_path):
    service = KeyService(tls=tmp_path)
    client = service.tls["client"]
    for ending in ("crt", "key"):
        save_again(f"{client}.{ending}", "PowerShell")
    with OwnNode(tmp_path / "node") as node:
        set_lines(node.config, kms_url=f'"{service.url}"', kms_certificate=f'"{client}.crt"', kms_key=f'"{client}.key"',
                  kms_ca=f'"{service.tls["service"]}.crt"')
        done = node.start().covey("kms", "create", "photos", "--external")
        assert done.returncode == 0, done.stderr
    service.close()


def test_key_import_takes_each_encoding(cluster):
    secret = "pass wörd \u010a\u0a01🐦"  # in UTF-16 two of these have the byte of a line break
    for n, form in enumerate(ENCODINGS.values()):
        done = fed(cluster, form(secret), "key", "import", "--access-key", f"KEY{n}", "--name", f"user{n}", "--secret-key-stdin")
        assert (done.returncode, done.stderr) == (0, b"")
        assert cluster.client_of(f"KEY{n}", secret, 1).list_buckets()["Buckets"] == []


@pytest.mark.parametrize("release", [None, pytest.param("0a131fa", marks=pytest.mark.long)])
def test_blanks_that_may_be_a_part_of_a_password_stay(cluster, release):
    program = built(named(release)["commit"]) if release else BINARY
    name, hook = release or "today", Hook()
    done = fed(cluster, b" a password  \r\n", "key", "import", "--access-key", name, "--name", name, "--secret-key-stdin", program=program)
    assert (b"begins or ends with whitespace" in done.stderr) == (not release)
    s3 = cluster.client_of(name, " a password", 1)
    done = fed(cluster, b" pass \r\n", "event", "target", "add", f"t{name}", "--webhook", hook.url, "--user", "me", "--password-stdin",
               "--owner", name, program=program)
    assert (b"begins or ends with whitespace" in done.stderr) == (not release)
    assert one_request(s3, hook, f"t{name}")[1]["Authorization"] == "Basic " + base64.b64encode(b"me: pass ").decode()


def one_request(s3, hook, target):
    s3.create_bucket(Bucket=target)
    s3.put_bucket_notification_configuration(Bucket=target, NotificationConfiguration={
        "QueueConfigurations": [{"QueueArn": f"arn:minio:sqs::{target}:webhook", "Events": ["s3:ObjectCreated:*"]}]})
    s3.put_object(Bucket=target, Key="key", Body=b"")
    hook.wait_for({"key"})
    hook.close()
    return hook.requests[-1]


def test_the_password_and_the_signing_key_of_a_target(cluster, tmp_path):
    hook, signing_key = Hook(), "whsec_" + base64.b64encode(os.urandom(32)).decode()
    (tmp_path / "key").write_bytes(FORMS["from a web page"](signing_key))
    done = fed(cluster, FORMS["PowerShell"]("pass"), "event", "target", "add", "signed", "--webhook", hook.url, "--user", "me",
               "--password-stdin", "--signing-key-file", tmp_path / "key", "--all-owners")
    assert done.returncode == 0, done.stderr
    request = one_request(cluster.client(1), hook, "signed")
    assert request[1]["Authorization"] == "Basic " + base64.b64encode(b"me:pass").decode() and is_signed(request, signing_key)


def test_encryption_keys_and_policies_take_each_form(cluster):
    for n, form in enumerate(FORMS.values()):
        done = fed(cluster, form(base64.b64encode(os.urandom(32)).decode()), "kms", "import", f"key{n}")
        assert done.returncode == 0, done.stderr
    policy = '{"Version": "2012-10-17",\n"Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}'
    assert fed(cluster, b"", "key", "create", "--name", "reader").returncode == 0
    done = fed(cluster, FORMS["PowerShell"](policy), "user", "policy", "put", "reader", "reads")
    assert done.returncode == 0, done.stderr


def test_the_secret_of_a_link_takes_each_form(cluster, tmp_path):
    with OwnNode(tmp_path / "there") as there:
        key = there.start().new_key("there")
        there.client(key).create_bucket(Bucket="linked")
        cluster.client(1).create_bucket(Bucket="linked")
        address = f"http://127.0.0.1:{there.port('s3')}"
        done = fed(cluster, FORMS["spaces"](key[1]), "link", "add", "there", address, "--key", key[0], "--bucket", "linked", "--plain", "--yes")
        assert done.returncode == 0, done.stderr
        for form in FORMS.values():
            (tmp_path / "secret").write_bytes(form(key[1]))
            done = fed(cluster, b"", "link", "set", "there", "--key", key[0], "--secret-file", tmp_path / "secret")
            assert done.returncode == 0, done.stderr
        cluster.client(1).put_object(Bucket="linked", Key="key", Body=b"")
        wait_until("it has arrived", lambda: there.client(key).head_object(Bucket="linked", Key="key"))


def test_what_is_no_secret_is_named(cluster, tmp_path):
    for content, said in ((b"\xef\xbb\xbf \r\n", "is empty"), (b"[default]\nkey = secret\n", "contains more than one line"),
                          ("wörd".encode("cp1252"), "is not valid UTF-8 or UTF-16"), ("word".encode("utf-16")[:-1], "is not valid UTF-8 or UTF-16"),
                          ("word".encode("utf-32"), "is not valid UTF-8 or UTF-16"), (b"x" * 40_000, "is larger than 32"),
                          (b"two words", "contains a space")):
        (tmp_path / "secret").write_bytes(content)
        done = fed(cluster, b"", "link", "add", "none", cluster.endpoint(1), "--key", "KEY", "--bucket", "linked", "--secret-file", tmp_path / "secret")
        assert done.returncode != 0 and said in done.stderr.decode()
    for content, said in ((b"\n\n", "was provided on standard input"), (b"x" * 40_000, "is longer than 32")):
        assert said in fed(cluster, content, "kms", "import", "none").stderr.decode()
