"""`covey serve FOLDER`, and `server FOLDER` as MinIO's Compose files say it."""
import http.client
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import botocore.exceptions
import pytest
import release
from folder_node import NOBODY, ROOT, FolderNode
from local import TREE, wait_until
from process import BINARY, certificate, set_lines

MIB = 1 << 20


@pytest.fixture
def node(tmp_path):
    with FolderNode(tmp_path / "data") as made:
        yield made


def buckets(s3):
    return [bucket["Name"] for bucket in s3.list_buckets()["Buckets"]]


def refusal(s3):
    with pytest.raises(botocore.exceptions.ClientError) as caught:
        s3.list_buckets()
    return caught.value.response["Error"]["Code"]


def sockets_of(node):
    """The local addresses on which the node listens."""
    lines = subprocess.run(["ss", "-Hlntup"], text=True, capture_output=True, check=True).stdout.splitlines()
    return [line.split()[4] for line in lines if f"pid={node.process.pid}," in line]


def disk_bytes(folder):
    return sum(path.stat().st_blocks * 512 for path in Path(folder).rglob("*"))


def test_ready_means_that_key_and_buckets_are_there(tmp_path):
    for number in range(20):
        with FolderNode(tmp_path / "data") as node:
            s3 = node.client()
            node.start("--bucket", "photos", "--bucket", f"logs-{number}")
            assert s3.list_objects_v2(Bucket=f"logs-{number}")["KeyCount"] == 0
            assert len(buckets(s3)) == (2 if number % 2 == 0 else 3)
        if number % 2 == 1:  # first starts, and starts after a kill
            shutil.rmtree(node.folder)


def test_without_root_in_a_long_path():
    with tempfile.TemporaryDirectory() as top:
        os.chmod(top, 0o777)
        program = shutil.copy(BINARY, top)
        with FolderNode(os.path.join(top, "a-long-name-" * 12)) as node:
            node.start("--bucket", "photos", command=(*NOBODY, program, "serve"))
            assert buckets(node.client()) == ["photos"] and "photos" in node.covey("bucket", "list")
            said = wait_until("it has greeted", lambda: "commands" in node.said() and node.said())
            assert f"endpoint    {node.url}\n" in said and f"console     http://127.0.0.1:{node.port + 3}\n" in said
            assert "access key  me\n" in said and ROOT["COVEY_SECRET_KEY"] not in said
            node.stop()
            assert not os.path.exists(f"{node.folder}/meta/admin.sock")


def test_two_run_side_by_side_and_stay_off_the_network(node, tmp_path):
    with FolderNode(tmp_path / "other") as other:
        node.launch("--bucket", "mine")
        other.start("--bucket", "theirs", "--console-address", f":{other.port + 1}")
        wait_until("both are ready", node.is_ready)
        assert (buckets(node.client()), buckets(other.client())) == (["mine"], ["theirs"])
        for one in (node, other):
            addresses = sockets_of(one)
            assert len(addresses) >= 4 and all(address.startswith("127.0.0.1:") for address in addresses), addresses
            assert re.search(r"^broadcast = false", Path(one.folder, "covey.toml").read_text(), re.MULTILINE)


def test_a_second_start_changes_nothing_of_a_node_that_runs(node, tmp_path):
    node.start()
    settings = Path(node.folder, "covey.toml").read_text()
    with FolderNode(node.folder) as twin:
        status, said = twin.refused()
        assert status == 1 and "already" in said and Path(node.folder, "covey.toml").read_text() == settings
    with FolderNode(tmp_path / "other") as other:
        other.address = node.address
        status, said = other.refused()
        assert status == 1 and "--address" in said and not os.path.exists(other.folder)


def test_a_changed_root_secret_ends_the_old_one_and_its_sessions(node):
    node.start("--bucket", "photos")
    made = node.client(service="sts").get_session_token()["Credentials"]
    session = node.client(made["AccessKeyId"], made["SecretAccessKey"], aws_session_token=made["SessionToken"])
    assert buckets(session) == ["photos"]
    node.stop()
    node.start(env=ROOT | {"COVEY_SECRET_KEY": "its-second-secret"})
    assert (refusal(node.client()), refusal(session)) == ("SignatureDoesNotMatch", "AccessDenied")
    assert buckets(node.client(secret_key="its-second-secret")) == ["photos"]


