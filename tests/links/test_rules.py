"""What a link makes of the other bucket's retention, of files that both sides had before, and of tags that change while a version waits."""
import datetime
import os

import botocore.exceptions
import pytest

from local import wait_until
from sites import MIB, become_equal, has, listed_versions, objects, set_tags

ALARM = "kind=alarm"


def in_days(days):
    return datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=days)


def switch_versions_on(site, bucket):
    site.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})


def is_clean(site, link):
    found = site.check(link)
    assert found.returncode == 0, found.stdout + found.stderr
    return True


def remove_and_tell(site, link, **version):
    before = site.catch_up(link)["sent"]
    site.s3.delete_object(**version)
    wait_until("the removal is told", lambda: site.report(link)["sent"] > before)


@pytest.mark.parametrize("mode", ["COMPLIANCE", "GOVERNANCE"])
def test_a_replica_gets_the_default_retention_and_a_mirror_cannot_remove_it(edge, core, mode):
    bucket = edge.bucket(lock=True)
    key = core.accept(bucket, "--lock")
    core.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={
        "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": mode, "Days": 30}}})
    link, own = edge.add(core.endpoint(1), key, bucket, "--mirror"), in_days(2)
    made = {name: {"Bucket": bucket, "Key": name, "VersionId": edge.s3.put_object(Bucket=bucket, Key=name, **options)["VersionId"]}
            for name, options in {"small": {"Body": b"x"}, "large": {"Body": os.urandom(3 * MIB)},
                                  "own": {"Body": b"x", "ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": own}}.items()}
    become_equal(lambda: listed_versions(edge.s3, bucket), lambda: listed_versions(core.s3, bucket))
    assert core.s3.get_object_retention(**made["own"])["Retention"] == {"Mode": "GOVERNANCE", "RetainUntilDate": own}
    edge.catch_up(link)
    assert is_clean(edge, link)

    edge.s3.put_object_retention(**made["large"], Retention={"Mode": "GOVERNANCE", "RetainUntilDate": in_days(1)})
    for version in made.values():
        remove_and_tell(edge, link, **version, BypassGovernanceRetention=True)
    edge.catch_up(link)
    assert [version[0] for version in listed_versions(core.s3, bucket)] == ["large", "small"]
    for name in ("small", "large"):
        retention = core.s3.get_object_retention(**made[name])["Retention"]
        assert retention["Mode"] == mode and in_days(29) < retention["RetainUntilDate"] < in_days(31)
        with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied"):
            core.s3.delete_object(**made[name])
    assert is_clean(edge, link)


def seeded(edge, core, files):
    bucket = edge.bucket(versions=False)
    core.s3.create_bucket(Bucket=bucket)
    for site in (edge, core):
        for key, options in files(site).items():
            site.s3.put_object(Bucket=bucket, Key=key, **options)
        switch_versions_on(site, bucket)
    return bucket


def test_equal_files_from_before_the_link_count_as_sent_and_then_as_one_version(edge, core, line_to):
    bodies = {"large": os.urandom(3 * MIB), "empty": b"", "tagged": b"t", "removed": b"r"}
    bucket, line = seeded(edge, core, lambda _: {key: {"Body": body} for key, body in bodies.items()}), line_to(core)
    links = {edge: edge.add(line.url, core.accept(bucket), bucket, "--mirror"),
             core: core.add(edge.endpoint(1), edge.accept(bucket), bucket, "--mirror")}
    for site, link in links.items():
        site.catch_up(link)
        assert is_clean(site, link)
    assert line.out.bytes < MIB

    set_tags(edge.s3, bucket, "tagged", later="yes")
    core.s3.delete_object(Bucket=bucket, Key="removed", VersionId="null")
    now = become_equal(lambda: objects(edge.s3, bucket), lambda: objects(core.s3, bucket))
    assert sorted(now) == ["empty", "large", "tagged"] and now["tagged"]["tags"] == {"later": "yes"}
    assert len(listed_versions(edge.s3, bucket)) == len(listed_versions(core.s3, bucket)) == 3


