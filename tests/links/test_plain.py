"""Plain links: the current objects go to any S3 store. Each test runs against Covey and against MinIO."""
import os

import pytest

from archives import tar_of
from local import wait_until
from other_store import other_store
from sites import MIB, become_equal, has, listed_versions, objects, put_in_parts, set_tags

LARGE = 45 * MIB


@pytest.fixture(scope="module")
def minio(tmp_path_factory):
    with other_store(tmp_path_factory.mktemp("minio")) as store:
        yield store


@pytest.fixture(params=["core", pytest.param("minio", marks=pytest.mark.long)])
def store(request):
    return request.getfixturevalue(request.param)


class Plain:
    """A bucket here, one there, and the line between them."""

    def __init__(self, edge, store, line):
        self.edge, self.store, self.line = edge, store, line
        self.here, self.there = edge.bucket(versions=False), store.bucket(versions=False)

    def add(self, *options):
        self.link = self.edge.add(self.line.url, self.store.key, f"{self.here}={self.there}", "--plain", *options)

    def put(self, key, body=b"body", **options):
        return self.edge.s3.put_object(Bucket=self.here, Key=key, Body=body, **options)

    def equal(self):
        return become_equal(lambda: objects(self.edge.s3, self.here), lambda: objects(self.store.s3, self.there))

    def uploads(self, key):
        return [found["UploadId"] for found in self.store.s3.list_multipart_uploads(Bucket=self.there, Prefix=key).get("Uploads", [])]

    def break_off(self, key):
        """Sends a large object until the other side has some of its parts."""
        self.line.cut_after(LARGE * 8 // 9)
        self.put(key, os.urandom(LARGE), ContentType="video/mp4")
        wait_until("the line breaks", lambda: self.line.is_cut)

    def restart(self):
        self.edge.kill_all()
        self.line.mend()
        self.edge.heal()


@pytest.fixture
def plain(edge, store, line_to):
    return Plain(edge, store, line_to(store, mbit=200))


def test_objects_tags_and_deletions_arrive(edge, store, plain):
    for size in (0, 1, 70_000, MIB + 1, 9 * MIB):
        plain.put(f"size-{size}", os.urandom(size), ContentType="image/png")
    plain.add()
    for key in ("a b+c%20&=?#", "ü/日本語", "deleted"):
        plain.put(key, ContentType="text/plain")
    plain.put("described", ContentType="text/plain; charset=utf-8", CacheControl="no-store", ContentDisposition='inline; filename="a b"',
              ContentEncoding="gzip", ContentLanguage="de", Metadata={"camera": "gate  2"}, Tagging="a=b&c=d%20e")
    plain.put("encrypted", os.urandom(2 * MIB), ContentType="image/png", ServerSideEncryption="AES256")
    parts = put_in_parts(edge.s3, plain.here, "parts", [6 * MIB + 3, 5 * MIB, 70_000], ContentType="video/mp4", Tagging="in=parts")
    assert len(plain.equal()) == 11
    assert store.s3.head_object(Bucket=plain.there, Key="parts")["ETag"] == parts["ETag"]
    edge.catch_up(plain.link)

    before = plain.line.out.bytes
    set_tags(edge.s3, plain.here, f"size-{9 * MIB}", later="a b")
    edge.s3.delete_object_tagging(Bucket=plain.here, Key="parts")
    edge.s3.delete_object(Bucket=plain.here, Key="deleted")
    edge.s3.copy_object(Bucket=plain.here, Key="size-1", CopySource=f"{plain.here}/size-1", MetadataDirective="REPLACE",
                        ContentType="text/plain", Metadata={"only": "metadata"})
    edge.link("resync", plain.link)
    assert len(plain.equal()) == 10
    edge.catch_up(plain.link)
    assert edge.check(plain.link).returncode == 0
    assert plain.line.out.bytes - before < MIB, "no large body was sent again"
    assert plain.uploads("parts") == []


def test_check_names_differences_and_resync_mends_them(edge, store, plain):
    for key in ("fine", "lost one", "changed"):
        plain.put(key, ContentType="text/plain")
    plain.add("--mirror")
    plain.equal()
    edge.catch_up(plain.link)
    store.s3.delete_object(Bucket=plain.there, Key="lost one")
    for key in ("changed", "stranger"):
        store.s3.put_object(Bucket=plain.there, Key=key, Body=b"BODY")
    found = edge.check(plain.link)
    assert found.returncode != 0 and "fine" not in found.stdout
    assert all(key in found.stdout for key in ("lost one", "changed", "stranger"))
    store.s3.delete_object(Bucket=plain.there, Key="stranger")
    edge.link("resync", plain.link)
    plain.equal()


@pytest.mark.long
def test_check_goes_through_several_pages(edge, store, plain):
    for i in range(1100):
        plain.put(f"key-{i:04}", b"")
    plain.add()
    wait_until("all arrive", lambda: edge.check(plain.link).returncode == 0, pause=2)
    edge.catch_up(plain.link)
    lost = ["key-0000", "key-0999", "key-1000", "key-1099"]
    for key in lost:
        store.s3.delete_object(Bucket=plain.there, Key=key)
    said = edge.check(plain.link).stdout
    assert all(key in said for key in lost) and said.count("key-") == len(lost)


def test_only_the_current_version_goes(edge, store, plain):
    edge.s3.put_bucket_versioning(Bucket=plain.here, VersioningConfiguration={"Status": "Enabled"})
    store.s3.put_bucket_versioning(Bucket=plain.there, VersioningConfiguration={"Status": "Enabled"})
    for body in (b"1", b"2"):
        plain.put("key", body, ContentType="text/plain")
    plain.add("--mirror")
    plain.equal()
    marker = edge.s3.delete_object(Bucket=plain.here, Key="key")["VersionId"]
    assert plain.equal() == {}
    edge.link("resync", plain.link)
    edge.catch_up(plain.link)
    edge.s3.delete_object(Bucket=plain.here, Key="key", VersionId=marker)
    assert len(plain.equal()) == 1
    assert [version[5] for version in listed_versions(store.s3, plain.there)].count(None) == 1, "one delete marker"


@pytest.mark.long
def test_a_large_object_goes_on_after_a_restart(plain):
    plain.add()
    plain.break_off("large")
    plain.restart()
    wait_until("it arrives", lambda: has(plain.store.s3, plain.there, "large"))
    plain.equal()
    assert plain.line.out.bytes < 1.7 * LARGE
    assert plain.uploads("large") == []


@pytest.mark.long
def test_the_parts_of_a_replaced_object_are_dropped_and_those_of_others_stay(store, plain):
    foreign = store.s3.create_multipart_upload(Bucket=plain.there, Key="large")["UploadId"]
    plain.add()
    plain.break_off("large")
    assert len(plain.uploads("large")) == 3, "the link's upload has a second one as its label"
    plain.put("large", os.urandom(LARGE), ContentType="video/mp4")
    plain.restart()
    wait_until("it arrives", lambda: has(store.s3, plain.there, "large"))
    plain.equal()
    assert plain.uploads("large") == [foreign]


@pytest.mark.long
def test_the_upload_of_a_deleted_object_is_aborted(edge, core, line_to):
    plain = Plain(edge, core, line_to(core, mbit=200))
    plain.add()
    plain.break_off("large")
    assert len(plain.uploads("large")) == 2
    edge.s3.delete_object(Bucket=plain.here, Key="large")
    plain.restart()
    plain.put("next")
    wait_until("the upload is aborted", lambda: plain.uploads("large") == [])


def test_a_byte_that_changes_on_the_line_is_noticed(plain):
    plain.add()
    plain.line.damage_after(100_000)
    plain.put("key", os.urandom(900_000), ContentType="image/png")
    plain.equal()
    assert plain.line.damage_at is None


@pytest.mark.long
def test_a_store_that_is_no_covey_needs_plain(edge, minio, line_to):
    assert "--plain" in edge.refusal_to_add(line_to(minio).url, minio.key, f"{edge.bucket()}={minio.bucket()}")


@pytest.mark.long
def test_an_object_that_the_store_refuses_holds_up_no_other(edge, minio, line_to):
    plain = Plain(edge, minio, line_to(minio))
    plain.add()
    plain.put("a/../b")
    plain.put("fine")
    wait_until("the other one arrives", lambda: has(minio.s3, plain.there, "fine"))
    assert "a/../b" in str(edge.catch_up(plain.link, failed=1)["some_failed"])


def test_a_stored_archive_is_not_extracted_by_the_other_store(edge, store, plain):
    tar = tar_of({"inner": b"1"})
    plain.put("kept.tar", tar)
    edge.s3.copy_object(Bucket=plain.here, Key="kept.tar", CopySource=f"{plain.here}/kept.tar", MetadataDirective="REPLACE",
                        Metadata={"snowball-auto-extract": "true"})
    plain.add()
    listed = wait_until("it arrives", lambda: store.s3.list_objects_v2(Bucket=plain.there).get("Contents"))
    assert [(one["Key"], one["Size"]) for one in listed] == [("kept.tar", len(tar))]
