"""`covey join` through a TCP connection that the test controls."""
import json
import socket
from concurrent.futures import ThreadPoolExecutor

from process import OwnNode, covey, set_lines


def answer_behind_other_datagram(listener, node_address):
    """Passes the request to the node. Each datagram follows its size, which takes two bytes."""
    with listener.accept()[0] as guest, socket.create_connection(node_address, timeout=60) as node:
        node.sendall(guest.recv(4096))
        guest.sendall(b"\x01\x01" + bytes(257) + node.recv(4096))


def test_gossip_ahead_of_the_welcome_is_skipped(tmp_path):
    with OwnNode(tmp_path / "first", broadcast="false") as first, ThreadPoolExecutor() as pool:
        first.start()
        token = json.loads(first.covey("invite", "--json").stdout)["token"]
        first.stop()
        port = first.port("gossip")
        set_lines(first.config, gossip_listen=f'"127.0.0.1:{port + 1}"', console_listen='"off"')
        first.start()
        with socket.create_server(("127.0.0.1", port)) as listener:
            listener.settimeout(60)
            passed_on = pool.submit(answer_behind_other_datagram, listener, ("127.0.0.1", port + 1))
            done = covey("join", token, "--dir", tmp_path / "second", "--name", "second")
            passed_on.result()
        assert done.returncode == 0, done.stderr


def test_config_may_name_a_directory(tmp_path):
    (tmp_path / "empty").mkdir()
    with OwnNode(tmp_path / "first", broadcast="false") as first, OwnNode(tmp_path / "set-up", name="set-up", broadcast="false"):
        token = json.loads(first.start().covey("invite", "--json").stdout)["token"]
        for folder in ("empty", "set-up", "missing/"):
            done = covey("--config", f"{tmp_path}/{folder}", "join", token, "--name", folder.strip("/"), "--yes")
            assert done.returncode == 0, done.stderr
            assert (tmp_path / folder / "secret").read_text() == (tmp_path / "first/secret").read_text()
            assert f'127.0.0.1:{first.port("gossip")}' in (tmp_path / folder / "covey.toml").read_text()
    (tmp_path / "new").mkdir()
    assert covey("--config", tmp_path / "new", "init").returncode == 0
    assert (tmp_path / "new/covey.toml").exists()
