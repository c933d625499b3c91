import pytest

from control_plane import ControlPlane, Release
from pod_runner import PodRunner


@pytest.fixture(scope="session")
def plane(tmp_path_factory):
    with ControlPlane(tmp_path_factory.mktemp("control-plane")) as made:
        yield made


@pytest.fixture
def release(plane):
    return Release(plane)


@pytest.fixture
def runner(release, tmp_path):
    with PodRunner(release, tmp_path) as made:
        yield made
