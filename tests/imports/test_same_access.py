"""MinIO and `covey server` get the same command line, variables and files. Covey grants the same access, or refuses to start."""
import contextlib
import dataclasses
import os
import shutil
import socket
import subprocess
import tempfile
import tomllib
from pathlib import Path

import pytest
import release
import requests
from botocore.exceptions import ClientError
from folder_node import NOBODY
from local import served, take_ports, wait_until
from old_stores import program, s3_client
from process import BINARY, certificate

SECRETS = {"minioadmin": "minioadmin", "variable": "from-a-variable", "file": "from a #file=", "docker": "from-a-secret"}
VARIABLES = {"MINIO_ROOT_USER": "variable", "MINIO_ROOT_PASSWORD": SECRETS["variable"]}
ENV_FILE = f'# the root\n\nexport MINIO_ROOT_USER=file\nMINIO_ROOT_PASSWORD="{SECRETS["file"]}"\n'
NAMES_FILE = {"MINIO_CONFIG_ENV_FILE": "minio.env"}
MISSING = {"MINIO_ROOT_USER_FILE": "missing", "MINIO_ROOT_PASSWORD_FILE": "missing"}
DOCKER = {"run/secrets/access_key": "docker\n", "run/secrets/secret_key": SECRETS["docker"] + "\n"}
# MinIO's image sets these itself.
MINIO_IMAGE = {"MINIO_ACCESS_KEY_FILE": "access_key", "MINIO_SECRET_KEY_FILE": "secret_key", "MINIO_ROOT_USER_FILE": "access_key",
               "MINIO_ROOT_PASSWORD_FILE": "secret_key", "MINIO_UPDATE": "off"}
EVERYBODY = 'uri="http://acs.amazonaws.com/groups/global/AllUsers"'


@dataclasses.dataclass
class Case:
    access: str  # what MinIO grants
    env: dict = dataclasses.field(default_factory=dict)
    files: dict = dataclasses.field(default_factory=dict)
    certs: str = ""
    options: tuple = ()
    words: str = "server data"
    minio: str = "minio"
    refusal: str = ""  # Covey does not start, and names this


CASES = {
    "nothing": Case("http console minioadmin"),
    "variables": Case("http console variable", VARIABLES),
    "settings of Covey": Case("http console variable", VARIABLES | {"COVEY_SETTINGS": ""}),
    "older variables": Case("http console variable", {"MINIO_ACCESS_KEY": "variable", "MINIO_SECRET_KEY": SECRETS["variable"]}),
    "env file": Case("http console file", NAMES_FILE, {"minio.env": ENV_FILE}),
    "env file over variables": Case("http console file", VARIABLES | NAMES_FILE, {"minio.env": ENV_FILE.replace("\n", "\r\n")}),
    "env file over secrets": Case("http console file", NAMES_FILE, DOCKER | {"minio.env": ENV_FILE}),
    "missing env file": Case("http console minioadmin", NAMES_FILE, refusal="minio.env"),
    "missing env file beside variables": Case("http console variable", VARIABLES | NAMES_FILE),
    "malformed env file": Case("", NAMES_FILE, {"minio.env": "MINIO_ROOT_USER: file\n"}, refusal="line 1"),
    "secrets": Case("http console docker", files=DOCKER),
    "secrets over variables": Case("http console docker", VARIABLES, DOCKER),
    "older files over variables": Case("http console file", VARIABLES | {"MINIO_ACCESS_KEY_FILE": "a", "MINIO_SECRET_KEY_FILE": "s"},
                                       {"a": "file", "s": SECRETS["file"]}),
    "default certificates": Case("https console variable", VARIABLES, certs=".minio/certs"),
    "certs-dir": Case("https console variable", VARIABLES, certs="tls", options=("--certs-dir", "tls")),
    "config-dir": Case("https console variable", VARIABLES, certs="etc", options=("--config-dir", "etc")),
    "config-dir of 2023": Case("https console variable", VARIABLES, certs="etc/certs", options=("-C", "etc"), minio="minio-2023-08"),
    "config.json": Case("http console minioadmin", files={"etc/config.json": "{}"}, options=("-C", "etc"), refusal="config.json"),
    "options before the command": Case("https console variable", VARIABLES, certs="server", words="--quiet -S server --compat server data"),
    "volumes": Case("http console variable", VARIABLES | {"MINIO_VOLUMES": "data"}, words="server --compat"),
    "volumes by env file": Case("http console file", NAMES_FILE, {"minio.env": ENV_FILE + 'MINIO_VOLUMES="data"'}, words="server"),
    "volumes over the argument": Case("http console variable", VARIABLES | {"MINIO_VOLUMES": "data"}, {"a-file": ""}, words="server a-file"),
    "missing key files": Case("http console minioadmin", MISSING, refusal="MINIO_ROOT_USER_FILE"),
    "missing key files beside variables": Case("http console variable", VARIABLES | MISSING),
    "missing key files beside env file": Case("http console file", NAMES_FILE | MISSING, {"minio.env": ENV_FILE}),
    "no console": Case("http variable", VARIABLES | {"MINIO_BROWSER": "false"}),
    "no console by env file": Case("http file", NAMES_FILE, {"minio.env": ENV_FILE + "MINIO_BROWSER=off\n"}),
    "no root access": Case("http console", VARIABLES | {"MINIO_API_ROOT_ACCESS": "off"}, refusal="MINIO_API_ROOT_ACCESS"),
    "interface": Case("http console variable", VARIABLES | {"MINIO_INTERFACE": "lo"}, refusal="MINIO_INTERFACE"),
}


