"""MinIO, SeaweedFS and Garage with three nodes or with encryption, made of the single stores that the tests of imports use."""
import contextlib
import urllib.request

from old_stores import Garage, Minio, SeaweedFs, program

from local import wait_until
from sites import Patient


class EncryptingMinio(Minio):
    def __init__(self):
        super().__init__()
        self.env["MINIO_KMS_AUTO_ENCRYPTION"] = "on"


class EncryptingSeaweedFs(SeaweedFs):
    def command(self):
        return [*super().command(), "-s3.encryptVolumeData"]


class MinioNode(Minio):
    """With three drives MinIO keeps two data shards and one of parity. It cannot keep three copies."""

    def know(self, nodes):
        self.drives = [f"{node.url}{node.dir}/data" for node in nodes]
        self.env |= nodes[0].env | {"MINIO_CI_CD": "on", "_MINIO_SERVER_LOCAL": f"127.0.0.1:{self.port}"}  # the root disk will do

    def command(self):
        return [*super().command()[:-1], *self.drives]


class SeaweedFsNode(SeaweedFs):
    """Three volume servers keep three copies. The first node also has the only master, filer and gateway, so the metadata has one copy."""

    def know(self, nodes):
        self.first = nodes[0]
        self.url = self.first.url

    def command(self):
        if self is self.first:
            return [*super().command(), "-master.defaultReplication=002", "-filer.defaultReplicaPlacement=002"]
        return [program("weed"), "-logtostderr", "volume", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-max=100", f"-port={self.port}",
                f"-port.grpc={self.port + 101}", f"-master=127.0.0.1:{self.first.port + 1}.{self.first.port + 102}"]

    def wait_ready(self):
        def volume_servers():
            with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{self.port + 1}/dir/status", timeout=30) as answer:
                return answer.read().count(b'"PublicUrl"')

        wait_until("the master knows all volume servers", lambda: volume_servers() == 3, pause=1)
        super().wait_ready()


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
            node.know(nodes)
            node.s3 = Patient(node.client(node.key))
            node.env |= env
            node.launch()
        nodes[0].wait_ready()
        for node in nodes[1:]:
            wait_until(f"each node of {kind.__name__} serves", node.s3.list_buckets)
        yield nodes
