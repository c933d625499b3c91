"""Out of a MinIO while five applications write: straight through, with nodes and MinIO killed, and back again."""
import time

import pytest

from applications import Applications, Cache, Logger, Uploader
from holdings import assert_same, holdings
from moving import OBJECTS, Lived, check_way_back, end_move
from sites import Patient

ATTEMPTS_THROUGH_KILLS = 14  # they outlast the restart of a MinIO


@pytest.mark.parametrize("objects, users", [(200, 5), pytest.param(OBJECTS, 20, marks=pytest.mark.long)])
def test_applications_go_on_and_everything_is_the_same(cluster, minio, record_property, objects, users):
    lived = Lived(minio, objects, users)
    with Applications(minio, lived.key_for) as applications:
        applications.write_more()
        cluster.begin(minio, "--fast")
        names = cluster.wait_for_names()
        assert names["versions"] >= sum(map(len, lived.held.values())) and names["failed"] == 0
        applications.write_more()
        pause = applications.switch(cluster)
        record_property("pause_s", round(pause, 1))
        print(f"writes paused for {pause:.1f} s")
        end_move(cluster, minio, applications)
        assert all(application.made_again <= 1 for application in applications.all if isinstance(application, Uploader))
    assert cluster.progress() == {"phase": "none"}
    lived.check(cluster)


@pytest.mark.long
def test_nodes_and_minio_are_killed_on_the_way(cluster, minio):
    def restart_node(k):
        cluster.kill(k)
        applications.write_more()
        cluster.start(k)
        cluster.wait_healthy()

    def restart_minio():
        minio.kill()
        time.sleep(1)
        minio.start()
        applications.write_more()

    lived = Lived(minio, OBJECTS, users=5)
    with Applications(minio, lived.key_for, attempts=ATTEMPTS_THROUGH_KILLS) as applications:
        cluster.begin(minio, "--bandwidth", "1MB")
        cluster.reach("some names are here", lambda now: now["versions"] > 0)
        restart_minio()
        for k in cluster.nodes:
            restart_node(k)
        cluster.wait_for_names()
        restart_minio()
        applications.switch(cluster, then=lambda: cluster.kill(1))
        cluster.start(1)
        cluster.wait_healthy()
        restart_minio()
        cluster.imports("set", "--bandwidth", "1000MB", "--fast")
        for k in cluster.nodes:
            restart_node(k)
        end_move(cluster, minio, applications)
    lived.check(cluster)


@pytest.mark.long
def test_back_to_minio_before_finish(cluster, minio):
    lived = Lived(minio, OBJECTS, users=5)
    with Applications(minio, lived.key_for) as applications:
        cluster.begin(minio, "--fast")
        cluster.wait_for_names()
        applications.switch(cluster)
        applications.write_more(4)
        applications.stop()
        assert applications.errors == []
        check_way_back(cluster, minio, applications)
        applications.proxy.point_during(lambda line: cluster.imports("back", "--run", line, "--yes"), minio.s3_ports)
        assert applications.proxy.ports == minio.s3_ports
        for application in applications.all:
            application.check_objects(Patient(application.s3))
    assert cluster.progress()["phase"] == "closed"
    cluster.imports("cancel", "--yes")
    for bucket, held in lived.held.items():
        assert_same(holdings(minio.s3, bucket), held)


def test_back_while_applications_write(cluster, minio):
    """Versions get new ids on the way back, so these applications use none."""
    with Applications(minio, lambda bucket: minio.key, kinds=(Logger, Cache, Uploader), attempts=ATTEMPTS_THROUGH_KILLS) as applications:
        cluster.begin(minio, "--fast")
        cluster.wait_for_names()
        applications.switch(cluster)
        applications.proxy.point_during(lambda line: cluster.imports("back", "--run", line, "--yes"), minio.s3_ports)
        applications.write_more()
        applications.stop()
        assert applications.errors == []
        cluster.kill_all()
        for application in applications.all:
            application.check(minio.s3)
