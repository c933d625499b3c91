"""Compose files for MinIO work with only the image changed, and so do those of deploy/compose. Each comes up twice on the same volumes."""
import importlib.util
import os
import shutil
import signal

import pytest
from local import local_netns
from rig import HERE, TREE, tool

pytest.importorskip("yaml", reason="PyYAML is not installed on this machine")
from compose_runner import Compose, Image  # noqa: E402

SECRET = "a-secret-of-the-test"


@pytest.fixture
def memory():
    """In place of the suite's, which would start its cluster."""


def of_minio(name):
    return tool(name, f"{TREE}/build/old-stores/bin/{name}")


def covey_image():
    """What deploy/packaging/image-setup creates."""
    tool("curl")
    program = os.environ.get("COVEY", f"{TREE}/build/release/node/covey")
    return Image({"covey": os.path.abspath(program), "mc": f"{TREE}/deploy/packaging/image-mc",
                  "covey-entrypoint": f"{TREE}/deploy/packaging/image-entrypoint"}, entrypoint=("covey-entrypoint",),
                 links=dict.fromkeys(["covey-start", "docker-entrypoint.sh", "minio", "server"], "covey"), command=("covey-start",),
                 user=999, folders=("/data", "/cluster"), workdir="/data")


def minio_image():
    tool("curl")
    return Image({"minio": of_minio("minio"), "mc": of_minio("mc")}, entrypoint=("minio",))


def python_image(*modules):
    for module in modules:
        if not importlib.util.find_spec(module):
            pytest.skip(f"{module} is not installed on this machine")
    return Image()


@pytest.fixture(params=[minio_image, covey_image], ids=["minio", "covey"])
def images(request):
    return {"minio/minio": request.param(), "minio/mc": Image({"mc": of_minio("mc")}, entrypoint=("mc",))}


@pytest.fixture
def twice(tmp_path):
    """Makes a loop of two turns, each with the services started anew."""
    if trouble := local_netns.missing():
        pytest.skip(trouble)
    made = []

    def turns(file, images, **variables):
        compose = Compose(file, tmp_path, images, **variables)
        made.append(compose)
        for turn in (1, 2):
            compose.up()
            yield turn, compose
            compose.down()

    yield turns
    for compose in made:
        compose.down()
    shutil.rmtree(tmp_path / "volumes", ignore_errors=True)


def test_mlflow(twice, images):
    images["python-with-mlflow"] = python_image("mlflow", "sqlalchemy", "alembic")
    for turn, compose in twice(f"{HERE}/compose/mlflow.yml", images):
        assert f"runs read back: {turn}; another bucket: AccessDenied" in compose.result("train")


def test_iceberg(twice, images):
    images["python-with-pyiceberg"] = python_image("pyiceberg", "sqlalchemy", "pyarrow")
    for turn, compose in twice(f"{HERE}/compose/iceberg.yml", images):
        assert "the table was read back" in compose.result("table")
        assert ("Removed `lake/warehouse/city" in compose.result("setup")) == (turn == 2)


def test_restic(twice, images):
    images["restic/restic"] = Image({"restic": tool("restic")}, entrypoint=("restic",))
    for turn, compose in twice(f"{HERE}/compose/restic.yml", images, STORE_PASSWORD=SECRET):
        assert f"snapshots: {turn}\n" in compose.result("backup")


@pytest.mark.parametrize("file", ["one.yml", "three.yml"])
def test_key_and_bucket_work_through_every_node(twice, file):
    image = covey_image()
    image.programs["real-mc"] = of_minio("mc")
    written = []
    for turn, compose in twice(f"{TREE}/deploy/compose/{file}", {"covey": image}, COVEY_SECRET_KEY=SECRET):
        for node, service in compose.services.items():
            if "healthcheck" in service:
                compose.wait_healthy(node)
            compose.until_it_works(node, "curl", "-fsS", "http://localhost:3900/minio/health/cluster")
        for node in compose.services:
            written.append(f"{node}-{turn}")
            script = f"real-mc alias set s3 http://{node}:3900 covey {SECRET}; echo {written[-1]} | real-mc pipe s3/first/{written[-1]}"
            assert compose.execute(node, "sh", "-ec", script), compose.logs()
        for node in compose.services:
            for key in written:
                assert compose.execute(node, "sh", "-ec", f"real-mc cat s3/first/{key} | grep -x {key}"), compose.logs()


def test_the_first_node_may_lose_its_volume(twice, tmp_path):
    image = covey_image()
    image.programs["real-mc"] = of_minio("mc")
    alias = f"real-mc alias set s3 http://localhost:3900 covey {SECRET}"
    healthy = "covey --config /data status | grep '3 nodes, tolerates 1 failure'"
    _, compose = next(twice(f"{TREE}/deploy/compose/three.yml", {"covey": image}, COVEY_SECRET_KEY=SECRET))
    compose.until_it_works("node1", "sh", "-ec", f"{healthy}; {alias}; echo kept | real-mc pipe s3/first/k")
    compose.send("node1", signal.SIGKILL)
    compose.processes["node1"].wait()
    shutil.rmtree(tmp_path / "volumes/data1")
    compose.start("node1")
    compose.until_it_works("node1", "sh", "-ec", f"{healthy}; {alias}; real-mc cat s3/first/k | grep -x kept")
    assert "created cluster" not in (tmp_path / "node1.log").read_text()
