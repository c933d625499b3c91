"""A node whose S3 connections are served by loops of their own. Node 2 of tests/s3 has such loops, too."""
import http.client
import os
import pathlib
import signal
import ssl
from concurrent.futures import ThreadPoolExecutor

from local import wait_until
from process import ENDS_WITHIN_S, OwnNode, certificate

MIB = 1 << 20


def written_by_loop(node):
    """The bytes that each gateway loop has handed to the kernel."""
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    return [int(dict(line.split(": ") for line in (task / "io").read_text().splitlines())["wchar"])
            for task in tasks if (task / "comm").read_text().startswith("gateway-")]


def test_every_loop_serves_connections_with_tls(tmp_path):
    cert, key = certificate(tmp_path, "own")
    with OwnNode(tmp_path / "node", gateway_loops=3, tls_certificate=f'"{cert}"', tls_key=f'"{key}"') as node:
        keys = node.start().new_key("app")
        clients = [node.client(keys, "https", verify=str(cert)) for _ in range(6)]
        clients[0].create_bucket(Bucket="loops")
        for client in clients:  # each opens its connection, and keeps it
            client.head_bucket(Bucket="loops")

        def put_and_get(number):
            body = os.urandom(5 * MIB + number)
            clients[number].put_object(Bucket="loops", Key=str(number), Body=body)
            return clients[number].get_object(Bucket="loops", Key=str(number))["Body"].read() == body

        with ThreadPoolExecutor(6) as pool:
            assert all(pool.map(put_and_get, range(6)))
        assert [written > 5 * MIB for written in written_by_loop(node)] == [True] * 3
        assert node.stop() == 0


def test_a_stop_lets_an_upload_finish(tmp_path):
    cert, key = certificate(tmp_path, "own")
    with OwnNode(tmp_path / "node", gateway_loops=2, tls_certificate=f'"{cert}"', tls_key=f'"{key}"') as node:
        s3 = node.client(node.start().new_key("app"), "https", verify=str(cert))
        s3.create_bucket(Bucket="loops")
        url = s3.generate_presigned_url("put_object", {"Bucket": "loops", "Key": "late"})
        body = os.urandom(2 * MIB)
        upload = http.client.HTTPSConnection("127.0.0.1", node.port("s3"), timeout=ENDS_WITHIN_S, context=ssl.create_default_context(cafile=cert))
        upload.request("PUT", url[url.index("/loops"):], body[:-1], {"Content-Length": str(len(body))})
        wait_until("the upload has begun", lambda: "covey_s3_bodies_bytes 0\n" not in node.get("/metrics")[2])
        node.signal(signal.SIGTERM)
        wait_until("the node stops", lambda: "stopping" in node.log(), pause=0.01)
        upload.send(body[-1:])
        assert upload.getresponse().status == 200
        upload.close()
        assert node.process.wait(ENDS_WITHIN_S) == 0
        node.start()
        assert s3.get_object(Bucket="loops", Key="late")["Body"].read() == body