def test_a_changed_root_key_gets_the_buckets(node):
    node.start("--bucket", "photos").stop()
    node.start(env={"MINIO_ROOT_USER": "another", "MINIO_ROOT_PASSWORD": "another-secret"})
    assert refusal(node.client()) == "InvalidAccessKeyId"
    assert buckets(node.client("another", "another-secret")) == ["photos"]
    node.covey("key", "delete", "another", "--yes")
    node.stop()
    assert buckets(node.start().client()) == ["photos"] and len(json.loads(node.covey("user", "list", "--json"))) == 1


def test_the_key_of_another_user_does_not_become_the_root_key(node):
    node.start("--bucket", "photos")
    bob = json.loads(node.covey("key", "create", "--name", "bob", "--json"))
    node.stop()
    status, said = node.refused(env=ROOT | {"COVEY_ACCESS_KEY": bob["access_key"]})
    assert status == 1 and "a key of the user bob" in said
    node.start()
    assert (buckets(node.client()), buckets(node.client(bob["access_key"], bob["secret_key"]))) == (["photos"], [])


def test_a_generated_key_is_shown_once_and_stays(node):
    node.start(env={"COVEY_BUCKET": "one,two"})
    access, secret = re.search(r"access key  (\S+)\nsecret key  (\S+)", node.said()).groups()
    assert buckets(node.client(access, secret)) == ["one", "two"]
    node.stop()
    node.start(env={}).stop()
    assert access in node.said() and secret not in node.said()
    node.start()
    assert buckets(node.client()) == buckets(node.client(access, secret)) == ["one", "two"]


def test_the_root_administers_unless_it_was_limited(node):
    node.start()
    assert node.client(service="iam").create_user(UserName="helper")["User"]["UserName"] == "helper"
    node.covey("user", "policy", "put", "admin", "readonly")
    node.covey("user", "policy", "delete", "admin", "covey-admin")
    node.stop()
    node.start()
    assert json.loads(node.covey("user", "show", "admin", "--json"))["policies"] == ["readonly"]


@pytest.mark.parametrize("saved", [b"from-a-file\n", b"\xef\xbb\xbffrom-a-file\r\n", "from-a-file\r\n".encode("utf-16")])
def test_the_root_key_comes_from_files(node, tmp_path, saved):
    (tmp_path / "key").write_bytes(saved)
    node.start(env={"MINIO_ROOT_USER_FILE": str(tmp_path / "key"), "MINIO_ROOT_PASSWORD_FILE": str(tmp_path / "key")})
    assert buckets(node.client("from-a-file", "from-a-file")) == []


@pytest.mark.parametrize("text,secret", [
    ("MINIO_ROOT_USER = demo\nexport MINIO_ROOT_PASSWORD =\tsecret-1 \n", "secret-1"), ('MINIO_ROOT_USER=demo\r\nMINIO_ROOT_PASSWORD = " secret-1"', " secret-1"),
    ("# the root\rMINIO_ROOT_USER=demo\rMINIO_ROOT_PASSWORD=secret-1\r", "secret-1")])
def test_the_root_key_comes_from_an_env_file(node, tmp_path, text, secret):
    (tmp_path / "env").write_bytes(text.encode())
    node.start(command=(BINARY, "server"), env={"MINIO_CONFIG_ENV_FILE": str(tmp_path / "env")})
    assert buckets(node.client("demo", secret)) == []
    assert refusal(node.client("minioadmin", "minioadmin")) == "InvalidAccessKeyId"


@pytest.mark.parametrize("saved,line", [(b"#\r\n\r\nset MINIO_ROOT_PASSWORD=secret-1", 3), ("MINIO_ROOT_PASSWORD=secret-1".encode("utf-16")[:-1], 1)])
def test_a_garbled_env_file_does_not_leave_the_default_key(node, tmp_path, saved, line):
    (tmp_path / "env").write_bytes(saved)
    status, said = node.refused(command=(BINARY, "server"), env={"MINIO_CONFIG_ENV_FILE": str(tmp_path / "env")})
    assert status == 2 and f"line {line} of" in said and "secret-1" not in said, said


