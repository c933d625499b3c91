"""One cluster of three per test file, healthy at the start of every test."""
import itertools

import pytest

from local import NO_DISK_WARNING, LocalCluster, local_netns, running, wait_until

numbers = itertools.count(1)
NETNS = ("test_partition", "test_history")  # they share the names and addresses of the namespaces
CLUSTER_PER_RELEASE = ("test_old_data", "test_old_work")


@pytest.fixture(scope="module")
def file_cluster(request):
    yield from running(request, LocalCluster(request.module.__name__.removeprefix("test_"), settings=[NO_DISK_WARNING]))


@pytest.fixture(scope="module")
def five(request):
    """Five nodes in three zones (1 and 4, 2 and 5, 3), each in a network namespace of its own."""
    if trouble := local_netns.missing():
        pytest.skip(trouble)
    yield from running(request, LocalCluster(request.module.__name__.removeprefix("test_"), nodes=5, zones=3, netns=True))


@pytest.fixture
def cluster(file_cluster):
    file_cluster.heal()
    return file_cluster


@pytest.fixture
def bucket(cluster):
    name = f"test-{next(numbers)}"
    wait_until("a bucket can be made", lambda: cluster.client(1).create_bucket(Bucket=name))
    return name


def pytest_configure(config):
    config.addinivalue_line("markers", "xdist_group(name): tests that one worker runs one after the other")


def pytest_collection_modifyitems(items):
    """With several workers (pytest-xdist): a file's tests stay together, those of network namespaces one after the other.

    The files in CLUSTER_PER_RELEASE are split by release, which must be the only parameter of their tests.
    """
    for item in items:
        name = item.module.__name__
        group = "netns" if name in NETNS else f"{name}-{item.callspec.id}" if name in CLUSTER_PER_RELEASE else name
        item.add_marker(pytest.mark.xdist_group(group))
