"""Sites that all write: two that mirror each other, and three in a line."""
import datetime

import pytest

from local import wait_until
from sites import become_equal, set_tags, versions


def mirror(source, target, bucket, url=None, *accept):
    return source.add(url or target.endpoint(1), target.accept(bucket, *accept), bucket, "--mirror")


def equal(one, other, bucket):
    return become_equal(lambda: versions(one.s3, bucket), lambda: versions(other.s3, bucket))


def test_two_sites_write_the_same_keys_while_cut_off_and_then_agree(edge, core, line_to):
    bucket, lines = edge.bucket(lock=True), (line_to(core), line_to(edge))
    links = {edge: mirror(edge, core, bucket, lines[0].url, "--lock"), core: mirror(core, edge, bucket, lines[1].url, "--lock")}
    first = {key: edge.s3.put_object(Bucket=bucket, Key=key, Body=b"first")["VersionId"]
             for key in ("tagged", "removed", "removed and held", "deleted and written", "locked")}
    equal(edge, core, bucket)

    for line in lines:
        line.cut()
    today = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
    written = set()
    for days, site in enumerate((edge, core), 1):
        for i in range(12):
            written.add(site.s3.put_object(Bucket=bucket, Key=f"key-{i % 5}", Body=f"{days} {i}".encode())["VersionId"])
        set_tags(site.s3, bucket, "tagged", by=str(days))
        site.s3.put_object_retention(Bucket=bucket, Key="locked", Retention={
            "Mode": "COMPLIANCE", "RetainUntilDate": today + datetime.timedelta(days=days)})
    for key in ("removed", "removed and held"):
        edge.s3.delete_object(Bucket=bucket, Key=key, VersionId=first[key])
    core.s3.put_object_legal_hold(Bucket=bucket, Key="removed and held", LegalHold={"Status": "ON"})
    edge.s3.delete_object(Bucket=bucket, Key="deleted and written")
    core.s3.put_object(Bucket=bucket, Key="deleted and written", Body=b"second")
    assert versions(edge.s3, bucket) != versions(core.s3, bucket)

    for line in lines:
        line.mend()
    for site, link in links.items():
        site.link("retry", link)
    ids = {version[1] for version in equal(edge, core, bucket)}
    assert written <= ids and first["removed and held"] in ids and first["removed"] not in ids
    assert edge.s3.head_object(Bucket=bucket, Key="locked")["ObjectLockRetainUntilDate"] == today + datetime.timedelta(days=2)
    for site, link in links.items():
        site.catch_up(link)
        assert site.check(link).returncode == 0

    def nothing_echoes():
        before = [line.out.bytes for line in lines]
        versions(edge.s3, bucket)
        return before == [line.out.bytes for line in lines]

    wait_until("the lines fall silent", nothing_echoes)


@pytest.mark.long
def test_three_sites_stand_in_a_line_and_a_ring_is_refused(edge, core, third):
    bucket = edge.bucket()
    for source, target in ((edge, core), (core, third), (third, core), (core, edge)):
        mirror(source, target, bucket)
    for site in (edge, core, third):
        site.s3.put_object(Bucket=bucket, Key="key", Body=site.dir.encode())
    wait_until("all have all", lambda: all(len(versions(site.s3, bucket)) == 3 for site in (edge, core, third)))
    equal(edge, third, bucket)
    third.s3.delete_object(Bucket=bucket, Key="key", VersionId=versions(third.s3, bucket)[0][1])
    assert len(equal(third, edge, bucket)) == 2

    assert "replication loop" in third.refusal_to_add(edge.endpoint(1), edge.accept(bucket), bucket, "--mirror")
