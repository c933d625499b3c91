"""PUTs and deletes through three nodes while nodes, targets and links die in turn. Every target must hear of all that happened.

COVEY_EVENT_WRITES: the number of writes. COVEY_SEED: the order of the faults. Links are cut only where network namespaces can be made.
"""
import contextlib
import itertools
import os
import random
import threading
import time

import botocore.exceptions
import pytest
from brokers import Kafka, Mosquitto, Nats, Rabbit, Redis
from local import UNKNOWN_ERRORS, LocalCluster, local_netns, running, wait_until
from nemesis import Nemesis
from receiver import Receiver
from site_of_servers import Site
from targets import add_target, make_bucket, records, report_of

WRITES = int(os.environ.get("COVEY_EVENT_WRITES", "1500"))
SEED = int(os.environ.get("COVEY_SEED", "1"))
WRITES_OF_A_ROUND = 25_000  # a round has every fault once
WRITERS_OF_A_NODE = 3
WITHIN_S = 180 + WRITES / 50
PLAIN, VERSIONED = "plain", "versioned"


@pytest.fixture(scope="module")
def cluster(request):
    yield from running(request, LocalCluster("faults", netns=not local_netns.missing()))


@pytest.fixture(scope="module")
def servers(cluster):
    with Site(f"{cluster.network}.{local_netns.OUTSIDE}" if cluster.netns else "127.0.0.1") as site:
        yield site.start([Receiver, Kafka, Mosquitto, Nats, Rabbit, Redis])


class Writers:
    """They write until `allowed` writes have been acknowledged. Each has keys of its own."""

    def __init__(self, cluster):
        self.allowed, self.acknowledged, self.ended = 0, [], False
        self.made = set()  # (bucket, key, version): these have stood at some time
        self.threads = [threading.Thread(target=self.write, args=(cluster.client(k, timeout=10), f"{k}-{n}"))
                        for k in cluster.nodes for n in range(WRITERS_OF_A_NODE)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended = True
        for thread in self.threads:
            thread.join()

    def reach(self, count):
        wait_until(f"{count} writes are acknowledged", lambda: len(self.acknowledged) >= count, WITHIN_S, pause=0.01)

    def write(self, s3, name):
        rng, mine, numbers = random.Random(f"{SEED}/{name}"), [], itertools.count()
        while not self.ended:
            if len(self.acknowledged) >= self.allowed:
                time.sleep(0.02)
                continue
            choice = rng.random() if mine else 0
            bucket, key, version = (rng.choice([PLAIN, VERSIONED]), f"{name}/{next(numbers)}", None) if choice < 0.55 else rng.choice(mine[-20:])
            try:
                if choice < 0.7:
                    answer = s3.put_object(Bucket=bucket, Key=key, Body=rng.randbytes(100))
                    mine.append((bucket, key, answer.get("VersionId")))
                    self.made.add(mine[-1])
                else:
                    s3.delete_object(Bucket=bucket, Key=key, **({"VersionId": version} if version and choice < 0.9 else {}))
                self.acknowledged.append(key)
            except (botocore.exceptions.ClientError, *UNKNOWN_ERRORS):
                time.sleep(0.2)


def what_stands(s3):
    """{(bucket, key, version): (the name of its event, its ETag)}"""
    stands = {}
    for page in s3.get_paginator("list_objects_v2").paginate(Bucket=PLAIN):
        stands |= {(PLAIN, one["Key"], None): ("ObjectCreated:Put", one["ETag"].strip('"')) for one in page.get("Contents", [])}
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=VERSIONED):
        for one in page.get("Versions", []):
            stands[VERSIONED, one["Key"], one["VersionId"]] = ("ObjectCreated:Put", one["ETag"].strip('"'))
        for one in page.get("DeleteMarkers", []):
            stands[VERSIONED, one["Key"], one["VersionId"]] = ("ObjectRemoved:DeleteMarkerCreated", None)
    return stands


class Heard:
    """What a receiver believes that goes by the sequencer."""

    def __init__(self, server):
        self.server, self.messages, self.events, self.last = server, 0, [], {}

    def read(self):
        bodies = self.server.read(self.server.name)
        for record in records(bodies[self.messages:]):
            told = record["s3"]["object"]
            thing = (record["s3"]["bucket"]["name"], told["key"], told.get("versionId"))
            event = (told["sequencer"], (record["eventName"], told.get("eTag")))
            self.events.append((thing, told["sequencer"]))
            if thing not in self.last or event[0] > self.last[thing][0]:
                self.last[thing] = event
        self.messages = len(bodies)

    def wrong(self, stands, made):
        self.read()
        removed, believed = ("ObjectRemoved:Delete", None), {thing: event[1] for thing, event in self.last.items()}
        return [(self.server.name, thing, f"is {stands.get(thing, removed)}, was told as {believed.get(thing)}")
                for thing in {*stands, *made, *believed} if believed.get(thing) != stands.get(thing, removed)]


def test_every_target_hears_of_all_that_stands_and_all_that_was_removed(cluster, servers):
    for name, server in servers.items():
        server.prepare(name)
    targets = [add_target(cluster, server, name, "--timeout", "3s") for name, server in servers.items()]
    make_bucket(cluster, PLAIN, targets)
    s3 = make_bucket(cluster, VERSIONED, targets, versions=True)

    nemesis, rng = Nemesis(cluster, SEED, time.monotonic), random.Random(SEED)
    faults = [(server.kill, server.start) for server in servers.values()]
    faults += [(lambda k=k: cluster.kill(k), lambda k=k: cluster.start(k)) for k in cluster.nodes]
    if cluster.netns:
        faults.append((lambda: nemesis.isolate(rng.choice(cluster.nodes)), nemesis.heal_links))
    turns = [fault for _ in range(1 + WRITES // WRITES_OF_A_ROUND) for fault in rng.sample(faults, len(faults))]
    share = -(-WRITES // len(turns))
    with Writers(cluster) as writers:
        for strike, heal in turns:
            writers.allowed += share
            writers.reach(writers.allowed - share * 3 // 4)
            strike()
            writers.reach(writers.allowed - share // 4)
            heal()
        writers.reach(writers.allowed)

    heard, wrong, stands = [Heard(server) for server in servers.values()], ["the buckets could not be listed"], {}

    def all_told():
        nonlocal wrong, stands
        stands = what_stands(s3)  # anew each time: a write without an answer may take effect late
        wrong = [one for target in heard for one in target.wrong(stands, writers.made)]
        return not wrong

    with contextlib.suppress(AssertionError):
        wait_until("all is told", all_told, WITHIN_S, pause=1 + WRITES / 10_000)
    assert wrong[:10] == [], f"{len(wrong)} in all; {[report_of(cluster, name) for name in servers]}"
    removed = writers.made - set(stands)
    assert len(stands) > WRITES / 4 and len(removed) > WRITES / 20
    print(f"\n{len(writers.acknowledged)} writes, {len(turns)} faults; {len(stands)} versions stand, {len(removed)} were removed")
    for target in heard:
        print(f"{target.server.name}: {len(target.events)} events, {len(target.events) - len(set(target.events))} of them again")
