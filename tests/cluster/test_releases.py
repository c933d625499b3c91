"""What was written against an earlier release works with this one: commands, settings, metrics, members of --json."""
import http.client
import json
import os
import pathlib
import re
import socket

import interface
import pytest
from local import wait_until
from process import OwnNode, set_lines

pytestmark = pytest.mark.extended

RELEASES = pathlib.Path(__file__).parent / "releases"
LISTED = sorted(one.stem for one in RELEASES.glob("*.txt"))
# What an earlier release had and a later one, with which this tree keeps faith, had otherwise.
CHANGED = {
    "json status .problems[] text": "objects since 0.2.0; what they say stands in `what`, what to do in .next of the answer",
}

@pytest.fixture(scope="module")
def here(tmp_path_factory):
    return interface.interface(str(tmp_path_factory.mktemp("interface")))


def labels_of(metrics):
    return {name: set(filter(None, labels.split(","))) for name, labels in
            (re.fullmatch(r"metric (\w+)\{(.*)\}", line).groups() for line in metrics)}


@pytest.mark.parametrize("release", LISTED)
def test_nothing_that_programs_use_is_gone(here, release):
    then = (RELEASES / f"{release}.txt").read_text().splitlines()
    assert len(then) > 200
    is_metric = re.compile("metric ").match
    now = labels_of(filter(is_metric, here))
    gone = [line for line in then if not is_metric(line) and line not in here and line not in CHANGED]
    gone += [f"metric {name}{sorted(labels)}" for name, labels in labels_of(filter(is_metric, then)).items()
             if not labels <= now.get(name, {None})]
    assert not gone, "\n".join(gone)


@pytest.mark.parametrize("release", LISTED)
def test_an_old_settings_file_starts_a_node(tmp_path, release):
    """The file that `covey init` of then wrote, with all that it only shows switched on, and more capacity than there is."""
    shown = (RELEASES / f"{release}.toml").read_text()
    active = re.sub(r"^#(?=\w+ = )", "", shown, flags=re.MULTILINE)
    elsewhere = r"^(?:\w+_listen|meta_dir|data_dirs|secret_file\w*|seeds|advertise|tls_\w+|kms_\w+|cache_\w+|access_log_file) = .*\n"
    active = re.sub(elsewhere, "", active, flags=re.MULTILINE)
    with OwnNode(tmp_path) as node:
        ours = dict(re.findall(r"^(\w+_listen|meta_dir|data_dirs|secret_file) = (.*)$", pathlib.Path(node.config).read_text(),
                               re.MULTILINE))
        pathlib.Path(node.config).write_text(active)
        set_lines(node.config, **ours, capacity='"900TB"')
        node.start()
        wait_until("the node has caught up", lambda: json.loads(node.covey("status", "--json").stdout)["healthy"])
        told = json.loads(node.covey("status", "--json").stdout)
        box, = told["nodes"]
        assert box["name"] == "node1" and told["region"] == "us-east-1" and told["healthy"]
        disk = os.statvfs(tmp_path)
        assert box["capacity_bytes"] == pytest.approx(disk.f_blocks * disk.f_frsize)
        warned, = [problem for problem in told["problems"] if problem["kind"] == "capacity-not-there"]
        assert warned["severity"] == "warning" and "`capacity` is" in node.log() and warned["next"][0] in told["next"]


class Socket(http.client.HTTPConnection):
    """The admin API, as a program asks it that brings no command line."""

    def __init__(self, path):
        super().__init__("covey")
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.path)

    def post(self, target, **body):
        self.request("POST", target, json.dumps(body))
        answer = self.getresponse()
        return answer.status, json.loads(answer.read())


def test_a_user_id_may_be_new_or_known(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        made = [json.loads(node.covey("key", "create", "--name", "alice", "--user-id", "alice-of-old", "--json").stdout)
                for _ in range(2)]
        api = Socket(os.path.join(tmp_path, "meta", "admin.sock"))
        status, third = api.post("/v1/keys", name="alice", user_id="alice-of-old")
        assert status == 200
        assert {key["user_id"] for key in [*made, third]} == {"alice-of-old"}
        assert len({key["access_key"] for key in [*made, third]}) == 3
        assert api.post("/v1/keys", name="bob", user_id="bob-of-old")[1]["user_id"] == "bob-of-old"
        assert api.post("/v1/buckets/photos", user_id="bob-of-old")[1]["owner"] == "bob-of-old"
        assert node.covey("key", "create", "--name", "x", "--user", "nobody").returncode == 2
