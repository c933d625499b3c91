"""What `covey status` claims about sites and buckets holds for requests."""
import pytest
from botocore.exceptions import ClientError
from local import served, status_of, wait_until


def test_an_outage_names_buckets_that_were_just_created(new_cluster):
    cluster = new_cluster("fresh-buckets", nodes=5, zones=3).up()
    wait_until("any zone may fail", lambda c=cluster: "tolerates the loss of any one of 3 zones" in c.covey(1, "status").stdout)
    # Node 4 shares its partitions with node 5 or with node 2, depending on their random ids.
    for second in (5, 2):
        cluster.heal()
        for n in range(12):
            served(cluster.client(1).create_bucket, Bucket=f"new-{second}-{n}")
        cluster.kill(4, second)
        if cluster.status(1)["unserved"]["partitions"] > 0:
            break
        for n in range(12):
            served(cluster.client(1).list_objects_v2, Bucket=f"new-{second}-{n}")
    for k in set(cluster.nodes) - {4, second}:
        status = cluster.status(k)
        assert status["summary"].startswith("UNAVAILABLE") and not status["serves_all"], status
    assert not any(zone["may_fail"] for zone in status["zones"])
    named = wait_until("status names a bucket", lambda c=cluster: c.status(1)["unserved"]["named"])
    with pytest.raises(ClientError) as refused:
        cluster.client(1).list_objects_v2(Bucket=named[0]["bucket"])
    assert status_of(refused.value) == 503


@pytest.mark.long
def test_two_sites_of_two_nodes_get_a_warning(new_cluster):
    cluster = new_cluster("two-sites", nodes=4, zones=2).up()
    warning = wait_until("status warns", lambda c=cluster: c.problems(1).get("zone-needed"))
    assert warning["severity"] == "warning" and "--arbiter" in warning["next"][0]
    assert "every zone must stay online" in cluster.covey(1, "status").stdout
