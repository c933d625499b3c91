"""Work that nodes of an earlier release left unfinished goes on in this tree: events, a link, an import, coded objects."""
import contextlib
import json
import os
import types

import botocore.exceptions
import pytest

from hook import Hook, is_signed
from local import running, served, wait_until
from process import set_lines
from release import TRIED, built, name_of
from whole_state import answer, changes, state_of

from importer import Importer
from line import Line
from sites import MIB, Site, become_equal, has, put_in_parts, set_tags, versions

pytestmark = pytest.mark.long  # the program of the old release has to be built

FIRST_LEVEL = 8  # of a release that has all of this
WAITING = [f"waits-{n}" for n in range(20)]
CODED_BYTES, SLOW_BYTES = 16 * MIB, 3 * MIB
# The members of --json that only an operator changes.
SETTINGS = {
    "event target list": ["name", "kind", "format", "arn", "address", "created_ms", "all_owners", "owners", "readers"],
    "link status": ["name", "address", "key", "plain", "paused", "bytes_per_second", "first", "owners", "created_ms"],
    "import status": ["id", "address", "key", "phase", "paused", "bytes_per_second", "no_way_back", "created_ms", "opened_ms"],
    "class list": ["paused", "classes"],
}


def ask(cluster, *words, k=1):
    done = cluster.covey(k, *words, "--json")
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def state_with_settings(cluster, k):
    """The imported bucket has another owner and is left out: a read would bring its bodies."""
    state = state_of(cluster, k, {})
    for bucket in state["covey bucket list"]:
        del bucket["generation"]  # an import claims its buckets anew after each start
    client = cluster.client(k, timeout=60)
    for bucket in state["list_buckets"]["Buckets"]:
        for operation in ("get_bucket_notification_configuration", "get_bucket_replication"):
            state[f"bucket {bucket['Name']}"][operation] = answer(getattr(client, operation), Bucket=bucket["Name"])
    for command, names in SETTINGS.items():
        shown = ask(cluster, *command.split(), k=k)
        state[f"covey {command}"] = [{name: one[name] for name in names} for one in (shown if isinstance(shown, list) else [shown])]
    return state


class Forms:
    """A coded object and one in the slow folders. REQUIRES: the cluster is empty."""

    def __init__(self, cluster):
        self.cluster, self.bucket = cluster, cluster.bucket(versions=False)
        self.bodies = {"coded": os.urandom(CODED_BYTES), "slow": os.urandom(SLOW_BYTES)}
        ask(cluster, "class", "set", "STANDARD_IA", "--coded")
        ask(cluster, "class", "set", "GLACIER_IR", "--slow")
        ask(cluster, "class", "default", self.bucket, "STANDARD_IA")
        cluster.s3.put_object(Bucket=self.bucket, Key="coded", Body=self.bodies["coded"])
        cluster.s3.put_object(Bucket=self.bucket, Key="slow", Body=self.bodies["slow"], StorageClass="GLACIER_IR")
        self.wait_for_slow_folders()
        wait_until("the copies of the coded object are gone", lambda: self.used_bytes() < 1.6 * CODED_BYTES + 3 * SLOW_BYTES)
        wait_until("it counts as coded", self.coded_bytes)

    def of_each_node(self, metric):
        return [self.cluster.metrics(k)[metric] for k in self.cluster.nodes]

    def used_bytes(self):
        return sum(self.of_each_node("block_used_bytes"))

    def coded_bytes(self):
        return self.cluster.status(1).get("coding", {}).get("coded_bytes")

    def wait_for_slow_folders(self):
        wait_until("each slow folder has its copy", lambda: min(self.of_each_node("block_slow_bytes")) >= SLOW_BYTES)

    def check(self, k):
        for key, body in self.bodies.items():
            is_same = served(self.cluster.client(k, timeout=60).get_object, Bucket=self.bucket, Key=key)["Body"].read() == body
            assert is_same, f"{key} through node {k}"


