"""Three nodes of MinIO, SeaweedFS or Garage on 127.0.0.1, made of the single stores that the tests of imports use."""
import contextlib

from old_stores import Garage, Minio, SeaweedFs

from local import wait_until
from sites import Patient


class MinioNode(Minio):
    """With three drives MinIO keeps two data shards and one of parity. It cannot keep three copies."""

    def know(self, nodes):
        self.drives = [f"{node.url}{node.dir}/data" for node in nodes]
        self.env |= nodes[0].env | {"MINIO_CI_CD": "on", "_MINIO_SERVER_LOCAL": f"127.0.0.1:{self.port}"}  # the root disk will do

    def command(self):
        return [*super().command()[:-1], *self.drives]


class SeaweedFsNode(SeaweedFs):
    """Each has a master, a volume server, a filer and a gateway."""

    def know(self, nodes):
        self.masters = ",".join(f"127.0.0.1:{node.port + 1}.{node.port + 102}" for node in nodes)

    def command(self):
        return [*super().command(), f"-master.peers={self.masters}", "-master.defaultReplication=002", "-filer.defaultReplicaPlacement=002"]


class GarageNode(Garage):
    engine, copies = "lmdb", 3

    def know(self, nodes):
        self.nodes, self.rpc_secret = nodes, nodes[0].rpc_secret

    def members(self):
        return self.nodes


@contextlib.contextmanager
def three(kind, env):
    """Yields the nodes, which have one key, when all of them serve."""
    nodes = [kind() for _ in range(3)]
    with contextlib.ExitStack() as stack:
        for node in nodes:
            stack.callback(node.__exit__)
            node.key = nodes[0].key
            node.s3 = Patient(node.client(node.key))
            node.know(nodes)
            node.env |= env
            node.launch()
        nodes[0].wait_ready()
        for node in nodes[1:]:
            wait_until(f"each node of {kind.__name__} serves", node.s3.list_buckets)
        yield nodes
