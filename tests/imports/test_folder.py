"""covey import folder."""
import json
import os
import random
import signal
import subprocess

import pytest
import requests

from local import SETTLES_WITHIN_S, wait_until
from process import BINARY, OwnNode, certificate, set_lines

MIB = 1 << 20


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "files").mkdir()
    return tmp_path / "files"


def write(folder, files):
    for name, body in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(body)


def owner(cluster):
    return cluster.s3.list_buckets()["Owner"]["ID"]


def copy(cluster, folder, *options, code=0):
    done = cluster.try_import("folder", str(folder), "--bucket", "files", "--json", *options)
    assert done.returncode == code, done.stdout + done.stderr
    return json.loads(done.stdout)


def contents(s3):
    keys = [one["Key"] for one in s3.list_objects_v2(Bucket="files").get("Contents", [])]
    return {key: s3.get_object(Bucket="files", Key=key)["Body"].read() for key in keys}


def command(cluster, folder, *options):
    return [BINARY, "--config", os.path.join(cluster.dir, "node1", "covey.toml"), "import", "folder", str(folder), "--bucket", "files",
            *options]


def test_files_come_with_type_and_date_and_only_once(single, folder):
    files = {"empty": b"", "a/b/Cat.JPG": os.urandom(70_000), "ä +%&?#<x>\n.txt": b"odd", "film.mp4": os.urandom(40 * MIB),
             **{f"many/{n}": str(n).encode() for n in range(200)}}
    write(folder, files)
    os.utime(folder / "a/b/Cat.JPG", ns=(0, 1_500_000_000_250_000_000))
    os.utime(folder / "film.mp4", (0, 1_400_000_000))
    keys = single.covey(1, "key", "list", "--json").stdout

    done = copy(single, folder, "--owner", owner(single))
    assert (done["made"], done["sent"], done["sent_bytes"]) == (True, len(files), sum(map(len, files.values())))
    assert contents(single.s3) == files
    cat, film = (single.s3.head_object(Bucket="files", Key=key) for key in ("a/b/Cat.JPG", "film.mp4"))
    assert (cat["ContentType"], cat["Metadata"]) == ("image/jpeg", {"mtime": "1500000000.25"})
    assert (film["ContentType"], film["Metadata"], film["ETag"][-3:]) == ("video/mp4", {"mtime": "1400000000"}, '-3"')
    assert single.covey(1, "key", "list", "--json").stdout == keys

    assert "from an archive" in single.covey(1, "who", "files/many/7").stdout

    (folder / "many/7").write_bytes(b"8")
    os.utime(folder / "many/7", (0, 1))
    done = copy(single, folder)
    assert (done["made"], done["sent"], done["were_there"]) == (False, 1, len(files) - 1)
    assert contents(single.s3) == {**files, "many/7": b"8"}


