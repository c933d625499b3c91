"""Sites on shared links, and requests after a pause (tests/lab). tests/bench/lines shows the speeds."""
import json
import os
import pathlib
import re
import subprocess
import time
import urllib.error
import urllib.request

import pytest

from local import local_netns
from release import built, named

import shared_links
import trials
from lab import COVEY, Lab

pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(local_netns.missing()), reason="there are no network namespaces")]
BUCKET_CACHED_S = 2.5
HAS_BBR = "bbr" in pathlib.Path("/proc/sys/net/ipv4/tcp_available_congestion_control").read_text()


def peer_connections(lab, site):
    """The congestion control and the acknowledged bytes of each connection with another node."""
    with lab.inside(site):
        listed = subprocess.run(["ss", "-tiOH", "state", "established", "( sport = 3902 or dport = 3902 )"], capture_output=True, text=True, check=True)
    return [(name, int(sent)) for name, sent in re.findall(r"\b(bbr|cubic)\b.* bytes_acked:(\d+)", listed.stdout)]


@pytest.mark.skipif(not HAS_BBR, reason="the module tcp_bbr is not loaded")
@pytest.mark.parametrize(("round_trip_ms", "expected"), [(60, "bbr"), (0, "cubic")])
def test_only_distant_connections_use_bbr(round_trip_ms, expected):
    with Lab(round_trip_ms=round_trip_ms) as lab:
        trials.put(lab, 0, "file", os.urandom(4_000_000))
        used = {name for name, _ in peer_connections(lab, 0)}
        # A busy machine can make a near connection look distant, but not the reverse.
        assert used == {expected} if round_trip_ms else expected in used


@pytest.mark.parametrize("allows_bbr", [True, False])
def test_no_request_fails_beside_another_upload_on_a_lossy_link(allows_bbr):
    with Lab(round_trip_ms=60, allows_bbr=allows_bbr) as lab:
        seen = shared_links.upload(lab, [(0, lab.outside)], size=10_000_000, loss=0.005)
        assert seen["whole"]
        assert seen["small_gets"]["failures"] == seen["small_puts"]["failures"] == []
        if not allows_bbr:
            assert sum(sent > 500_000 for _, sent in peer_connections(lab, 0)) >= 4
            assert "cannot enable BBR" in (lab.home(0) / "log").read_text()


def test_the_previous_release_takes_small_and_large_blocks():
    with Lab(covey=built(named("a058018")["commit"]), round_trip_ms=60, allows_bbr=False) as lab:
        lab.program = COVEY
        lab.kill(0)
        lab.start(0)
        lab.wait_healthy()
        bodies = {str(size): os.urandom(size) for size in (5000, 60_000, 5_000_000)}
        for key, body in bodies.items():
            trials.put(lab, 0, key, body)
        lab.kill(0)
        assert {key: trials.get(lab, 1, key) for key in bodies} == bodies


def anonymous(lab, method):
    request = urllib.request.Request(f"http://127.0.0.1:3900/{lab.bucket}/key", b"new" if method == "PUT" else None, method=method)
    with lab.inside(0):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code


def test_a_request_after_a_pause_sees_what_another_site_did_to_the_bucket():
    with Lab(round_trip_ms=20) as lab, lab.inside(1):
        other, bucket = lab.client(), {"Bucket": lab.bucket}
        public = json.dumps({"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": f"arn:aws:s3:::{lab.bucket}/*"}]})
        time.sleep(10)  # until the distances are announced
        trials.put(lab, 0, "key", b"old")
        other.delete_public_access_block(**bucket)
        for method in ("GET", "PUT"):
            other.put_bucket_policy(**bucket, Policy=public)
            time.sleep(BUCKET_CACHED_S)
            assert anonymous(lab, method) == 200
            other.delete_bucket_policy(**bucket)
            time.sleep(BUCKET_CACHED_S)
            assert anonymous(lab, method) == 403
        for writer in (1, 0):
            other.delete_object(**bucket, Key="key")
            other.delete_bucket(**bucket)
            other.create_bucket(**bucket)
            time.sleep(BUCKET_CACHED_S)
            body = os.urandom(100_000)
            trials.put(lab, writer, "key", body)
            assert trials.get(lab, 0, "key") == trials.get(lab, 1, "key") == body


def test_a_site_that_missed_a_change_stores_nothing_under_the_old_settings():
    with Lab(round_trip_ms=20) as lab, lab.inside(1):
        other, bucket = lab.client(tries=10), {"Bucket": lab.bucket}
        time.sleep(10)
        trials.put(lab, 0, "before", b"x")
        lab.lines[0].off = 1
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}}
        other.put_bucket_encryption(**bucket, ServerSideEncryptionConfiguration={"Rules": [rule]})
        time.sleep(8)  # until the connections are closed, with the messages in them
        lab.lines[0].off = 0
        trials.put(lab, 0, "after", b"x")
        assert other.head_object(**bucket, Key="after")["ServerSideEncryption"] == "aws:kms"
