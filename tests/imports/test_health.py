"""MinIO's health checks tell the state of the cluster."""
import urllib.error
import urllib.request

from local import wait_until

CHECKS = ("live", "ready", "cluster", "cluster/read", "cluster?maintenance=true")


def statuses(url):
    def status(check):
        try:
            with urllib.request.urlopen(f"{url}/minio/health/{check}", timeout=30) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code

    return [status(check) for check in CHECKS]


def test_they_follow_the_quorum(cluster):
    url = cluster.endpoint(1)
    cluster.bucket()
    wait_until("all is well", lambda: statuses(url) == [200, 200, 200, 200, 200])
    cluster.kill(3)
    wait_until("this node is needed", lambda: statuses(url) == [200, 200, 200, 200, 412])
    cluster.kill(2)
    wait_until("there is no quorum", lambda: statuses(url) == [200, 200, 503, 503, 412])
    cluster.start_together([2, 3])
    wait_until("all is well again", lambda: statuses(url) == [200, 200, 200, 200, 200])
