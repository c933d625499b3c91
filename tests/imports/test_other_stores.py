"""`covey import s3` from SeaweedFS and from Garage."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from applications import Applications, Cache, Editor, Logger, Uploader
from holdings import assert_same, holdings, listed, listed_objects
from local import wait_until
from moving import OBJECTS, ODD_KEYS, end_move, fill_odd, fill_plain, fill_versions
from old_stores import Garage, SeaweedFs

pytestmark = pytest.mark.long


@pytest.fixture
def old(request):
    with request.param() as store:
        yield store


def without_folders(held):
    """SeaweedFS has neither tags nor a type of their own for them."""
    return [version for version in held if not version.key.endswith("/")]


@pytest.mark.parametrize("old", [SeaweedFs, Garage], indirect=True)
def test_applications_go_on_and_everything_is_the_same(cluster, old, record_property):
    has_versions = isinstance(old, SeaweedFs)
    plain, odd, pages = old.bucket(), old.bucket(), old.bucket()
    fill_plain(old.s3, plain, range(OBJECTS))
    fill_odd(old.s3, odd, ODD_KEYS + ([] if has_versions else ["/begins", "two//slashes", "a/../b", "new\nline"]))
    names = {bucket: listed_objects(old.s3, bucket) for bucket in (plain, odd)}
    if has_versions:
        fill_versions(old.s3, pages, 15)
        names[pages] = listed(old.s3, pages)
    held = {bucket: holdings(old.s3, bucket, without_folders(versions)) for bucket, versions in names.items()}

    with Applications(old, lambda bucket: old.key, kinds=(Logger, Cache, Uploader, *[Editor] * has_versions)) as applications:
        applications.write_more()
        assert "does not provide change events" in cluster.begin(old, "--fast")
        assert cluster.wait_for_names()["some_failed"] == []
        record_property("pause_s", round(pause := applications.switch(cluster), 1))
        print(f"writes paused for {pause:.1f} s")
        assert cluster.wait_for_bodies()["unproven"] == 0
        end_move(cluster, old, applications)
    here = cluster.s3_of(old.key)
    for bucket, versions in names.items():
        assert_same(listed(here, bucket), versions)
        assert_same(holdings(here, bucket, without_folders(versions)), held[bucket])


@pytest.mark.parametrize("old", [SeaweedFs], indirect=True)
@pytest.mark.parametrize("versions", [False, True])
def test_no_key_is_lost_where_a_store_lists_by_folders(single, old, versions):
    """SeaweedFS reaches "d-1" after "d/...", and its own marker for versions passes it."""
    def put(key):
        return key, old.s3.put_object(Bucket=bucket, Key=key, Body=b"x").get("VersionId", "null")

    bucket = old.bucket(versions)
    keys = [f"d/{number:04}" for number in range(1100)] + ["d-1", "d.txt", "d-old/a", "d-old/b", "e", "e-1"]
    keys += [f"f-{number:04}" for number in range(890)] + ["g", *(f"g-{number}" for number in range(20))]
    first = wait_until("SeaweedFS has created the bucket's volumes", lambda: put(keys[0]))
    with ThreadPoolExecutor(4) as pool:
        written = sorted([first, *pool.map(put, keys[1:] + ["d-1", "e", "g"] * 3 * versions)])
    single.begin(old, "--fast")
    assert single.wait_for_names()["some_failed"] == []
    single.switch()
    assert_same(sorted(version[:2] for version in listed(single.s3_of(old.key), bucket)), written)
    single.imports("check")


@pytest.mark.parametrize("old", [SeaweedFs], indirect=True)
def test_a_repeated_put_leaves_the_imported_version_unchanged(single, old):
    """A client repeats the PUT that the switch has interrupted, and then tags the new version."""
    which = {"Bucket": old.bucket(True), "Key": "page"}
    first = old.s3.put_object(Body=b"x", ContentType="text/html", **which)["VersionId"]
    single.begin(old, "--fast")
    single.wait_for_names()
    single.switch()
    single.s3_of(old.key).put_object(Body=b"x", ContentType="text/html", Tagging="edit=1", **which)
    wait_until("the tags have arrived", lambda: old.s3.get_object_tagging(**which)["TagSet"])
    single.imports("check", "--all")
    assert old.s3.get_object_tagging(VersionId=first, **which)["TagSet"] == []