def test_a_refused_archive_is_traced_to_its_file(single, folder):
    write(folder, {name: b"1" for name in ("a.txt", "denied", "z.txt")})
    single.s3.create_bucket(Bucket="files")
    single.s3.put_bucket_policy(Bucket="files", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
        {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::files/denied"}]}))
    assert "covey: denied: " in single.refusal_of("folder", str(folder), "--bucket", "files")


def open_uploads(s3):
    """As text, since boto3 cannot parse a control character."""
    url = s3.generate_presigned_url(ClientMethod="list_multipart_uploads", Params={"Bucket": "files"})
    answer = requests.get(url, timeout=SETTLES_WITHIN_S)
    assert answer.ok, answer.text
    return answer.text.count("<UploadId>")


def test_awkward_names_come_whole_and_in_parts(single, folder):
    large = os.urandom(17 * MIB)
    files = {f"small/a{chr(code)}b": bytes([code % 256]) for code in [*range(1, 47), 0x5c, 0x7f, 0x85, 0x2028, 0x202e, 0xfdd0, 0xfffe, 0xffff]}
    files |= {" \x01\x1b\r\n\t&#x1;+%41 ": large, "in\x7f\ufffe/\ufdd0a\ufdd00\uffff": large, "...": b"dots", "-": b"dash"}
    write(folder, files)
    assert copy(single, folder, "--owner", owner(single))["sent"] == len(files)
    assert contents(single.s3) == files
    assert open_uploads(single.s3) == 0
    assert copy(single, folder)["were_there"] == len(files)


def test_a_refusal_of_an_awkward_name_keeps_its_reason_and_no_upload(single, folder):
    write(folder, {"bell\a\u202e": bytes(17 * MIB)})
    single.s3.create_bucket(Bucket="files")
    assert single.covey(1, "bucket", "quota", "files", "--bytes", "10").returncode == 0
    said = single.refusal_of("folder", str(folder), "--bucket", "files")
    assert "covey: bell??: " in said and "quota" in said and "address" not in said
    assert open_uploads(single.s3) == 0


def test_it_names_what_it_skips(single, folder):
    write(folder, {"good": b"good"})
    (folder / "link").symlink_to("good")
    (folder / "loop").symlink_to(".")
    os.mkfifo(folder / "pipe")
    done = copy(single, folder, "--prefix", "in", "--owner", owner(single))
    assert {one["path"]: one["why"] for one in done["some_skipped"]} == {
        "link": "symbolic link", "loop": "symbolic link", "pipe": "not a regular file (device, pipe or socket)"}

    write(folder, {os.fsdecode(b"caf\xe9"): b"", "/".join(["x" * 250] * 5): b"", "closed": b"", "locked/file": b""})
    for name in ("closed", "locked"):
        (folder / name).chmod(0)
    powerless = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
    done = subprocess.run([*powerless, *command(single, folder, "--prefix", "in/")], text=True, capture_output=True)
    (folder / "locked").chmod(0o700)
    assert (done.returncode, done.stdout) == (1, "files: 0 files sent (0 B), 1 already present, 7 skipped\n"), done.stderr
    for said in ("caf?: the name is not valid UTF-8", "x: the key would be longer than 1024 bytes", "closed: cannot be read: Permission denied",
                 "locked/: cannot be read: Permission denied", "run the same command again"):
        assert said in done.stderr
    assert contents(single.s3) == {"in/good": b"good"}


def test_links_are_followed_on_request(single, folder, tmp_path):
    files = {"config.json": b"{}", "weights": os.urandom(100_000)}
    write(tmp_path / "blobs", files)
    for name in files:
        (folder / name).symlink_to(f"../blobs/{name}")
    done = single.try_import("folder", str(folder), "--bucket", "files", "--owner", owner(single))
    assert done.returncode == 1 and "every file was skipped" in done.stderr and "--follow-links" in done.stderr

    (folder / "all").symlink_to("../blobs")
    (tmp_path / "blobs/back").symlink_to(folder)
    (folder / "node").symlink_to(f"{single.dir}/node1/meta")
    assert {one["path"] for one in copy(single, folder, "--follow-links")["some_skipped"]} == {"all/back/", "node/"}
    assert contents(single.s3) == files | {f"all/{name}": body for name, body in files.items()}

    (folder / "broken").symlink_to("missing")
    done = copy(single, folder, "--follow-links", code=1)
    assert (done["were_there"], [one["path"] for one in done["some_skipped"] if one["lost"]]) == (4, ["broken"])


@pytest.mark.parametrize("changes", [False, True])
def test_a_large_file_goes_on_after_a_kill_unless_it_has_changed(single, folder, changes):
    body = random.randbytes(96 * MIB)
    write(folder, {"large": body})
    single.s3.create_bucket(Bucket="files")
    foreign = single.s3.create_multipart_upload(Bucket="files", Key="large")["UploadId"]
    keys = single.covey(1, "key", "list", "--json").stdout

    def uploads():
        return [one["UploadId"] for one in single.s3.list_multipart_uploads(Bucket="files").get("Uploads", [])]

    def has_a_part():
        return any(part["Size"] > MIB for upload in uploads()
                   for part in single.s3.list_parts(Bucket="files", Key="large", UploadId=upload).get("Parts", []))

    with subprocess.Popen(command(single, folder, "--bandwidth", "8MB")) as first:
        try:
            wait_until("a part is there", has_a_part)
        finally:
            first.kill()
    if changes:
        body = bytes(reversed(body))
        write(folder, {"large": body})
    done = copy(single, folder)
    assert (done["sent_bytes"] == len(body)) == changes
    assert contents(single.s3) == {"large": body}
    assert uploads() == [foreign]
    assert single.covey(1, "key", "list", "--json").stdout == keys


def test_it_outlasts_a_restart_of_the_node(single, folder):
    files = {f"{n}": os.urandom(100_000) for n in range(60)}
    write(folder, files)
    single.s3.create_bucket(Bucket="files")
    with subprocess.Popen(command(single, folder, "--bandwidth", "1MB")) as running:
        try:
            wait_until("some are there", lambda: single.s3.list_objects_v2(Bucket="files")["KeyCount"])
            single.kill(1)
            single.start(1)
            assert running.wait(600) == 0
        finally:
            running.kill()
    assert contents(single.s3) == files


def test_a_full_bucket_stops_it_with_the_reason(single, folder):
    write(folder, {f"{n}": bytes(2000) for n in range(100)})
    single.s3.create_bucket(Bucket="files", ObjectLockEnabledForBucket=True)
    assert single.covey(1, "bucket", "quota", "files", "--bytes", "1000").returncode == 0
    assert "quota" in copy(single, folder, code=1)["error"]
    assert single.covey(1, "bucket", "quota", "files", "--none").returncode == 0
    copy(single, folder)
    assert len(contents(single.s3)) == 100


def test_a_bucket_may_encrypt_with_a_key_of_its_own(single, folder):
    files = {"small": b"small", "large": os.urandom(17 * MIB)}
    write(folder, files)
    assert single.covey(1, "kms", "create", "archive").returncode == 0
    single.s3.create_bucket(Bucket="files")
    single.s3.put_bucket_encryption(Bucket="files", ServerSideEncryptionConfiguration={
        "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "archive"}}]})
    assert copy(single, folder)["sent"] == 2
    assert copy(single, folder)["were_there"] == 2
    assert contents(single.s3) == files


def test_mistakes_change_nothing(single, folder):
    assert single.covey(1, "key", "create", "--name", "bob").returncode == 0
    for arguments, said in (([f"{folder}/missing"], "No such file"), ([f"{single.dir}/node1/meta"], "one of this node's own directories"),
                            ([folder], "--owner USER"), ([folder, "--owner", "bop"], "did you mean bob"),
                            ([folder, "--prefix", "../up"], "invalid value for --prefix"),
                            ([folder, "--bandwidth", "20"], "invalid value for --bandwidth")):
        assert said in single.refusal_of("folder", *map(str, arguments), "--bucket", "files")
    assert "--bucket: expected 3 to 63 characters" in single.refusal_of("folder", str(folder), "--bucket", "files/2019")
    assert json.loads(single.covey(1, "bucket", "list", "--json").stdout) == []
    assert copy(single, folder, "--owner", "bob")["owner"] == "bob"
    assert "is owned by bob" in single.refusal_of("folder", str(folder), "--bucket", "files", "--owner", owner(single))


def test_it_reaches_a_node_whose_certificate_has_another_name(folder, tmp_path):
    write(folder, {"file": b"body"})
    authority, authority_key = certificate(tmp_path, "authority")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
                    "-subj", "/CN=s3.example.net", "-CA", authority, "-CAkey", authority_key, "-keyout", "node.key", "-out", "node.crt"],
                   cwd=tmp_path, check=True, capture_output=True)
    with OwnNode(tmp_path / "node", tls_certificate=f'"{tmp_path}/node.crt"', tls_key=f'"{tmp_path}/node.key"') as node:
        node.start().new_key("owner")
        done = subprocess.run([BINARY, "--config", node.config, "import", "folder", folder, "--bucket", "files"], text=True,
                              capture_output=True)
        assert done.stdout == "created bucket files, owned by owner\nfiles: 1 file sent (4 B), 0 already present, 0 skipped\n", done.stderr


@pytest.mark.parametrize("new_name", ["node", "moved"])
def test_it_outlasts_a_renewal_of_the_certificate(folder, tmp_path, new_name):
    files = {f"{n}": os.urandom(100_000) for n in range(40)}
    write(folder, files)
    old, key = certificate(tmp_path, "node")
    with OwnNode(tmp_path / "own", tls_certificate=f'"{old}"', tls_key=f'"{key}"', broadcast="false") as node:
        owner_key = node.start().new_key("owner")
        s3 = node.client(owner_key, "https", verify=str(old))
        s3.create_bucket(Bucket="files")
        with subprocess.Popen([BINARY, "--config", node.config, "import", "folder", folder, "--bucket", "files", "--bandwidth", "1MB"]) as running:
            try:
                wait_until("some are there", lambda: s3.list_objects_v2(Bucket="files")["KeyCount"])
                running.send_signal(signal.SIGSTOP)
                new, key = certificate(tmp_path, new_name)
                set_lines(node.config, tls_certificate=f'"{new}"', tls_key=f'"{key}"')
                node.stop()  # only new connections get the new certificate
                node.start()
                running.send_signal(signal.SIGCONT)
                assert running.wait(600) == 0
            finally:
                running.kill()
        assert contents(node.client(owner_key, "https", verify=str(new))) == files
