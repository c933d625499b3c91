import os
import sys

import pytest

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "cluster"))
from local import NO_DISK_WARNING, LocalCluster  # noqa: E402, I001 (it also makes deploy/ importable)
from guest import Guest  # noqa: E402


@pytest.fixture
def cluster():
    made = LocalCluster("vm", nodes=2, netns=True, settings=[NO_DISK_WARNING, 'reclaim_delay = "2s"'])
    try:
        yield made.up()
    finally:
        made.down()


@pytest.fixture
def guest(cluster):
    made = Guest(cluster, data_disks=3)
    try:
        made.wait_booted()
        yield made
        print(made.shell("journalctl --no-pager --lines 80"), cluster.log_tail())
    finally:
        made.power_off()