def test_certificates_in_subdirectories_are_reported(node, tmp_path):
    certs = tmp_path / "certs"
    for folder in (certs, certs / "s3.example.net", certs / "CAs", certs / "..data"):
        folder.mkdir()
        certificate(folder, "public")[1].rename(folder / "private.key")
    node.launch("--certs-dir", certs)
    wait_until("it serves", lambda: "endpoint    https://" in node.said())
    assert re.findall(r"! the certificates? in (\S+) \w+ (not trusted|ignored)", node.said()) == [(f"{certs}/CAs", "not trusted"), (f"{certs}/s3.example.net", "ignored")]


@pytest.mark.parametrize("options,env,word", [
    (("--bucket", "No_Name"), ROOT, "No_Name"), ((), ROOT | {"COVEY_SECRET_KEY": "short"}, "8 to 128"),
    ((), {"COVEY_ACCESS_KEY": "alone"}, "COVEY_SECRET_KEY"), ((), {"MINIO_ROOT_USER_FILE": "/no/such/file"}, "MINIO_ROOT_USER_FILE"),
    (("--console-address", "nowhere"), ROOT, "--console-address"), (("http://other/disk",), ROOT, "on this machine"),
    ((), {"COVEY_SEEDS": "127.0.0.1:1"}, "COVEY_CLUSTER_SECRET"), ((), {"MINIO_REGION": "no region"}, "region")])
def test_bad_input_leaves_no_store(node, options, env, word):
    status, said = node.refused(*options, env=env)
    assert status == 2 and word in said, said
    assert not list(Path(node.folder).rglob("*"))


def test_a_folder_of_minio_is_left_alone(node):
    Path(node.folder, ".minio.sys").mkdir(parents=True)
    status, said = node.refused()
    assert status == 2 and "covey import" in said and os.listdir(node.folder) == [".minio.sys"]


def test_as_minio(node, tmp_path):
    """In the image, `server` is a link to covey."""
    (tmp_path / "server").symlink_to(BINARY)
    Path(node.folder, "made-by-mkdir").mkdir(parents=True)
    node.start("--quiet", command=(tmp_path / "server",), env={"MINIO_DOMAIN": "minio.test", "MINIO_KMS_SECRET_KEY": "k:its-value"})
    assert "ignores MINIO_KMS_SECRET_KEY" in node.said() and "its-value" not in node.said() and "publicly known" in node.said()
    s3 = node.client("minioadmin", "minioadmin", region_name="eu-central-1")
    s3.create_bucket(Bucket="elsewhere", CreateBucketConfiguration={"LocationConstraint": "eu-central-1"})
    assert buckets(s3) == ["elsewhere", "made-by-mkdir"]
    node.stop()
    set_lines(f"{node.folder}/covey.toml", any_region="false")
    (tmp_path / "docker-entrypoint.sh").symlink_to(BINARY)
    node.start(command=(tmp_path / "docker-entrypoint.sh", "minio", "server"), with_address=False)
    assert all(address.startswith("127.0.0.1:") for address in sockets_of(node))
    assert refusal(node.client("minioadmin", "minioadmin")) == "InvalidAccessKeyId"
    assert refusal(node.client(region_name="eu-central-1")) == "AuthorizationHeaderMalformed"


def test_both_streams_have_the_line_that_testcontainers_waits_for(node):
    for silenced in (1, 2):
        node.launch(command=("sh", "-c", f'exec "$0" server "$@" {silenced}>/dev/null', BINARY))
        wait_until("it says so", lambda: f"API: {node.url}\n" in node.said())
        assert buckets(node.client()) == []
        node.stop()


