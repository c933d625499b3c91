"""Sites behind NAT, names, changing addresses, IPv6 and WireGuard (tests/lab), set up as the README says."""
import contextlib
import json
import os
import random
import shutil
import time

import pytest

from history import Clients
from local import local_netns, unwrapped
from process import set_lines
from release import built, named

import trials
from lab import ACCESS_KEY, COVEY, SECRET
from nat_lab import FirstBox, NatLab

pytestmark = pytest.mark.skipif(bool(local_netns.missing()), reason="there are no network namespaces")
RELAY_WARNING = "box1 and box2 can reach each other only through node box0"


class Recorder(Clients):
    """Clients at every site of a Lab."""

    def __init__(self, lab):
        self.lab, self.dir, self.nodes = lab, lab.dir, lab.sites
        self.env = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": "us-east-1"}
        super().__init__(self, lab.bucket, random.randrange(1 << 32), pause=0.1)

    @staticmethod
    def endpoint(_):
        return "http://127.0.0.1:3900"

    def work(self, number, k):
        with self.lab.inside(k):
            super().work(number, k)

    def known_read(self, key, k):
        with self.lab.inside(k):
            return super().known_read(key, k)

    def serve(self, *sites):
        """Until each of these sites has acknowledged new writes."""
        since = self.now()
        for site in sites:
            self.lab.wait(f"site {site} writes", lambda site=site: sum(at > since + 1 for at in self.acknowledged([site])) >= 5)
        print(f"sites {sites}: at most {max(self.longest_gap([site], since, self.now()) for site in sites):.1f} s without a write")


@contextlib.contextmanager
def recorded(lab):
    clients = Recorder(lab)
    try:
        clients.serve(*lab.sites)
        yield clients
    finally:
        clients.stop()
    lab.wait_healthy()
    clients.final_reads(lab.sites)
    clients.judge()


def network(lab, site):
    pairs = json.loads(lab.covey(site, "status", "--network", "--json").stdout)["pairs"]
    return {pair["a"]["node"][-1] + pair["b"]["node"][-1]: pair for pair in pairs}


def ways(lab, site=0):
    return {name: (pair["a"]["way"], pair["b"]["way"]) for name, pair in network(lab, site).items()}


def problem(lab, site, kind):
    return next((one for one in lab.status(site)["problems"] if one["kind"] == kind), None)


def exchange(lab):
    """Each site reads what each other one has written."""
    for writer in lab.sites:
        body = os.urandom(1_500_000)
        trials.put(lab, writer, f"from{writer}", body)
        assert all(trials.get(lab, reader, f"from{writer}") == body for reader in lab.sites)


def assert_relay_is_needed(lab):
    for site in lab.sites:
        lab.wait("status warns", lambda site=site: (problem(lab, site, "only-relay") or {}).get("what") == RELAY_WARNING)
        assert "tolerates 1 failure" not in lab.status(site)["summary"]
    check = lab.covey(1, "node", "check", "box0")
    assert check.returncode != 0
    assert "box1, box2 would be unable to reach a majority" in check.stdout
    lab.wait("a box behind NAT may go", lambda: lab.covey(0, "node", "check", "box1").returncode == 0)


def test_two_sites_behind_nat_join_and_serve():
    with NatLab() as lab:
        exchange(lab)
        assert ways(lab) == {"01": ("reverse", "direct"), "02": ("reverse", "direct"), "12": ("relayed", "relayed")}
        assert_relay_is_needed(lab)
        table = lab.covey(2, "status", "--network").stdout
        assert "direct, opened by box1" in table
        assert "relayed by box0" in table
        assert "error: ports" not in unwrapped(lab.covey(0, "doctor").stdout)


@pytest.mark.long
@pytest.mark.parametrize("wireguard", [False, True], ids=["plain", "wireguard"])
def test_sites_are_cut_off_and_change_their_addresses(wireguard):
    with NatLab(wireguard=wireguard) as lab:
        lab.shape(20)
        assert_relay_is_needed(lab)
        with recorded(lab) as clients:
            for site, others in ((1, (0, 2)), (2, (0, 1))):
                lab.lines[site].off = 1
                clients.serve(*others)
                lab.wait("the site is missed", lambda: lab.status(0)["summary"].startswith("degraded"))
                lab.lines[site].off = 0
                clients.serve(*lab.sites)
                lab.wait_healthy()
            for site in (0, 1):
                lab.change_address(site)
                time.sleep(8)  # requests that were under way have ended
                clients.serve(*lab.sites)
            lab.kill(0)
            gone = clients.now()
            lab.wait("both answer 503", lambda: all(clients.refused([site], gone) for site in (1, 2)))
            lab.wait("status says why", lambda: problem(lab, 1, "relay-down"))
            advice = " ".join(lab.status(1)["next"])
            assert "bring box0 back" in advice
            assert "on box2: systemctl" not in advice
            assert "covey recover box" not in advice
            assert not [op for op in clients.ops if op.sent > gone and op.outcome == "ok"]
            lab.start(0)
            clients.serve(*lab.sites)
        exchange(lab)