class Events:
    """A webhook has refused one event and is away for the others. Nobody has read the queue."""

    def __init__(self, cluster, hook):
        self.hook, self.bucket = hook, cluster.bucket()
        self.target = ask(cluster, "event", "target", "add", "hook", "--webhook", hook.url, "--owner", "main")
        cluster.s3.put_bucket_notification_configuration(Bucket=self.bucket, NotificationConfiguration={"QueueConfigurations": [
            {"Id": "all", "QueueArn": self.target["arn"], "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]}]})
        hook.refuses = {"refused"}
        cluster.s3.put_object(Bucket=self.bucket, Key="refused", Body=b"x")
        wait_until("the event is put aside", lambda: ask(cluster, "event", "list", "hook")[0]["aside"])
        hook.away = True
        cluster.s3.delete_object(Bucket=self.bucket, Key="deleted")
        self.queued = cluster.bucket(versions=False)
        self.sqs, self.queue = cluster.queue_for(self.queued, "s3:ObjectCreated:*")
        for bucket in (self.bucket, self.queued):
            for key in WAITING:
                cluster.s3.put_object(Bucket=bucket, Key=key, Body=b"x")


class Link:
    """It had caught up when its line was cut. Changes of all kinds wait."""

    def __init__(self, cluster, other, line):
        self.line, self.bucket = line, cluster.bucket()
        s3, of = cluster.s3, {"Bucket": self.bucket}
        self.name = cluster.add(line.url, other.accept(self.bucket), self.bucket, "--mirror", "--bandwidth", "800Mbit")
        sent = {key: s3.put_object(Key=key, Body=b"sent", **of)["VersionId"] for key in ("rewritten", "tagged", "deleted", "removed")}
        become_equal(lambda: versions(s3, self.bucket), lambda: versions(other.s3, self.bucket))
        cluster.catch_up(self.name)
        line.cut()
        s3.put_object(Key="rewritten", Body=os.urandom(200_000), **of)
        set_tags(s3, self.bucket, "tagged", later="yes")
        s3.delete_object(Key="deleted", **of)
        s3.delete_object(Key="removed", VersionId=sent["removed"], **of)
        put_in_parts(s3, self.bucket, "parts", [5 * MIB, 1000])


class Import:
    """It is switched and paused, with bodies in the old store. Its line is cut, and a write waits for the way back."""

    def __init__(self, cluster, other, line):
        self.line, self.bucket = line, other.bucket()
        for n in range(12):
            other.s3.put_object(Bucket=self.bucket, Key=f"far-{n % 8}", Body=os.urandom(MIB + n), Tagging=f"n={n}")
        other.s3.delete_object(Bucket=self.bucket, Key="far-0")
        old = types.SimpleNamespace(kind="s3", url=line.url, key=other.key, ca=None)
        cluster.begin(old, "--bucket", self.bucket, "--bandwidth", "10KB")
        cluster.switch()
        cluster.imports("pause")
        self.s3 = cluster.s3_of(other.key)
        self.held = versions(other.s3, self.bucket)
        line.cut()
        self.s3.put_object(Bucket=self.bucket, Key="written-here", Body=b"goes back")
        cluster.reach("bodies are still to come", lambda now: now["counted"] and now["far_versions"] > 0)


@pytest.fixture(scope="module", params=[one for one in TRIED if one["level"] >= FIRST_LEVEL], ids=name_of)
def old_program(request):
    return built(request.param["commit"])


@pytest.fixture(scope="module")
def other(old_program):
    """The other side of the link, and the old store of the import. It is not upgraded."""
    made = Site("old-work-other", nodes=1)
    made.program = old_program
    try:
        yield made.up(old_program)
    finally:
        made.down()


@pytest.fixture(scope="module")
def upgraded(request, old_program, other):
    """A cluster of this tree's nodes on the folders of an old one, with the work that the old one left."""
    for cluster in running(request, Importer("old-work", settings=['reclaim_delay = "10s"']), covey=old_program):
        cluster.program = old_program
        cluster.tool("down")
        for k in cluster.nodes:
            folder = os.path.join(cluster.dir, f"node{k}")
            set_lines(os.path.join(folder, "covey.toml"), data_dirs=f'["{folder}/data", {{ path = "{folder}/usb", tier = "slow" }}]')
        cluster.up(old_program).wait_healthy()
        with contextlib.ExitStack() as stack:
            hook, *lines = (stack.enter_context(contextlib.closing(one)) for one in (Hook(), Line(other.s3_ports), Line(other.s3_ports)))
            cluster.old = types.SimpleNamespace(forms=Forms(cluster), events=Events(cluster, hook), link=Link(cluster, other, lines[0]),
                                                moved=Import(cluster, other, lines[1]))
            cluster.wait_healthy()
            cluster.before = state_with_settings(cluster, 1)
            cluster.tool("down")
            cluster.program = None
            cluster.up().wait_healthy()
            # A version is PENDING until its partition's holder has read the event stream again.
            wait_until("the replication statuses are known", lambda cluster=cluster: not any(
                "'COMPLETED' became 'PENDING'" in one for one in changes(cluster.before, state_with_settings(cluster, 1))))
            cluster.after = {k: state_with_settings(cluster, k) for k in cluster.nodes}  # the tests let the work go on
            yield cluster


def test_all_opens_whole(upgraded):
    assert [len(upgraded.before[f"covey {command}"]) for command in SETTINGS] == [2, 2, 1, 1]  # the way back is a link, too
    for k, after in upgraded.after.items():
        changed = changes(upgraded.before, after)
        assert not changed, "\n".join([f"through node {k}:", *changed])


def test_events_that_waited_reach_the_webhook(upgraded):
    events = upgraded.old.events
    hook = events.hook
    assert not hook.keys()
    wait_until("the refused event is listed", lambda: [one["key"] for one in ask(upgraded, "event", "list", "hook")[0]["aside"]] == ["refused"])
    hook.refuses, hook.away = set(), False
    ask(upgraded, "event", "retry", "hook")
    upgraded.s3.put_object(Bucket=events.bucket, Key="new", Body=b"x")
    hook.wait_for([*WAITING, "refused", "new"])
    hook.wait_for(["deleted"], "ObjectRemoved:DeleteMarkerCreated")
    assert all(is_signed(request, events.target["signing_key"]) for request in hook.requests)


def test_events_that_waited_are_in_the_queue(upgraded):
    events, told = upgraded.old.events, set()

    def has_all():
        for message in events.sqs.receive_message(QueueUrl=events.queue, WaitTimeSeconds=1, MaxNumberOfMessages=10).get("Messages", []):
            told.update(record["s3"]["object"]["key"] for record in json.loads(message["Body"]).get("Records", []))
        return len(told) >= len(WAITING)

    wait_until("all events are read", has_all)
    assert told == set(WAITING)


def test_the_link_sends_what_waited(upgraded, other):
    link = upgraded.old.link
    wait_until("the changes count as waiting", lambda: upgraded.report(link.name).get("waiting"))
    assert not has(other.s3, link.bucket, "parts")
    link.line.mend()
    upgraded.link("retry", link.name)
    assert len(become_equal(lambda: versions(upgraded.s3, link.bucket), lambda: versions(other.s3, link.bucket))) == 6
    upgraded.catch_up(link.name)
    assert upgraded.check(link.name).returncode == 0


def test_the_import_reads_from_the_old_store_and_can_be_finished(upgraded, other):
    moved = upgraded.old.moved

    def imported():
        return [version for version in versions(moved.s3, moved.bucket) if version[0] != "written-here"]

    upgraded.reach("bodies are still to come", lambda now: now["counted"] and now["far_versions"] > 0)
    assert not has(other.s3, moved.bucket, "written-here")
    moved.line.mend()
    assert imported() == moved.held
    upgraded.imports("set", "--bandwidth", "unlimited", "--fast")
    upgraded.imports("resume")
    wait_until("the write has gone back", lambda: has(other.s3, moved.bucket, "written-here"))
    upgraded.finish()
    moved.line.cut()
    assert imported() == moved.held


def test_coded_objects_are_read_without_any_one_node_and_become_copies_again(upgraded):
    forms = upgraded.old.forms
    forms.wait_for_slow_folders()
    wait_until("the object counts as coded", forms.coded_bytes)
    for k in upgraded.nodes:
        upgraded.kill(k)
        forms.check(k % 3 + 1)
        upgraded.heal()
    while_coded = forms.used_bytes()
    ask(upgraded, "class", "set", "STANDARD_IA", "--copies")
    wait_until("the copies are back", lambda: forms.used_bytes() > while_coded + CODED_BYTES and forms.coded_bytes() == 0)
    forms.check(1)


def test_the_old_release_tells_the_changes_and_keeps_the_default_retentions_of_this_one(old_program, other):
    """It sends to this release, is sent to, and in the end runs on this release's folders."""
    with contextlib.ExitStack() as stack:
        hook, site = stack.enter_context(contextlib.closing(Hook())), Site("old-work-back", nodes=1)
        stack.callback(site.down)
        # It founds the cluster: there is a way back only while the level is its own.
        site.program = old_program
        site.up(old_program)
        site.tool("down")
        site.program = None
        site.up()
        sent, locked = site.bucket(versions=False), other.bucket()
        key = site.accept(locked, "--lock")
        site.s3.put_object_lock_configuration(Bucket=locked, ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}})
        replica = {"Bucket": locked, "Key": "k", "VersionId": other.s3.put_object(Bucket=locked, Key="k", Body=b"x")["VersionId"]}
        site.s3.put_object(Bucket=sent, Key="null", Body=b"x")
        links = {other: other.add(site.endpoint(1), key, locked), site: site.add(other.endpoint(1), other.accept(sent), sent)}
        for source, link in links.items():
            source.catch_up(link)
            assert source.check(link).returncode == 0
            source.link("remove", link, "--yes")

        bucket = site.bucket(versions=False)
        arn = ask(site, "event", "target", "add", "hook", "--webhook", hook.url, "--all-owners")["arn"]
        site.s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={"QueueConfigurations": [
            {"QueueArn": arn, "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectTagging:*"]}]})
        hook.away = True
        site.s3.put_object(Bucket=bucket, Key="k", Body=b"x")
        site.s3.delete_object_tagging(Bucket=bucket, Key="k")
        site.s3.delete_object(Bucket=bucket, Key="k")
        site.tool("down")
        site.program, hook.away = old_program, False
        site.up(old_program)
        for name in ("ObjectCreated:Put", "ObjectTagging:Delete", "ObjectRemoved:Delete"):
            hook.wait_for(["k"], name)
        assert site.s3.get_object_retention(**replica)["Retention"]["Mode"] == "COMPLIANCE"
        with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied"):
            site.s3.delete_object(**replica)
