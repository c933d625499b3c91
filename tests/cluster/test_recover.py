"""Two of three boxes are lost for good. The third goes on without them and has everything; what comes back of the old cluster serves
nothing; boxes join again until there are three copies."""
import pytest
from botocore.exceptions import ClientError

from local import LocalCluster, running, status_of, wait_until
from test_rebuild import Kept

pytestmark = pytest.mark.long


@pytest.fixture
def cluster(request):
    yield from running(request, LocalCluster("recover"))


def recover(cluster, k, *args):
    done = cluster.covey(k, "recover", *args)
    print(done.stdout + done.stderr)
    return done


def given_up(cluster, k, bucket):
    """Node K says so, and answers S3 requests with that."""
    if "the cluster was recovered without it" not in cluster.status(k).get("summary", ""):
        return False
    with pytest.raises(ClientError) as refused:
        cluster.client(k).list_objects_v2(Bucket=bucket)
    return status_of(refused.value) == 503


def test_the_last_of_three_goes_on(cluster):
    kept = Kept(cluster, "recovered")
    kept.put("before", rounds=3)
    kept.multipart("before/multipart")
    kept.delete(4)
    cluster.wait_healthy()
    assert "node2 is responding" in recover(cluster, 1, "node2", "node3").stderr

    cluster.kill(2, 3)
    wait_until("status leads there, after everything else",
               lambda: any("covey recover node2 node3" in step for problem in cluster.status(1).get("problems", [])
                           for step in problem.get("next", [])[-1:]))
    assert "node3 is not responding" in recover(cluster, 1, "node2").stderr
    shown = wait_until("it is sure that they are gone", lambda: next(
        (done for done in [recover(cluster, 1, "node2", "node3")] if done.returncode == 0), None), pause=2)
    assert "--accept-loss" in shown.stdout and "256 of 256 partitions" in shown.stdout
    with pytest.raises(ClientError) as refused:  # saying it changed nothing
        cluster.client(1).list_buckets()
    assert status_of(refused.value) == 503

    assert recover(cluster, 1, "--read-only").returncode == 0
    kept.check(through=[1])
    with pytest.raises(ClientError) as refused:
        cluster.client(1).put_object(Bucket="recovered", Key="late", Body=b"late")
    assert status_of(refused.value) == 503
    wait_until("it says that it only reads", lambda: "read-only" in cluster.problems(1))

    done = recover(cluster, 1, "node2", "node3", "--accept-loss")
    assert done.returncode == 0, done.stderr
    wait_until("it serves alone", lambda: cluster.status(1).get("healthy"))
    kept.check(through=[1])

    # They were not lost, and are a majority of what there was.
    cluster.start_together([2, 3], wait=False)
    for k in (2, 3):
        wait_until(f"node {k} serves nothing", lambda k=k: given_up(cluster, k, "recovered"))
    wait_until("node 1 has heard of node 2",
               lambda: any("node2 is back" in problem["what"] for problem in cluster.status(1).get("problems", [])))

    cluster.kill(2, 3)
    rebuilt = cluster.covey(2, "meta", "rebuild", "--node", "--replace")
    assert rebuilt.returncode == 0, rebuilt.stderr
    cluster.wipe(3)
    cluster.start_together([2, 3])
    wait_until("there are three copies again", lambda: cluster.status(1)["layout"]["copies"] == 3)
    cluster.wait_healthy()
    kept.check()
    cluster.kill(1)
    wait_until("the others have everything", lambda: kept.check(through=[2, 3]) or True)