@pytest.mark.long
@pytest.mark.parametrize("wireguard", [False, True], ids=["plain", "wireguard"])
def test_a_flapping_site_behind_nat_causes_no_503_at_the_others(wireguard):
    with NatLab(wireguard=wireguard, round_trip_ms=60) as lab:
        seen = trials.flap(lab, outages_s=(2, 3, 4, 12, 6, 25))
        print(seen)
        assert all(one["requests"] > 0 for one in seen.values())
        assert {name: one["failures"] for name, one in seen.items() if one["failures"]} == {}


@pytest.mark.long
def test_a_node_that_was_off_finds_the_public_box_by_its_name():
    with NatLab() as lab:
        for site in lab.sites:
            lab.kill(site)
        for site in (1, 2):  # they remember the name
            settings = lab.home(site) / "covey.toml"
            settings.write_text("".join(line for line in settings.read_text().splitlines(True) if not line.startswith("seeds")))
        lab.change_address(0)
        for site in lab.sites:
            lab.start(site)
        lab.wait_healthy()
        exchange(lab)


@pytest.mark.long
@pytest.mark.parametrize("lost", [False, True], ids=["moved", "replaced"])
def test_the_relay_returns_at_an_unknown_address(lost):
    """Follows "Replace the relay" in the manual."""
    with NatLab() as lab:
        trials.put(lab, 1, "before", b"x" * 100_000)
        lab.kill(0)
        lab.wait("status says why", lambda: problem(lab, 1, "relay-down"))
        advice = " ".join(lab.status(1)["next"])
        assert "`seeds`" in advice and "recovery.md" not in advice
        lab.change_address(0)
        (lab.dir / "hosts").write_text("127.0.0.1 localhost\n")
        for site in (1, 2):
            set_lines(lab.home(site) / "covey.toml", seeds=f'["{lab.public}:3901"]')
            lab.covey(site, "reload", check=True)
        if lost:
            shutil.rmtree(lab.home(0))
            lab.names[0], lab.options[0] = "new", ["--advertise", lab.public]
            done = lab.join(0, 1, "--to", lab.public)
            assert done.returncode == 0, done.stderr
            lab.wait("the old relay is removed", lambda: lab.covey(1, "node", "remove", "box0", "--yes").returncode == 0)
        else:
            set_lines(lab.home(0) / "covey.toml", advertise=f'"{lab.public}"')
            lab.start(0)
        lab.wait_healthy()
        assert trials.get(lab, 0, "before") == b"x" * 100_000
        exchange(lab)


@pytest.mark.long
def test_a_forwarded_port_is_noticed_and_ends_the_warning():
    with NatLab() as lab:
        assert_relay_is_needed(lab)
        lab.forward_ports(1)
        lab.wait("no path is relayed", lambda: ways(lab)["12"] == ("reverse", "direct"), within_s=600)
        lab.wait("status says so", lambda: lab.status(2)["summary"] == "healthy: 3 nodes, tolerates 1 failure")
        lab.kill(0)
        trials.put(lab, 2, "without", b"x" * 100_000)
        assert trials.get(lab, 1, "without") == b"x" * 100_000


@pytest.mark.long
def test_boxes_join_and_gossip_without_udp():
    with NatLab(firewall="meta l4proto udp drop;") as lab:
        exchange(lab)
        lab.kill(0)
        lab.wait("the node is dead", lambda: any(node["state"] == "dead" for node in lab.status(1)["nodes"]))
        lab.start(0)
        lab.wait_healthy()
        exchange(lab)


@pytest.mark.long
def test_ipv6_alone_needs_no_setting():
    with NatLab(behind_nat=(), ipv6=True) as lab:
        exchange(lab)
        assert set(ways(lab).values()) == {("direct", "direct")}
        assert lab.status(1)["summary"] == "healthy: 3 nodes, tolerates 1 failure"
        with lab.inside(1):
            s3 = lab.client(endpoint=f"http://[{lab.public}]:3900")
            assert len(s3.get_object(Bucket=lab.bucket, Key="from2")["Body"].read()) == 1_500_000


@pytest.mark.long
@pytest.mark.parametrize("port", [3901, 3902])
def test_join_refuses_a_box_that_could_never_serve(port):
    with FirstBox(0, firewall=f"tcp dport {port} drop;") as lab:
        done = lab.join(1, 0)
        assert done.returncode == 1
        assert f"reach TCP port {port} on the remote node" in done.stderr
        assert list(lab.home(1).iterdir()) == []
        lab.firewall(0, "")
        assert lab.join(1, 0).returncode == 0


