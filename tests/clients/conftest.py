"""One cluster of three for all clients, defaults unchanged; each test gets a bucket of its own and a clean environment."""
import itertools
import os
import subprocess

import pytest

import local
from rig import BIG_BYTES, MIB, TOOL_TIMEOUT_S, TREE, MemoryWatch, Nodes, run, tool

FIRST_PORT, LAST_PORT = 31000, 32600
numbers = itertools.count(1)
# What the caller's environment must not decide: libraries read it in this process, tools get a clean one anyway.
FOREIGN = ("AWS_", "S3_", "RCLONE_", "RESTIC_", "MLFLOW_", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy",
           "https_proxy", "all_proxy", "REQUESTS_CA_BUNDLE")


@pytest.fixture(scope="session", autouse=True)
def clean_process_environment():
    for name in list(os.environ):
        if name.startswith(FOREIGN):
            del os.environ[name]
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"


@pytest.fixture(scope="session")
def cluster(clean_process_environment):
    made = local.LocalCluster("clients", ports=range(FIRST_PORT, LAST_PORT))
    try:
        made.up().wait_healthy()
        yield made
    finally:
        made.down()


@pytest.fixture(scope="session")
def nodes(cluster):
    return Nodes(cluster)


@pytest.fixture(scope="session")
def watch(cluster):
    made = MemoryWatch(cluster)
    yield made
    made.stop()


@pytest.fixture(autouse=True)
def memory(watch):
    """No client may make a node use more than its memory cap."""
    yield watch
    watch.check()


@pytest.fixture
def bucket(nodes):
    """An empty bucket; what a test leaves in it is removed."""
    name, s3 = f"clients-{next(numbers)}", nodes.boto3()
    s3.create_bucket(Bucket=name)
    yield name
    empty(s3, name)
    s3.delete_bucket(Bucket=name)


@pytest.fixture
def locked(nodes):
    """An empty bucket with object lock. What is locked in it stays for as long as the cluster."""
    name = f"locked-{next(numbers)}"
    nodes.boto3().create_bucket(Bucket=name, ObjectLockEnabledForBucket=True)
    return name


def empty(s3, name):
    for page in s3.get_paginator("list_multipart_uploads").paginate(Bucket=name):
        for upload in page.get("Uploads", []):
            s3.abort_multipart_upload(Bucket=name, Key=upload["Key"], UploadId=upload["UploadId"])
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=name):
        keys = [{"Key": item["Key"], "VersionId": item["VersionId"]}
                for item in page.get("Versions", []) + page.get("DeleteMarkers", [])]
        if keys:
            gone = s3.delete_objects(Bucket=name, Delete={"Objects": keys})
            assert "Errors" not in gone, gone["Errors"]


@pytest.fixture
def home(tmp_path):
    made = tmp_path / "home"
    made.mkdir()
    return made


def major_version(path):
    shown = subprocess.run([path, "--version"], capture_output=True, text=True, timeout=TOOL_TIMEOUT_S, check=False)
    return (shown.stdout + shown.stderr).partition("aws-cli/")[2][:1]


@pytest.fixture(scope="session", params=["1", "2"])
def aws_cli(request):
    """The aws command line: version 1, then version 2."""
    places = {"1": [f"{TREE}/build/clients/bin/aws"],
              "2": [f"{TREE}/build/clients/conda/bin/aws", "/usr/bin/aws", "/usr/local/bin/aws"]}[request.param]
    for path in [*places, tool("aws")]:
        if os.access(path, os.X_OK) and major_version(path) == request.param:
            return path
    pytest.skip(f"aws CLI version {request.param} is not installed on this machine")


@pytest.fixture
def aws(nodes, home, aws_cli):
    """Runs one command through the next node. `by=refused` where it must not succeed."""
    env = nodes.environment(home)

    def call(*words, by=run, **options):
        return by([aws_cli, "--endpoint-url", nodes.next(), *words], env, **options)

    return call


@pytest.fixture(scope="session")
def big_file(tmp_path_factory):
    """100 MiB that do not compress."""
    path = tmp_path_factory.mktemp("data") / "big.bin"
    with open(path, "wb") as f:
        for _ in range(BIG_BYTES // MIB):
            f.write(os.urandom(MIB))
    yield path
    path.unlink()
