"""Three sites on home lines (tests/lab). These tests judge bytes and answers; tests/bench/lines shows the speeds."""
import json
import os
import statistics
import time

import pytest

from local import local_netns, unwrapped
from release import built, named

import latencies
import trials
from lab import COVEY, Lab

pytestmark = pytest.mark.long


@pytest.fixture
def lab():
    if trouble := local_netns.missing():
        pytest.skip(trouble)
    with Lab() as made:
        yield made


def test_files_cross_a_home_uplink_once(lab):
    seen = trials.upload(lab, files=2, up_mbit=10)
    assert seen["whole"]
    assert seen["small_gets"]["failures"] == []
    assert seen["bytes_sent_per_byte"] <= 1.15
    assert "slow-line" in seen["problems"]


@pytest.mark.skipif(bool(local_netns.missing()), reason="there are no network namespaces")
def test_distant_sites_work_beside_one_of_an_earlier_release():
    """The old node reads gossip with distances, and gets no message of a higher level."""
    with Lab(covey=built(named("0a131fa")["commit"])) as lab:
        lab.shape(0, round_trip_ms=20)
        lab.program = COVEY
        for site in (1, 2):
            lab.kill(site)
            lab.start(site)
            lab.wait_healthy()
        time.sleep(10)  # until the distances are announced
        lab.wait_healthy()
        lab.kill(2)  # every quorum now needs the old node
        answered = latencies.measure(lab, (0, 1), times=8, warm_up=0)
        assert {len(seconds) for seconds in answered.values()} == {16}
        assert trials.get(lab, 0, "1/7-copy") == trials.get(lab, 1, "1/7-block")
        assert lab.status(1)["layout"]["level"] == named("0a131fa")["level"]


def test_the_benchmark_names_a_slow_line(lab):
    lab.shape(10)
    done = lab.covey(0, "bench", "--seconds", "5", "--clients", "4", "--json")
    assert done.returncode == 0, done.stdout + done.stderr
    small_put, _, large_put, _ = ({use["part"]: use for use in one["uses"]} for one in json.loads(done.stdout)["results"])
    assert "round trip" in small_put["network"]["what"]
    if not large_put["processor"]["is_limit"]:  # on a busy box every line looks slow, and none is named
        assert large_put["network"]["is_limit"] and "the link to" in large_put["network"]["what"]


def test_a_flapping_site_fails_no_put_at_the_others(lab):
    for name, seen in trials.flap(lab, [2, 5, 10]).items():
        assert seen["requests"] > 0 and seen["failures"] == [], name


def test_repair_keeps_its_limit_and_a_reader_passes_it(lab):
    seen = trials.catch_up(lab, files=3, repair_bandwidth="1Mbit")
    assert sum(seen["repair_mbit"]) <= 1.4
    assert seen["whole"] and not seen["healthy"], "the read ends long before the repair"
    assert seen["writes"]["failures"] == []


def test_an_idle_site_sends_little(lab):
    assert statistics.median(trials.idle(lab, minutes=3)["mb_a_day"]) <= 15


def test_a_line_that_drops_large_packets_is_not_healthy(lab):
    lab.shape(10)
    lab.lines[2].packet_bytes_max = 1200
    trials.put(lab, 0, "large", os.urandom(3_000_000))

    def stuck():
        status = lab.status(0)
        return any(one["kind"] == "line-stuck" and "box2" in one["what"] for one in status["problems"]) and status
    assert not lab.wait("the line is called stuck", stuck)["healthy"]
    lab.lines[2].packet_bytes_max = 0
    lab.wait_healthy()


def test_doctor_blames_no_proxy_for_a_request_without_answer(lab):
    said = unwrapped(lab.covey(0, "doctor", "--verbose", "--endpoint", "http://127.0.0.1:3999").stdout)
    assert "no response from" in said and "proxy" not in said