@pytest.mark.long
def test_status_names_a_closed_port_and_advises_no_restart():
    with NatLab() as lab:
        lab.firewall(0, "tcp dport 3901 drop;")
        for site in lab.sites:
            found = lab.wait("status sees no path", lambda site=site: problem(lab, site, "no-path"))
            assert "3901" in " ".join(found["next"])
            assert not lab.status(site)["healthy"]
        lab.wait("nobody advises a restart", lambda: not any("restart" in step or "recover box" in step
                                                             for site in lab.sites for step in lab.status(site)["next"]))
        for _ in range(30):  # the other two nodes suspect each other every few seconds
            assert {one["node"] for one in lab.status(0)["problems"] if one["kind"] == "no-path"} == {"box1", "box2"}
            time.sleep(1)
        assert lab.covey(1, "status", "--network").returncode == 1
        lab.firewall(0, "")
        lab.wait_healthy()


@pytest.mark.long
def test_a_cluster_behind_nat_invites_a_public_box():
    with FirstBox(1) as lab:
        refused = lab.join(0, 1)
        assert refused.returncode == 1
        assert "covey invite --to" in refused.stderr
        done = lab.join(0, 1, "--to", "covey.example.net")
        assert done.returncode == 0, done.stderr
        lab.wait("the public box has joined", lambda: sum(node["member"] for node in lab.status(0)["nodes"]) == 2)
        assert lab.join(2, 0).returncode == 0
        lab.wait_healthy()
        exchange(lab)


@pytest.mark.long
def test_the_network_table_agrees_with_the_lines():
    with NatLab(round_trip_ms=60) as lab:
        lab.shape(10)
        trials.put(lab, 1, "file", os.urandom(8_000_000))
        time.sleep(20)  # a copy that is missing counts as owed after 15 s
        lab.wait_healthy()
        pairs = network(lab, 0)
        print(lab.covey(0, "status", "--network").stdout, lab.sent())
        counted = sum(pair["month_bytes"] for pair in pairs.values())
        assert 0.9 < counted / sum(lab.sent()) < 1.1
        assert pairs["01"]["round_trip_us"] >= 60_000
        assert pairs["12"]["round_trip_us"] >= 120_000
        assert 0 < pairs["01"]["b"]["bytes_per_second"] < 2 * 10e6 / 8
        lab.shape(10, loss=pairs["01"]["loss"] + 0.05)  # the first upload may already have lost 5% of its packets
        trials.put(lab, 1, "lossy", os.urandom(1_000_000))
        assert network(lab, 0)["01"]["loss"] > pairs["01"]["loss"]
        lab.shape(0)
        lab.nodes[1].terminate()
        lab.nodes[1].wait()
        lab.start(1)
        lab.wait_healthy()
        assert network(lab, 0)["01"]["month_bytes"] > pairs["01"]["month_bytes"]


@pytest.mark.long
@pytest.mark.parametrize("old", ["inviter", "guest"])
def test_invitations_work_with_an_earlier_release(old):
    programs = {"inviter": COVEY, "guest": COVEY, old: built(named("0a131fa")["commit"])}
    # The old node would be refused by a cluster of a higher level, so only the invitation is tried.
    with FirstBox(1, behind_nat=(), covey=programs["inviter"]) as lab:
        token = json.loads(lab.covey(1, "invite", "--json", check=True).stdout)["token"]
        lab.program = programs["guest"]
        done = lab.set_up(2, "join", token)
        assert done.returncode == 0, done.stderr
        assert (lab.home(2) / "secret").read_text() == (lab.home(1) / "secret").read_text()


@pytest.mark.long
def test_two_homes_and_a_rented_arbiter():
    with NatLab(round_trip_ms=40, options={0: ["--arbiter"]}) as lab:
        exchange(lab)
        with recorded(lab) as clients:
            lab.kill(2)
            clients.serve(0, 1)
            lab.start(2)
            clients.serve(*lab.sites)
        lab.wait("the arbiter has no blocks", lambda: lab.status(0)["arbiters"][0]["block_bytes"] == 0)
        assert problem(lab, 0, "only-relay")


@pytest.mark.long
def test_a_second_pass_through_a_gateway_moves_no_body(tmp_path):
    with FirstBox(0, behind_nat=(1,), round_trip_ms=40, options={1: ["--gateway", "--cache", tmp_path, "1GB"]}) as lab:
        assert lab.join(1, 0).returncode == 0
        bodies = {f"sample{n}": os.urandom(2_000_000) for n in range(10)}
        with lab.inside(0):
            for key, body in bodies.items():
                lab.client(tries=10).put_object(Bucket=lab.bucket, Key=key, Body=body)
        lab.wait("the gateway serves", lambda: any(node["role"] == "gateway" for node in lab.status(1)["nodes"]))
        moved = []
        for _ in range(2):
            before = lab.sent()[0]
            with lab.inside(1):
                for key, body in bodies.items():
                    assert lab.client(tries=10).get_object(Bucket=lab.bucket, Key=key)["Body"].read() == body
            moved.append(lab.sent()[0] - before)
        print(f"bytes on the line: {moved}")
        assert moved[0] >= 20_000_000 and moved[1] < 500_000
