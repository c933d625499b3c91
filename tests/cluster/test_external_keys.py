"""Keys that only a key management service can open: with it, without it, and with one that hangs or refuses."""
import itertools
import json
import os

import botocore.exceptions
import pytest

from key_service import TOKEN, KeyService
from local import LocalCluster, status_of, wait_until
from process import OwnNode, set_lines
from test_encryption import found

pytestmark = pytest.mark.long
WORD = b"under-an-external-key-" * 3000
PHOTOS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "photos"}
numbers = itertools.count(1)
PATIENT, BRIEF = 1, 3  # nodes: how long a key serves there


@pytest.fixture(scope="module")
def service():
    made = KeyService()
    yield made
    made.close()


@pytest.fixture(scope="module")
def cluster(request, service, tmp_path_factory):
    token = tmp_path_factory.mktemp("token") / "token"
    token.write_text(TOKEN + "\n")
    made = LocalCluster("external-keys", settings=[f'kms_url = "{service.url}"', f'kms_token_file = "{token}"', 'kms_cache = "24h"'])
    request.module.running_cluster = made
    try:
        made.up().wait_healthy()
        made.kill(BRIEF)
        set_lines(os.path.join(made.dir, f"node{BRIEF}", "covey.toml"), kms_cache='"1s"')
        made.start(BRIEF)
        made.wait_healthy()
        created = made.covey(PATIENT, "kms", "create", "photos", "--external")
        assert created.returncode == 0, created.stderr
        yield made
    finally:
        made.down()


@pytest.fixture
def filled(cluster, service):
    """A bucket with an object under the external key and one that is not; every node has read both."""
    service.refuses = False
    service.answers.set()
    if not service.server:
        service.start()
    cluster.wait_healthy()
    s3, name = cluster.client(PATIENT), f"external-{next(numbers)}"
    s3.create_bucket(Bucket=name)
    s3.put_object(Bucket=name, Key="photo", Body=WORD, **PHOTOS)
    s3.put_object(Bucket=name, Key="plain", Body=b"plain")
    for k in cluster.nodes:
        wait_until(f"node {k} reads", lambda k=k: read(cluster, k, name) == WORD)
    return name


def read(cluster, k, bucket, key="photo"):
    return cluster.client(k, timeout=60).get_object(Bucket=bucket, Key=key)["Body"].read()


def refusal(cluster, k, bucket):
    """The message of a 503; None while the object is read."""
    try:
        read(cluster, k, bucket)
    except botocore.exceptions.ClientError as e:
        assert (status_of(e), e.response["Error"]["Code"]) == (503, "ServiceUnavailable"), e
        return e.response["Error"]["Message"]
    return None


def problem(cluster, kind):
    return wait_until(f"node {BRIEF} tells of {kind}", lambda: cluster.problems(BRIEF).get(kind))


@pytest.mark.parametrize("how", ["dies", "hangs"])
def test_without_the_service_a_key_serves_for_its_time(cluster, service, filled, how):
    service.die() if how == "dies" else service.answers.clear()
    said = wait_until("a key has had its time", lambda: refusal(cluster, BRIEF, filled))
    assert "'photos' is not responding" in said
    with pytest.raises(botocore.exceptions.ClientError) as e:
        cluster.client(BRIEF, timeout=60).put_object(Bucket=filled, Key="new", Body=b"x", **PHOTOS)
    assert status_of(e.value) == 503
    told = problem(cluster, "kms-away")
    assert told["severity"] == "broken" and service.url in told["what"] and "photos" in told["means"] and told["next"]

    assert read(cluster, PATIENT, filled) == WORD, "there the key has a day"
    cluster.client(PATIENT).put_object(Bucket=filled, Key="new", Body=b"new", **PHOTOS)
    for k in cluster.nodes:
        assert read(cluster, k, filled, "plain") == b"plain"

    service.start() if how == "dies" else service.answers.set()
    wait_until("the service is back", lambda: read(cluster, BRIEF, filled, "new") == b"new")
    wait_until("nothing is wrong any more", lambda: "kms-away" not in cluster.problems(BRIEF))


def test_a_service_that_refuses_is_told_apart(cluster, service, filled):
    service.refuses = True
    said = wait_until("a key has had its time", lambda: refusal(cluster, BRIEF, filled))
    assert "failed to decrypt the encryption key 'photos'" in said
    told = problem(cluster, "kms-refuses")
    assert "permission denied" in told["what"] and "token" in told["what"]
    refused = cluster.covey(BRIEF, "kms", "rotate", "photos")
    assert refused.returncode != 0 and "permission denied" in refused.stderr
    service.refuses = False
    service.names.remove("photos")  # a new key of that name would open nothing
    wait_until("it says what to do", lambda: "restore it from a backup" in problem(cluster, "kms-refuses")["what"])
    service.names.add("photos")
    wait_until("it may again", lambda: refusal(cluster, BRIEF, filled) is None)


