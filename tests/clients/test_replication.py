"""Rules for replication, as boto3, mc and OpenTofu write them. The link leads to the same cluster."""
import collections
import itertools
import json
import os

import botocore.exceptions
import pytest

from local import wait_until
from rig import HERE, refused
from test_mc import mc, plain  # noqa: F401
from test_tofu import PLUGINS, folder, init, nothing_to_do, tofu  # noqa: F401

numbers = itertools.count(1)
Pair = collections.namedtuple("Pair", "link here there")


def covey(cluster, *words):
    done = cluster.covey(1, *words)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.fixture
def pair(cluster, nodes, home):
    """Two buckets with versions, and a link that has no rules yet."""
    number, s3 = next(numbers), nodes.boto3()
    made = Pair(f"link{number}", f"here-{number}", f"there-{number}")
    for name in made[1:]:
        s3.create_bucket(Bucket=name)
        s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
    (home / "secret").touch(0o600)
    (home / "secret").write_text(nodes.secret)
    covey(cluster, "link", "add", made.link, nodes.next(), "--key", nodes.access, "--secret-file", str(home / "secret"), "--all-owners")
    yield made
    covey(cluster, "link", "remove", made.link, "--yes")


def arrives(nodes, pair, key):
    """What the replica of a new object looks like."""
    s3 = nodes.boto3()
    version = s3.put_object(Bucket=pair.here, Key=key, Body=b"x")["VersionId"]
    wait_until(f"{key} is sent", lambda: s3.head_object(Bucket=pair.here, Key=key).get("ReplicationStatus") == "COMPLETED")
    return s3.head_object(Bucket=pair.there, Key=key, VersionId=version)


def has_no_rules(nodes, pair):
    with pytest.raises(botocore.exceptions.ClientError, match="ReplicationConfigurationNotFoundError"):
        nodes.boto3().get_bucket_replication(Bucket=pair.here)


def test_boto3(nodes, pair):
    rules = {"Role": "", "Rules": [{"ID": "r", "Prefix": "in/", "Status": "Enabled", "Destination": {"Bucket": f"arn:aws:s3:::{pair.there}"}}]}
    nodes.boto3().put_bucket_replication(Bucket=pair.here, ReplicationConfiguration=rules)
    assert nodes.boto3().get_bucket_replication(Bucket=pair.here)["ReplicationConfiguration"] == rules
    assert arrives(nodes, pair, "in/a b+ü")["ReplicationStatus"] == "REPLICA"
    nodes.boto3().delete_bucket_replication(Bucket=pair.here)
    has_no_rules(nodes, pair)


def test_mc(mc, plain, cluster, nodes, pair):  # noqa: F811
    target = f"covey/{pair.here}"
    covey(cluster, "link", "set", pair.link, "--bucket", f"{pair.here}={pair.there}", "--prefix", "a/", "--prefix", "b/", "--mirror", "--yes")

    def rules():
        return [line["rule"] for line in mc("replicate", "ls", target)]

    first, second = rules()
    assert (first["Filter"]["Prefix"], first["DeleteReplication"]) == ("a/", {"Status": "Enabled"})
    exported = plain("replicate", "export", target)
    mc("replicate", "rm", target, "--all", "--force")
    has_no_rules(nodes, pair)
    mc("replicate", "import", target, input=exported)
    assert json.loads(plain("replicate", "export", target)) == json.loads(exported)

    mc("replicate", "update", f"{target}/c/", "--id", second["ID"], "--storage-class", "STANDARD_IA", "--replicate", "existing-objects")
    mc("replicate", "rm", target, "--id", first["ID"])
    left, = rules()
    assert (left["Filter"]["And"]["Prefix"], left["DeleteReplication"]) == ("c/", {"Status": "Disabled"})
    assert arrives(nodes, pair, "c/k")["StorageClass"] == "STANDARD_IA"
    assert mc("stat", f"{target}/c/k")[0]["replicationStatus"] == "COMPLETED"


def test_mc_is_told_what_does_the_rest(plain, nodes, pair):  # noqa: F811
    target = f"covey/{pair.here}"
    arn = f"arn:covey:s3::{pair.link}:{pair.there}"
    assert "covey link add" in plain("replicate", "add", target, "--remote-bucket", f"covey/{pair.there}", by=refused)
    assert "covey link status" in plain("replicate", "status", target, by=refused)
    assert "covey link resync" in plain("replicate", "resync", "start", target, "--remote-bucket", arn, by=refused)


def test_tofu(tofu, nodes, folder, bucket, pair):  # noqa: F811
    if not os.path.isdir(PLUGINS):
        pytest.skip("the aws provider is not installed (tests/clients/install says why)")
    with open(os.path.join(HERE, "tofu", "replication.tf")) as source:
        (folder / "main.tf").write_text(source.read())
    init(tofu, bucket)
    for prefix in ("old/", "in/"):
        tofu("apply", "-auto-approve", prefix=prefix, **pair._asdict())
        tofu("plan", "-detailed-exitcode", by=nothing_to_do, prefix=prefix, **pair._asdict())
    assert arrives(nodes, pair, "in/k")["StorageClass"] == "STANDARD_IA"
    tofu("destroy", "-auto-approve", prefix=prefix, **pair._asdict())
    has_no_rules(nodes, pair)
