import pytest

from local import NO_DISK_WARNING
from guest import Guest


@pytest.fixture
def cluster(new_cluster):
    made = new_cluster("vm", nodes=2, netns=True, settings=[NO_DISK_WARNING, 'reclaim_delay = "2s"'])
    return made.up()


@pytest.fixture
def guest(cluster):
    made = Guest(cluster, data_disks=3)
    try:
        made.wait_booted()
        yield made
        print(made.shell("journalctl --no-pager --lines 80"), cluster.log_tail())
    finally:
        made.power_off()
