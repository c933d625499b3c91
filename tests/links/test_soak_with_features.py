"""Versioning, erasure coding, compression, lifecycle, notifications, replication and local reads together, under faults and maintenance.

Rounds of random faults continue until COVEY_SOAK_MINUTES have passed. COVEY_SEED repeats the faults, but not their timing.
"""
import collections
import contextlib
import hashlib
import os
import random
import time

import pytest

from history import Clients
from hook import Hook
from line import Line
from load import GONE, Key, Load
from local import LocalCluster, local_netns, shown, wait_until
from nemesis import Nemesis
from release import RELEASES, built
from sites import MIB, Site, has

pytestmark = pytest.mark.slow

MINUTES = float(os.environ.get("COVEY_SOAK_MINUTES", "0"))
FAULT_SECONDS, PATIENCE_S = 45, 900
LIFECYCLE = [{"Status": "Enabled", "Filter": {"Prefix": "expiring/"}, "Expiration": {"Days": 1}},
             {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NoncurrentDays": 2}}]


class Soak:
    def __init__(self, stack, destination):
        self.seed = os.environ.get("COVEY_SEED") or random.randrange(1 << 32)
        print(f"COVEY_SEED={self.seed}")
        self.destination, self.loads, self.totals = destination, [], collections.Counter()
        site = self.site = Site("soak", netns=True, settings=['lifecycle_day = "10s"', 'reclaim_delay = "30s"'])
        stack.callback(site.down)
        site.keep = True  # until the test has passed
        site.up(built(RELEASES[0]["commit"]))
        host = f"{site.network}.{local_netns.OUTSIDE}"
        self.hook = stack.enter_context(contextlib.closing(Hook(host)))
        line = stack.enter_context(contextlib.closing(Line(destination.s3_ports, host=host)))
        self.bucket, self.contended = site.bucket(), site.bucket(versions=False)
        self.link = site.add(line.url, destination.accept(self.bucket), self.bucket)
        for command in ("class set STANDARD_IA --coded", f"class default {self.bucket} STANDARD_IA", "local-reads on",
                        f"event target add soak --webhook {self.hook.url} --all-owners"):
            done = site.covey(1, *command.split())
            assert done.returncode == 0, done.stdout + done.stderr
        rule = {"QueueArn": "arn:minio:sqs::soak:webhook", "Events": ["s3:ObjectCreated:*"]}
        site.s3.put_bucket_notification_configuration(Bucket=self.bucket, NotificationConfiguration={"QueueConfigurations": [rule]})
        site.s3.put_bucket_lifecycle_configuration(Bucket=self.bucket, LifecycleConfiguration={"Rules": LIFECYCLE})

    def wait_settled(self):
        def is_settled(k):
            status = self.site.status(k)
            members = [node for node in status.get("nodes", []) if node["role"] == "member" and node["answers"]]
            return len(members) == len(self.site.nodes) and status["healthy"] and not status["layout"]["changing"]

        wait_until("all nodes are healthy members", lambda: all(map(is_settled, self.site.nodes)), PATIENCE_S, pause=1)

    def upgrade(self, nemesis):
        for k in self.site.nodes:
            nemesis.kill(k)
            nemesis.heal()
            self.wait_settled()

    def enable_new_features(self):
        """The level rises ten minutes after the upgrade. Until then, the nodes store only the old formats."""
        newest = int(self.site.covey(1, "version").stdout.rpartition("level")[2])
        wait_until("the level has risen", lambda: self.site.status(1)["layout"]["level"] == newest, PATIENCE_S, pause=2)
        for bucket in (self.bucket, self.contended):
            shown(self.site, 1, "bucket", "compression", bucket, "on")

    def faults(self, nemesis):
        nemesis.run(FAULT_SECONDS)

    def replace_disk(self, nemesis):
        self.site.wipe(2)
        nemesis.heal()

    def add_node(self, nemesis):
        LocalCluster.add(self.site)  # Site.add() adds a link
        nemesis.run(FAULT_SECONDS)

    def run_round(self, disturb):
        site, name = self.site, f"round-{len(self.loads)}"
        load = Load(site, self.bucket, writers=3, prefix=name, pause=0.2)
        self.loads.append(load)
        body = os.urandom(5 * MIB) + os.urandom(2 * MIB).hex().encode()  # only the last blocks compress
        site.s3.put_object(Bucket=self.bucket, Key=f"{name}/large", Body=body)
        load.keys.setdefault(f"{name}/large", Key()).acknowledged = hashlib.sha256(body).hexdigest()
        site.s3.put_object(Bucket=self.bucket, Key=f"expiring/{name}")
        clients = Clients(site, self.contended, f"{self.seed}/{name}", per_node=2, keys=12, pause=0.1, prefix=f"{name}/")
        nemesis = Nemesis(site, f"{self.seed}/{name}", clients.now)
        try:
            with load:
                disturb(nemesis)
                self.wait_settled()
                clients.wait_for(100)
        finally:
            clients.stop()
        clients.final_reads(site.nodes)
        clients.judge(nemesis.story)
        load.check()
        self.check_features(load)
        self.totals.update({disturb.__name__: 1, "acknowledged writes": load.count() + clients.writes})
        print(f"{name}: {dict(self.totals)}", flush=True)

    def check_features(self, load):
        site, replica = self.site, self.destination.client(1)
        certain = {name: key.acknowledged for name, key in load.keys.items() if not key.unknown}
        self.hook.wait_for([name for name, digest in certain.items() if digest != GONE])
        self.hook.requests.clear()
        site.catch_up(self.link)
        assert {name: load.read(replica, name) for name in certain} == certain
        wait_until("the lifecycle rule has run", lambda: not has(site.s3, self.bucket, f"expiring/{load.prefix}"), PATIENCE_S)
        wait_until("objects are erasure-coded", lambda: "erasure-coded, saving" in site.covey(1, "status").stdout, PATIENCE_S, pause=1)
        if any(site.metrics(k).get('local_reads_total{answered_by="lease"}') for k in site.nodes):
            self.totals["rounds with local reads"] += 1


def test_no_feature_loses_data(third):
    if trouble := local_netns.missing():
        pytest.skip(trouble)
    with contextlib.ExitStack() as stack:
        soak = Soak(stack, third)
        soak.run_round(soak.upgrade)
        soak.enable_new_features()
        began = time.monotonic()
        for part, disturb in enumerate((soak.faults, soak.replace_disk, soak.add_node), 1):
            soak.run_round(disturb)
            while time.monotonic() < began + MINUTES * 60 * part / 3:
                soak.run_round(soak.faults)
        for load in soak.loads:
            load.check()
        assert soak.totals["rounds with local reads"]
        usage = shown(soak.site, 1, "bucket", "show", soak.bucket)
        assert usage["compressed_bytes"] < usage["bytes"]
        soak.site.keep = False
