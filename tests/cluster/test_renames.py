"""A rename is a copy and a delete. The source's data stays, at no cost, until the copy is deleted."""
import pytest

from local import LocalCluster, running, served, wait_until
from release import built, named

pytestmark = pytest.mark.long
OBJECTS, BYTES = 100, 20_000


@pytest.fixture
def old():
    return built(named("a058018")["commit"])


@pytest.fixture
def node(request, old):
    yield from running(request, LocalCluster("renames", nodes=1, settings=['reclaim_delay = "1s"']), covey=old)


def test_renamed_objects_survive_an_upgrade_and_a_rollback_and_are_freed_later(node, old):
    client = node.client(1)
    client.create_bucket(Bucket="renames")
    for number in range(OBJECTS):
        client.put_object(Bucket="renames", Key=f"old/{number}", Body=bytes([number]) * BYTES)
        client.copy_object(Bucket="renames", Key=f"new/{number}", CopySource=f"renames/old/{number}")
        client.delete_object(Bucket="renames", Key=f"old/{number}")
    used = node.metrics(1)["block_used_bytes"]
    for program in (None, old, None):
        node.kill(1)
        node.start(1, covey=program)
        # Garbage is judged in order, so the renamed objects have been judged when this one is freed.
        served(client.put_object, Bucket="renames", Key="last", Body=bytes(BYTES))
        client.delete_object(Bucket="renames", Key="last")
        wait_until("the deleted object is freed", lambda: node.metrics(1)["block_used_bytes"] == used)
        for number in range(OBJECTS):
            assert client.get_object(Bucket="renames", Key=f"new/{number}")["Body"].read() == bytes([number]) * BYTES
    for number in range(OBJECTS):
        client.delete_object(Bucket="renames", Key=f"new/{number}")
    wait_until("everything is freed", lambda: node.metrics(1)["block_used_bytes"] == 0, seconds=300)
