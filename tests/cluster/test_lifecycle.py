"""Lifecycle rules of a cluster of which nodes die, or have a wrong clock. What rules mean is tested in tests/s3."""
import json
import re
import time

import pytest

from local import LocalCluster, running, wait_until
from test_clocks import restart

DAY_S = 2
TEN_YEARS_S = 10 * 365 * 24 * 3600


@pytest.fixture(scope="module")
def file_cluster(request):
    yield from running(request, LocalCluster("lifecycle", settings=[f'lifecycle_day = "{DAY_S}s"']))


def expire(client, bucket, days):
    rule = {"ID": "r", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": days}}
    client.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})


def job(cluster, k):
    jobs = json.loads(cluster.covey(k, "status", "--jobs", "--json").stdout)["jobs"]
    return next((job for job in jobs if job["name"] == "lifecycle"), None)


def keys(client, bucket):
    return [one["Key"] for one in client.list_objects_v2(Bucket=bucket).get("Contents", [])]


def test_the_other_nodes_go_on_for_one_that_is_dead(cluster, bucket):
    client = cluster.client(1)
    for n in range(50):
        client.put_object(Bucket=bucket, Key=str(n), Body=b"x")
    cluster.kill(3)
    expire(client, bucket, 1)
    wait_until("nothing is left", lambda: not keys(client, bucket))
    # During a pass, the job names the bucket instead of its totals.
    totals = [wait_until("the pass ends", lambda k=k: re.match(r"(\d+) objects? removed", job(cluster, k)["doing"])) for k in (1, 2)]
    assert sum(int(total[1]) for total in totals) >= 50, totals


def test_a_clock_ten_years_ahead_removes_nothing(cluster, bucket):
    client = cluster.client(1)
    for n in range(50):
        client.put_object(Bucket=bucket, Key=str(n), Body=b"x")
    expire(client, bucket, 100_000)  # more than two days, as days are here
    restart(cluster, 2, TEN_YEARS_S)
    passes = wait_until("node 2 looks at the rules", lambda: job(cluster, 2))["passes"]
    wait_until("it does so again and again", lambda: job(cluster, 2)["passes"] > passes + 3)
    assert len(keys(client, bucket)) == 50
    restart(cluster, 2, 0)
    expire(client, bucket, 1)
    time.sleep(DAY_S)
    wait_until("nothing is left", lambda: not keys(client, bucket))