def mounting(source, target):
    """A command that runs another one with this mount, in a namespace of its own."""
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode:
        pytest.skip("a mount namespace needs root")
    return ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$1"; shift; exec "$@"', source, target]


def prepare(home, case):
    for name, text in case.files.items():
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(text)
    if case.certs:
        (home / case.certs).mkdir(parents=True)
        certificate(home / case.certs, "public")[1].rename(home / case.certs / "private.key")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def is_public(s3, url, verify):
    """Whether any way to set an ACL opens something to anonymous requests."""
    s3.create_bucket(Bucket="open", ACL="public-read-write")
    s3.put_object(Bucket="open", Key="canned", ACL="public-read")
    s3.put_object(Bucket="open", Key="granted", GrantRead=EVERYBODY)
    s3.copy_object(Bucket="open", Key="copied", CopySource="open/canned", ACL="public-read")
    form = s3.generate_presigned_post("open", "posted", {"acl": "public-read"}, [{"acl": "public-read"}])
    requests.post(form["url"], data=form["fields"], files={"file": b"x"}, verify=verify, timeout=60).raise_for_status()
    s3.put_object(Bucket="open", Key="later")
    s3.put_object_acl(Bucket="open", Key="later", ACL="private")
    with contextlib.suppress(ClientError):
        s3.put_object_acl(Bucket="open", Key="later", ACL="public-read")
    with contextlib.suppress(ClientError):
        s3.put_bucket_acl(Bucket="open", ACL="public-read")
    return any(requests.get(f"{url}/open/{key}", verify=verify, timeout=60).ok for key in ("", "canned", "granted", "copied", "posted", "later"))


def access_to(command, home, case, image=None):
    """The scheme, and who gets in, as words. Empty if the store does not start."""
    port, lock = take_ports()
    verify = str(home / case.certs / "public.crt") if case.certs else True

    def ready_scheme():
        for scheme in ("http", "https"):
            with contextlib.suppress(requests.RequestException):
                if requests.get(f"{scheme}://127.0.0.1:{port}/minio/health/cluster", verify=verify, timeout=60).ok:
                    return scheme
        return None

    if (home / "run").exists():
        command = [*mounting(home / "run", "/run"), *command]
    command = [*command, *case.words.split(), "--address", f"127.0.0.1:{port}", "--console-address", f"127.0.0.1:{port + 301}", *case.options]
    env = {"PATH": os.environ["PATH"], "HOME": str(home)} | (image or {}) | case.env
    with lock, open(home / "log", "w") as log, subprocess.Popen(command, cwd=home, env=env, stdout=log, stderr=log) as store:
        try:
            scheme = wait_until("it serves, or has ended", lambda: store.poll() is not None or ready_scheme())
            if store.poll() is not None:
                return ""
            url, users = f"{scheme}://127.0.0.1:{port}", []
            for name, secret in SECRETS.items():
                s3 = s3_client(url, {"access_key": name, "secret_key": secret}, verify=verify)
                try:
                    served(s3.list_buckets)
                except ClientError:
                    continue
                users += [name, "anonymous"] if is_public(s3, url, verify) else [name]
            if "console" in case.access:
                wait_until("the console listens", lambda: listens(port + 301))
            return " ".join([scheme, *(["console"] if listens(port + 301) else []), *users])
        finally:
            store.kill()


@pytest.mark.parametrize("store", ["covey", pytest.param("minio", marks=pytest.mark.long)])
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_who_gets_access(tmp_path, case, store):
    prepare(tmp_path, case)
    if store == "minio":
        assert access_to([program(case.minio)], tmp_path, case, MINIO_IMAGE) == case.access
    else:
        assert access_to([BINARY], tmp_path, case) == ("" if case.refusal else case.access)
        assert case.refusal in (tmp_path / "log").read_text()


@pytest.mark.parametrize("closed,named", [("minio.env", "minio.env"), ("run/secrets", "access_key"), (".minio/certs", "public.crt"),
                                          (".minio/certs/private.key", "private.key")])
def test_what_only_root_can_read_stops_the_start(closed, named):
    """MinIO's image runs as root, and Covey's does not."""
    case = Case("", NAMES_FILE, DOCKER | {"minio.env": ENV_FILE}, certs=".minio/certs")
    with tempfile.TemporaryDirectory() as folder:
        home = Path(folder)
        prepare(home, case)
        for path in (home, *home.rglob("*")):
            path.chmod(0o700 if path == home / closed else 0o777)
        assert access_to([*NOBODY, shutil.copy(BINARY, home)], home, case) == ""
        assert f"{named}: Permission denied" in (home / "log").read_text()


@pytest.mark.long
@pytest.mark.parametrize("env", [{}, {"COVEY_SETTINGS": ""}])
def test_an_upgrade_removes_the_default_key_and_keeps_the_acls(tmp_path, env):
    case = dataclasses.replace(CASES["env file"], env=NAMES_FILE | env)
    prepare(tmp_path, case)
    assert access_to([release.built(release.named("a058018")["commit"])], tmp_path, case) == "http console minioadmin anonymous"
    assert access_to([BINARY], tmp_path, case) == "http console file anonymous"
    assert "ignore_acls" in (tmp_path / "log").read_text()
    assert not {"any_role", "cors_origins"} & set(tomllib.loads((tmp_path / "data/covey.toml").read_text()))