def test_files_from_before_the_link_that_differ_are_named(edge, core):
    bucket = seeded(edge, core, lambda site: {"equal": {"Body": b"1"}, "bytes": {"Body": b"e" if site is edge else b"c"},
                                              "type": {"Body": b"1", "ContentType": "text/e" if site is edge else "text/c"}})
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket)
    edge.catch_up(link, failed=1)
    assert core.s3.get_object(Bucket=bucket, Key="bytes")["Body"].read() == b"c"
    found = edge.check(link)
    assert found.returncode == 1 and "bytes" in found.stdout and "metadata differs" in found.stdout and "equal" not in found.stdout


def test_check_names_a_key_that_was_undeleted_here_and_is_deleted_there(edge, core):
    bucket = edge.bucket()
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket)
    made = {key: [{"Bucket": bucket, "Key": key, "VersionId": change(Bucket=bucket, Key=key)["VersionId"]}
                  for change in (edge.s3.put_object, edge.s3.delete_object)] for key in ("undeleted", "expired", "rewritten")}
    edge.s3.put_object(Bucket=bucket, Key="rewritten")
    become_equal(lambda: listed_versions(edge.s3, bucket), lambda: listed_versions(core.s3, bucket))
    for version in (*made["expired"], made["rewritten"][1]):
        edge.s3.delete_object(**version)
    edge.catch_up(link)
    assert is_clean(edge, link)

    marker = made["undeleted"][1]
    edge.s3.delete_object(**marker)
    edge.catch_up(link)
    found = edge.check(link)
    assert found.returncode == 1 and "deleted only at the destination" in found.stdout and marker["VersionId"] in found.stdout
    core.s3.delete_object(**marker)
    assert is_clean(edge, link)


@pytest.mark.parametrize("plain", [False, True])
def test_a_version_that_has_matched_a_rule_goes_whatever_its_tags_become(edge, core, line_to, plain):
    bucket, line = edge.bucket(versions=not plain), line_to(core)
    if plain:
        core.s3.create_bucket(Bucket=bucket)
    link = edge.add(line.url, core.key if plain else core.accept(bucket), bucket, "--only-new", "--prefix", "none", *["--plain"] * plain)
    edge.s3.put_object(Bucket=bucket, Key="older", Tagging=ALARM)
    edge.catch_up(link)  # a change that still waits would be judged by the new rule
    edge.s3.put_bucket_replication(Bucket=bucket, ReplicationConfiguration={"Role": "", "Rules": [{
        "Status": "Enabled", "Priority": 1, "Filter": {"Tag": {"Key": "kind", "Value": "alarm"}},
        "DeleteMarkerReplication": {"Status": "Disabled"}, "Destination": {"Bucket": f"arn:covey:s3::{link}:{bucket}"}}]})
    edge.catch_up(link)
    edge.link("pause", link)
    line.cut()
    for key in ("retagged", "untagged"):
        edge.s3.put_object(Bucket=bucket, Key=key, Tagging=ALARM)
    for key in ("for a while", "never"):
        edge.s3.put_object(Bucket=bucket, Key=key)
    set_tags(edge.s3, bucket, "for a while", kind="alarm")
    for key in ("retagged", "for a while", "never", "older"):
        set_tags(edge.s3, bucket, key, kind="seen")
    edge.s3.delete_object_tagging(Bucket=bucket, Key="untagged")
    edge.s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/retagged")
    assert edge.s3.head_object(Bucket=bucket, Key="retagged")["ReplicationStatus"] == "PENDING"
    line.mend()
    found = edge.check(link)
    assert found.returncode == 1 and "retagged" in found.stdout and not has(core.s3, bucket, "retagged")

    edge.link("resume", link)
    edge.link("retry", link)
    edge.catch_up(link)
    arrived = {key: one["tags"] for key, one in objects(core.s3, bucket).items()}
    assert arrived == {"retagged": {"kind": "seen"}, "for a while": {"kind": "seen"}, "untagged": {}}
    assert is_clean(edge, link)
