"""What a bucket holds, in a form that can be compared between any two stores."""
import collections
import hashlib
import itertools
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple
from xml.etree import ElementTree

import botocore.exceptions

from local import status_of
from sites import LOCKS, SHOWN


class Listed(NamedTuple):
    key: str
    id: str
    modified: str  # in whole seconds
    etag: str  # empty: a delete marker
    size: int


def listed(s3, bucket):
    """All versions and delete markers by key, each key's in the store's order. boto3 would put the delete markers apart."""
    pages, found, marker = [], [], {}

    def keep(http_response, **_):
        pages.append(http_response.content)

    s3.client.meta.events.register("after-call.s3.ListObjectVersions", keep)
    try:
        while (page := s3.list_object_versions(Bucket=bucket, **marker)) and page["IsTruncated"]:
            found += entries(pages[-1])
            marker = {"KeyMarker": page["NextKeyMarker"], "VersionIdMarker": page.get("NextVersionIdMarker", "")}
    finally:
        s3.client.meta.events.unregister("after-call.s3.ListObjectVersions", keep)
    return sorted(found + list(entries(pages[-1])), key=lambda version: version.key)


def entries(document):
    page = ElementTree.fromstring(document)
    decode = urllib.parse.unquote_plus if page.findtext("{*}EncodingType") == "url" else str
    for entry in page:
        if entry.tag.endswith(("}Version", "}DeleteMarker")):
            key, version, modified, etag, size = (entry.findtext("{*}" + name) for name in ("Key", "VersionId", "LastModified", "ETag", "Size"))
            yield Listed(decode(key), version, modified[:19], (etag or "").strip('"'), int(size or 0))


def listed_objects(s3, bucket):
    """Likewise, for a store without versions."""
    found, marker = [], {}
    while True:
        page = s3.list_objects_v2(Bucket=bucket, **marker)
        found += [Listed(one["Key"], "null", one["LastModified"].isoformat()[:19], one["ETag"].strip('"'), one["Size"])
                  for one in page.get("Contents", [])]
        if not page["IsTruncated"]:
            return sorted(found)
        marker = {"ContinuationToken": page["NextContinuationToken"]}


def tags_of(s3, **which):
    try:
        return {tag["Key"]: tag["Value"] for tag in s3.get_object_tagging(**which)["TagSet"]}
    except botocore.exceptions.ClientError as e:
        if status_of(e) != 501:
            raise
        return {}


def described(s3, **which):
    """Headers, metadata, locks, tags and the body's digest."""
    got = s3.get_object(**which)
    return {name: got.get(name) for name in SHOWN + LOCKS} | {
        "Metadata": {name.lower(): value for name, value in got["Metadata"].items() if name.lower() != "covey-source"},
        "sha256": hashlib.sha256(got["Body"].read()).hexdigest(), "tags": tags_of(s3, **which)}


def holdings(s3, bucket, versions=None):
    """[(Listed, what a GET shows)] of `versions`, or of all."""
    def whole(version):
        which = {"VersionId": version.id} if version.id != "null" or counts[version.key] > 1 else {}
        return version, version.etag and described(s3, Bucket=bucket, Key=version.key, **which)

    versions = listed(s3, bucket) if versions is None else versions
    counts = collections.Counter(version.key for version in versions)
    with ThreadPoolExecutor(4) as pool:
        return list(pool.map(whole, versions))


def assert_same(here, there):
    """Names the first difference: pytest would compare two long lists for minutes."""
    for mine, theirs in itertools.zip_longest(here, there):
        assert mine == theirs


def current(s3, bucket):
    """What the way back carries: bodies, metadata and tags by key."""
    return [(version.key, shown["sha256"], shown["Metadata"], shown["tags"])
            for version, shown in holdings(s3, bucket, listed_objects(s3, bucket))]


def status_for(call, **arguments):
    try:
        return call(**arguments)["ResponseMetadata"]["HTTPStatusCode"]
    except botocore.exceptions.ClientError as e:
        return status_of(e)