def test_minio_volumes_does_not_replace_an_existing_store(node, tmp_path):
    node.start("--bucket", "photos").stop()
    node.start(command=(BINARY, "server"), env=ROOT | {"MINIO_VOLUMES": str(tmp_path / "other")})
    assert buckets(node.client()) == ["photos"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be"])
def test_options_change_settings_that_windows_has_saved(node, encoding):
    node.start("--bucket", "photos").stop()
    file = Path(node.folder, "covey.toml")
    file.write_bytes('s3_listen = "127.0.0.1:1"\r\nbroadcast = false\r\ncors_origins = ["https://bücher.example"] # für alle\r\n'.encode(encoding))
    node.start(env=ROOT | {"MINIO_API_CORS_ALLOW_ORIGIN": "https://books.example"})
    assert buckets(node.client()) == ["photos"] and '["https://books.example"] # für alle' in file.read_text()
    file.write_bytes(file.read_text().encode(encoding))
    assert "photos" in node.covey("bucket", "list")


def test_a_browser_is_led_to_the_console(node):
    def get(path, **headers):
        connection = http.client.HTTPConnection(node.address)
        connection.request("GET", path, headers=headers)
        answer = connection.getresponse()
        connection.close()
        return answer.status, answer.getheader("Location")

    node.start("--bucket", "photos")
    assert get("/", Accept="text/html,*/*", Host="box.test:9000") == (307, f"http://box.test:{node.port + 3}/")
    assert get("/") == get("/photos", Accept="text/html") == get("/", Accept="text/html", Host="a/b") == (403, None)
    node.stop()
    node.start("--console-address", "off")
    assert get("/", Accept="text/html") == (403, None)


def test_a_store_begins_small_and_makes_its_reserves_as_it_fills(node):
    if shutil.disk_usage(os.path.dirname(node.folder)).free < 3 << 30:
        pytest.skip("on a disk with little room, the reserves are made at once")
    node.start("--bucket", "photos")
    node.covey("status")
    assert disk_bytes(node.folder) < 40 * MIB
    s3 = node.client()
    for number in range(40):
        s3.put_object(Bucket="photos", Key=f"small-{number}", Body=os.urandom(4000))
    wait_until("the metadata has its reserves", lambda: disk_bytes(node.folder) >= 80 * MIB)
    assert not os.path.exists(f"{node.folder}/data/ballast")
    s3.put_object(Bucket="photos", Key="large", Body=os.urandom(MIB))
    assert os.stat(f"{node.folder}/data/ballast").st_blocks * 512 >= 64 * MIB


@pytest.mark.long
@pytest.mark.parametrize("env", [ROOT | {"COVEY_ACCESS_KEY": "covey", "COVEY_BUCKET": "photos"}, {}], ids=["its key", "a generated key"])
def test_a_volume_of_the_released_image_goes_on(node, tmp_path, env):
    commit = release.named("0a131fa")["commit"]
    old = release.built(commit)
    subprocess.run([old, "init", "--dir", node.folder], check=True, capture_output=True)
    set_lines(f"{node.folder}/covey.toml", s3_listen=f'"{node.address}"', gossip_listen=f'"127.0.0.1:{node.port + 101}"',
              rpc_listen=f'"127.0.0.1:{node.port + 201}"')
    script = subprocess.run(["git", "show", f"{commit}:deploy/packaging/image-start"], cwd=TREE, text=True, capture_output=True, check=True).stdout
    env = env | {"COVEY_DATA": node.folder}
    node.start(env=env, command=("env", f"PATH={os.path.dirname(old)}:{os.environ['PATH']}", "sh", "-c", script))
    given = "COVEY_ACCESS_KEY" in env
    key = ["covey"] if given else wait_until("the key is shown", lambda: re.findall(r"(?:access|secret) key  (\S+)", node.said()))
    s3 = node.client(*key)
    wait_until("the key works", lambda: buckets(s3) == ["photos"] if given else s3.create_bucket(Bucket="photos"))
    s3.put_object(Bucket="photos", Key="kept", Body=b"x" * 5000)
    node.stop()
    (tmp_path / "covey-start").symlink_to(BINARY)
    node.start(env=env | {"COVEY_BUCKET": "photos"}, command=(tmp_path / "covey-start",))
    assert s3.get_object(Bucket="photos", Key="kept")["Body"].read() == b"x" * 5000
    s3.put_object(Bucket="photos", Key="public", Body=b"y", ACL="public-read")
    assert len(s3.get_object_acl(Bucket="photos", Key="public")["Grants"]) == 2
    assert len(json.loads(node.covey("key", "list", "--json"))) == 1