def test_keys_are_rotated_and_listed(cluster, service, filled):
    assert cluster.covey(2, "kms", "rotate", "photos").returncode == 0
    cluster.client(2).put_object(Bucket=filled, Key="later", Body=b"later", **PHOTOS)
    assert read(cluster, BRIEF, filled) == WORD and read(cluster, BRIEF, filled, "later") == b"later"
    cluster.client(2).copy_object(Bucket=filled, Key="copy", CopySource=f"{filled}/photo", ServerSideEncryption="AES256")
    assert read(cluster, PATIENT, filled, "copy") == WORD
    assert "enabled, external" in cluster.covey(2, "kms", "list").stdout
    unknown = cluster.covey(2, "kms", "create", "holidays", "--external")
    assert unknown.returncode != 0 and "vault write -f transit/keys/holidays" in unknown.stderr
    other = cluster.covey(2, "kms", "create", "holidays", "--external=photos")
    assert other.returncode == 0 and "enabled, external: photos" in cluster.covey(2, "kms", "list").stdout
    assert cluster.covey(2, "kms", "delete", "holidays").returncode == 0
    assert service.renewed > 0


def test_disks_and_the_secret_open_nothing(cluster, service, filled):
    """All that a thief has: the disks, the cluster's secret, and no service."""
    service.die()
    cluster.kill_all()
    keys = [key.encode() for key in service.made.values()]
    for k in cluster.nodes:
        assert found(os.path.join(cluster.dir, f"node{k}"), [WORD[:60], *keys]) == set()
    cluster.start_together(cluster.nodes)
    for k in cluster.nodes:
        assert wait_until(f"node {k} refuses", lambda k=k: refusal(cluster, k, filled))
        wait_until(f"node {k} has the others", lambda k=k: read(cluster, k, filled, "plain") == b"plain")


def own_node(folder, service):
    (folder / "token").write_text(TOKEN)
    return OwnNode(folder / "node", kms_url=f'"{service.url}"', kms_token_file=f'"{folder}/token"')


def kinds(node):
    return {problem["kind"]: problem for problem in json.loads(node.covey("status", "--json").stdout)["problems"]}


def test_a_token_is_renewed_although_no_key_is_in_use_and_who_cannot_is_told(tmp_path):
    service = KeyService(engine="team/transit")
    with own_node(tmp_path, service) as node:
        try:
            node.start()
            wait_until("the token is renewed", lambda: service.renewed > 0)
            service.renewable = False
            (tmp_path / "token").write_text(TOKEN + "\n")  # written anew, as an agent does
            told = wait_until("status tells it", lambda: kinds(node).get("kms-unknown"))
            assert "lease is not renewable" in told["what"] and "vault token create" in told["next"][0]
            unknown = node.covey("kms", "create", "holidays", "--external")
            assert "vault write -f team/transit/keys/holidays" in unknown.stderr
            service.engine = "elsewhere"
            lost = node.covey("kms", "create", "photos", "--external")
            assert lost.returncode != 0 and "including its mount path" in lost.stderr
        finally:
            service.close()


def test_a_standby_leads_to_the_active_node(tmp_path):
    active, standby = KeyService(), KeyService()
    standby.active = active
    with own_node(tmp_path, standby) as node:
        try:
            s3 = node.start().client(node.new_key("anna"))
            made = node.covey("kms", "create", "photos", "--external")
            assert made.returncode == 0, made.stderr
            s3.create_bucket(Bucket="bbb")
            s3.put_object(Bucket="bbb", Key="photo", Body=WORD, **PHOTOS)
            assert s3.get_object(Bucket="bbb", Key="photo")["Body"].read() == WORD
            active.active = standby  # in a circle: nobody is active
            refused = node.covey("kms", "rotate", "photos")
            assert refused.returncode != 0 and "returned status 307" in refused.stderr and "backup" not in refused.stderr
        finally:
            active.close()
            standby.close()


def test_kes(tmp_path):
    (tmp_path / "tls").mkdir()
    service = KeyService(tls=str(tmp_path / "tls"))
    known_by = {"kms_certificate": f'"{service.tls["client"]}.crt"', "kms_key": f'"{service.tls["client"]}.key"'}
    with OwnNode(tmp_path / "node", kms_url=f'"{service.url}"', kms_ca=f'"{service.tls["service"]}.crt"', **known_by) as node:
        try:
            s3 = node.start().client(node.new_key("anna"))
            unknown = node.covey("kms", "create", "holidays", "--external")
            assert unknown.returncode != 0 and "kes key create holidays" in unknown.stderr
            made = node.covey("kms", "create", "photos", "--external")
            assert made.returncode == 0, made.stderr
            s3.create_bucket(Bucket="bbb")
            s3.put_object(Bucket="bbb", Key="photo", Body=WORD, **PHOTOS)
            assert node.stop() == 0
            node.start()
            assert s3.get_object(Bucket="bbb", Key="photo")["Body"].read() == WORD
            told = wait_until("it is told that the certificate ends in two days", lambda: kinds(node).get("kms-unknown"))
            assert "client.crt" in told["what"]
            node.stop()
            set_lines(node.config, kms_ca=f'"{service.tls["client"]}.crt"')  # another's: whoever answers is not trusted
            node.start()
            with pytest.raises(botocore.exceptions.ClientError) as e:
                s3.get_object(Bucket="bbb", Key="photo")
            assert status_of(e.value) == 503
        finally:
            service.close()
