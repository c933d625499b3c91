"""What all suites share: the fixture that starts nodes, and the nodes' logs in the report of a failure."""
import contextlib
import os

import pytest
from local import LocalCluster

# Status and doctor wrap at COLUMNS, which readline exports without updating os.environ.
os.environ.pop("COLUMNS", None)
os.unsetenv("COLUMNS")


@pytest.fixture
def new_cluster(request):
    """Takes the arguments of LocalCluster, and returns a cluster that up() starts. It is stopped and removed after the test."""
    with contextlib.ExitStack() as cleanup:
        def create(name, **options):
            cluster = request.module.running_cluster = LocalCluster(name, **options)
            cleanup.callback(cluster.down)
            return cluster

        yield create


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if not report.failed:
        return
    used = [getattr(item.module, "running_cluster", None), *(item.funcargs or {}).values()]
    for folder, servers in {one.dir: one for one in used if hasattr(type(one), "log_tail") and hasattr(one, "dir")}.items():
        if os.path.isdir(folder):
            report.sections.append((f"the ends of the logs in {folder}", servers.log_tail()))
