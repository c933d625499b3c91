"""`check` and `finish` do not trust the listing that the import has copied, and the switch does not trust every stream of events."""
import json
import os
import re
import subprocess
import time

import pytest

from holdings import listed
from local import SETTLES_WITHIN_S, TREE, wait_until
from old_stores import Minio, program
from proxy import Proxy, Request, hiding


@pytest.fixture
def proxy(minio):
    with Proxy(minio) as made:
        yield made


def put(s3, bucket, *keys):
    for key in keys:
        s3.put_object(Bucket=bucket, Key=key, Body=key.encode())


def keys_here(cluster, old, bucket):
    return [version.key for version in listed(cluster.s3_of(old.key), bucket)]


def copy_here(cluster, old, bucket, key):
    cluster.s3_of(old.key).put_object(Bucket=bucket, Key=key, Body=old.s3.get_object(Bucket=bucket, Key=key)["Body"].read())


@pytest.mark.parametrize("versions", [False, True])
def test_an_object_that_one_listing_holds_back_stops_check_and_finish(single, minio, proxy, versions):
    bucket = minio.bucket(versions)
    put(minio.s3, bucket, "a", "held", "z")
    proxy.answer = hiding("held", "versions" if versions else "list-type")
    single.begin(proxy, "--fast", "--no-way-back", kind="s3")
    single.switch()
    assert keys_here(single, minio, bucket) == ["a", "z"]
    said = single.refusal_of("check")
    assert f"{bucket}/held: missing from this cluster" in said and "1 difference" in said and "no differences" not in said
    said = single.refusal_of("finish", "--yes")
    assert f"{bucket}/held" in said and "Copy those objects" in said and "--force" in said

    proxy.answer = Request.forward
    copy_here(single, minio, bucket, "held")
    assert "no differences" in single.imports("check")
    single.finish()


@pytest.mark.parametrize("options", [[], ["--no-way-back"]])
def test_finish_tells_what_clients_have_deleted_from_what_never_came(single, minio, proxy, options):
    bucket = minio.bucket()
    put(minio.s3, bucket, "deleted", "held", "kept")
    proxy.answer = hiding("held", "list-type")
    single.begin(proxy, "--fast", *options, kind="s3")
    single.switch()
    proxy.answer = Request.forward
    single.s3_of(minio.key).delete_object(Bucket=bucket, Key="deleted")
    assert ": missing from this cluster" in single.refusal_of("finish", "--yes")
    minio.s3.delete_object(Bucket=bucket, Key="held")
    single.finish()
    assert keys_here(single, minio, bucket) == ["kept"]


def test_check_says_what_was_a_sample_and_all_finds_each_difference(single, minio):
    bucket, keys = minio.bucket(lock=True), [f"k{n:02}" for n in range(50)]
    put(minio.s3, bucket, *keys)
    minio.s3.delete_object(Bucket=bucket, Key="k49")
    single.begin(minio, "--fast", "--no-way-back")
    single.switch()
    single.wait_for_bodies()
    said = single.imports("check")
    assert re.search(r"legal holds +a sample of 16 versions\n.*of data +a sample of 16 versions\nRun `covey import check --all`", said), said
    sample = json.loads(single.imports("check", "--json"))
    assert [sample[name] for name in ("compared", "details", "bodies", "unsampled")] == [51, 16, 16, 34]
    said = single.imports("check", "--all")
    assert re.search(r"legal holds +50 versions\n", said) and "sample" not in said and "delete markers" in said, said

    # Tags that a client has changed here are no difference, and do not count as compared.
    single.s3_of(minio.key).put_object_tagging(Bucket=bucket, Key="k00", Tagging={"TagSet": [{"Key": "set", "Value": "here"}]})
    minio.s3.put_object_tagging(Bucket=bucket, Key="k11", Tagging={"TagSet": [{"Key": "set", "Value": "there"}]})
    minio.s3.put_object_legal_hold(Bucket=bucket, Key="k22", LegalHold={"Status": "ON"})
    minio.s3.put_object_retention(Bucket=bucket, Key="k33", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": "2090-01-01T00:00:00Z"})
    done = single.try_import("check", "--all", "--json")
    found = json.loads(done.stdout)
    assert (done.returncode, found["details"], found["unsampled"]) == (1, 49, 0)
    assert sorted(one["key"] for one in found["differences"]) == ["k11", "k22", "k33"]
    assert "after comparing keys, sizes and ETags" in single.imports("finish", "--yes")


@pytest.mark.long
def test_without_the_old_store_only_force_finishes(single, minio):
    bucket = minio.bucket()
    put(minio.s3, bucket, "k")
    single.begin(minio, "--fast")
    single.switch()
    single.wait_for_bodies()
    minio.kill()
    assert "use --force to skip the comparison" in single.refusal_of("finish", "--yes")
    assert "finished without a comparison" in single.imports("finish", "--yes", "--force")
    assert keys_here(single, minio, bucket) == ["k"]


def fill_hidden(minio):
    plain, versioned = minio.bucket(), minio.bucket(versions=True)
    put(minio.s3, plain, "report/page1", "report", "reports/seen")
    put(minio.s3, versioned, "x")
    minio.s3.delete_object(Bucket=versioned, Key="x")
    put(minio.s3, versioned, "x/y")
    return plain, versioned


def test_the_survey_names_hidden_objects_and_the_manual_finds_them(single, minio):
    plain, versioned = fill_hidden(minio)
    for kind in ("minio", "s3"):
        assert '"Hidden objects" in docs/guide/migration.md' in single.begin(minio, "--dry-run", kind=kind)
    with open(os.path.join(TREE, "docs", "guide", "migration.md")) as f:
        command = re.search(r"^    (find .*xl\.meta.*\n(?:      .*\n)*)", f.read(), re.MULTILINE)[1]
    found = subprocess.run(command, shell=True, cwd=os.path.join(minio.dir, "data"), text=True, capture_output=True, check=True)
    assert sorted(found.stdout.splitlines()) == sorted([f"{plain}/report/page1", f"{versioned}/x/y"])


@pytest.mark.long
def test_the_count_of_minio_shows_hidden_objects(single, minio):
    def survey_has_both():
        return len(re.findall(r"MinIO reports (3 keys but lists only 2|2 keys but lists only 1)", single.begin(minio, "--dry-run"))) == 2

    plain, versioned = fill_hidden(minio)
    wait_until("MinIO has counted", survey_has_both, seconds=10 * SETTLES_WITHIN_S, pause=5)
    single.begin(minio, "--fast")
    single.switch()
    single.wait_for_bodies()
    differences = json.loads(single.try_import("check", "--json").stdout)["differences"]
    assert sorted(one["bucket"] for one in differences if "the source store reports" in one["what"]) == sorted([plain, versioned])
    assert "Hidden objects" in single.refusal_of("finish", "--yes")

    copy_here(single, minio, plain, "report/page1")
    copy_here(single, minio, versioned, "x/y")
    # MinIO's count still has this key for a while.
    single.s3_of(minio.key).delete_object(Bucket=plain, Key="reports/seen")
    wait_until("the way back has caught up", lambda: single.progress()["way_back"]["waiting"] == 0)
    single.finish()


@pytest.mark.parametrize("versions", [False, True])
def test_a_key_that_minio_begins_to_hide_stays(single, minio, versions):
    bucket = minio.bucket(versions)
    put(minio.s3, bucket, "report/page1", "report/deleted")
    single.begin(minio, "--fast")
    single.wait_for_names()
    minio.s3.delete_object(Bucket=bucket, Key="report/deleted", VersionId=listed(minio.s3, bucket)[0].id)
    put(minio.s3, bucket, "report")
    if versions:
        assert "failed to import" in single.refusal_of("switch", "--yes")
        [failed] = single.progress()["some_failed"]
        assert failed["key"] == "report/page1" and "Hidden objects" in failed["error"]
    single.switch("--force")
    assert keys_here(single, minio, bucket) == ["report", "report/page1"]


def list_slowly(request):
    """A listing that takes under 2 s is made at every switch."""
    if "list-type" in request.query and "prefix" not in request.query:
        time.sleep(2.5)
    return request.forward()


class TwoServers(Minio):
    """A MinIO of two servers with two drives each. Clients reach the first."""

    def __init__(self):
        super().__init__()
        self.env["MINIO_CI_CD"] = "1"  # the drives may be folders of the root file system
        self.second = None

    def command(self, server=0):
        drives = [f"http://127.0.0.1:{self.port + k}{self.dir}/drive-{k}-{n}" for k in (0, 1) for n in (0, 1)]
        return [*super().command()[:-2], f"127.0.0.1:{self.port + server}", *drives]

    def start(self):
        # In a container, MinIO has to be told which address on 127.0.0.1 is its own.
        self.env["_MINIO_SERVER_LOCAL"] = f"127.0.0.1:{self.port}"
        self.second = subprocess.Popen(self.command(1), env=self.env | {"_MINIO_SERVER_LOCAL": f"127.0.0.1:{self.port + 1}"}, cwd=self.dir,
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        super().start()

    def kill(self):
        super().kill()
        if self.second:
            self.second.kill()
            self.second.wait()


@pytest.mark.long
def test_a_minio_of_several_servers_is_listed_at_the_switch(single, minio):
    assert "several servers" not in single.begin(minio, "--dry-run")
    with TwoServers() as old, Proxy(old) as proxy:
        bucket = wait_until("both servers work", old.bucket)
        put(old.s3, bucket, "early")
        wait_until("the survey names the servers", lambda: "several servers" in single.try_begin(old, "--dry-run").stdout)
        proxy.answer, proxy.seems_quiet = list_slowly, True
        single.begin(proxy, "--fast")
        following = single.wait_for_names()["following"]
        # The write comes after the listing that prepares the switch, and its event is dropped.
        host = old.url.replace("://", f"://{old.key['access_key']}:{old.key['secret_key']}@")
        single.imports("switch", "--run", f"echo late | HOME={old.dir} MC_HOST_old={host} {program('mc')} pipe old/{bucket}/late")
        assert keys_here(single, old, bucket) == ["early", "late"]
        assert not following
