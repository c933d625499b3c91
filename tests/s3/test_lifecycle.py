"""Lifecycle: the document of a bucket's rules, what clients are told of an end to come, and rules at work."""
import datetime
import os
import re
import time
import urllib.parse

import pytest

from helpers import MIB, fails, put_all

DAY_S = float(os.environ.get("COVEY_LIFECYCLE_DAY_S", "0"))  # how long the nodes take a day to be, where that is not 24 hours
short_days = pytest.mark.skipif(not DAY_S, reason='the nodes need lifecycle_day = "2s", and COVEY_LIFECYCLE_DAY_S=2 tells of it')
MIDNIGHT = datetime.datetime(2030, 1, 1, tzinfo=datetime.timezone.utc)
DAYS = {"Days": 3}


def rule(name="r", status="Enabled", **parts):
    parts = parts or {"Expiration": DAYS}
    if "Prefix" not in parts:
        parts.setdefault("Filter", {"Prefix": ""})
    return {"ID": name, "Status": status, **parts}


def put_rules(s3, bucket, *rules, **options):
    return s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": list(rules)}, **options)


TAG = {"Key": "a", "Value": "b +-=._:/@ü"}
TAKEN = {
    "prefix": [rule(Filter={"Prefix": "logs/&"}, Expiration=DAYS)],
    "no filter": [rule(Filter={}, Expiration=DAYS)],
    "tag": [rule(Filter={"Tag": TAG}, Expiration=DAYS)],
    "size": [rule("s", Filter={"ObjectSizeGreaterThan": 0}, Expiration=DAYS), rule("l", Filter={"ObjectSizeLessThan": 9}, Expiration=DAYS)],
    "and": [rule(Expiration=DAYS, Filter={"And": {"Prefix": "", "Tags": [TAG, {"Key": "0", "Value": ""}],
                                                  "ObjectSizeGreaterThan": 1, "ObjectSizeLessThan": 5 * MIB}})],
    "old form": [rule("1", Prefix="", Expiration=DAYS), rule("2", "Disabled", Prefix="x/", Expiration={"Days": 1})],
    "date": [rule(Expiration={"Date": MIDNIGHT})],
    "markers": [rule("on", Expiration={"ExpiredObjectDeleteMarker": True}), rule("off", Expiration={"ExpiredObjectDeleteMarker": False})],
    "versions": [rule(NoncurrentVersionExpiration={"NoncurrentDays": 1, "NewerNoncurrentVersions": 100})],
    "uploads": [rule(AbortIncompleteMultipartUpload={"DaysAfterInitiation": 7})],
    "transitions": [rule(Transitions=[{"Days": 0, "StorageClass": "STANDARD_IA"}, {"Days": 2, "StorageClass": "GLACIER_IR"}], Expiration=DAYS,
                         NoncurrentVersionTransitions=[{"NoncurrentDays": 3, "NewerNoncurrentVersions": 2, "StorageClass": "ONEZONE_IA"}])],
    "a thousand": [rule(str(n)) for n in range(1000)],
}


@pytest.mark.parametrize("name", TAKEN)
def test_what_was_put_comes_back(s3, other, bucket, name):
    put_rules(s3, bucket, *TAKEN[name])
    assert other.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"] == TAKEN[name]


def test_without_rules(s3, other, bucket):
    with fails("NoSuchLifecycleConfiguration", 404):
        s3.get_bucket_lifecycle_configuration(Bucket=bucket)
    s3.delete_bucket_lifecycle(Bucket=bucket)
    put_rules(s3, bucket, rule())
    other.delete_bucket_lifecycle(Bucket=bucket)
    with fails("NoSuchLifecycleConfiguration", 404):
        s3.get_bucket_lifecycle_configuration(Bucket=bucket)


def test_rules_without_a_name_get_one(s3, bucket):
    put_rules(s3, bucket, {"Status": "Enabled", "Filter": {}, "Expiration": DAYS}, rule(""))
    names = {one["ID"] for one in s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"]}
    assert len(names) == 2 and all(names)


# Terraform waits until GET says what it put.
def test_the_smallest_size_of_transitions_is_kept(s3, bucket):
    assert put_rules(s3, bucket, rule())["TransitionDefaultMinimumObjectSize"] == "all_storage_classes_128K"
    put_rules(s3, bucket, rule(), TransitionDefaultMinimumObjectSize="varies_by_storage_class")
    told = s3.get_bucket_lifecycle_configuration(Bucket=bucket)["TransitionDefaultMinimumObjectSize"]
    assert told == "varies_by_storage_class"
    with fails("InvalidArgument", 400):
        put_rules(s3, bucket, rule(), TransitionDefaultMinimumObjectSize="none")


NOON = MIDNIGHT + datetime.timedelta(hours=12)
LATER = "must be a positive integer"
REFUSED = [
    ([], "MalformedXML", ""),
    ([rule(str(n)) for n in range(1001)], "MalformedXML", ""),
    ([rule(), rule()], "InvalidArgument", "Rule ID must be unique"),
    ([rule("x" * 256)], "InvalidArgument", "limit of 255"),
    ([rule(status="enabled")], "MalformedXML", ""),
    ([rule(Filter={})], "InvalidRequest", "At least one action"),
    ([{"ID": "r", "Status": "Enabled", "Expiration": DAYS}], "MalformedXML", ""),
    ([rule(Prefix="a", Filter={}, Expiration=DAYS)], "MalformedXML", ""),
    ([rule("1", Prefix="a", Expiration=DAYS), rule("2")], "InvalidRequest", "Base level prefix"),
    ([rule(Filter={"Prefix": "a", "Tag": TAG}, Expiration=DAYS)], "MalformedXML", ""),
    ([rule(Filter={"And": {}}, Expiration=DAYS)], "MalformedXML", ""),
    ([rule(Filter={"And": {"Tags": [TAG, TAG]}}, Expiration=DAYS)], "InvalidRequest", "Duplicate Tag Keys"),
    ([rule(Filter={"And": {"ObjectSizeGreaterThan": 5, "ObjectSizeLessThan": 5}}, Expiration=DAYS)], "InvalidRequest", "ObjectSizeLessThan"),
    ([rule(Expiration={})], "MalformedXML", ""),
    ([rule(Expiration={"Days": 0})], "InvalidArgument", f"'Days' for Expiration action {LATER}"),
    ([rule(Expiration={"Days": -1})], "InvalidArgument", LATER),
    ([rule(Expiration={"Date": NOON})], "InvalidArgument", "midnight GMT"),
    ([rule(Expiration={"Days": 1, "Date": MIDNIGHT})], "MalformedXML", ""),
    ([rule(Expiration={"Days": 1, "ExpiredObjectDeleteMarker": True})], "MalformedXML", ""),
    ([rule(Filter={"Tag": TAG}, Expiration={"ExpiredObjectDeleteMarker": True})], "InvalidRequest", "cannot be specified with Tags"),
    ([rule(NoncurrentVersionExpiration={"NoncurrentDays": 0})], "InvalidArgument", f"NoncurrentVersionExpiration action {LATER}"),
    ([rule(NoncurrentVersionExpiration={})], "MalformedXML", "NoncurrentDays or NewerNoncurrentVersions"),
    ([rule(NoncurrentVersionExpiration={"NoncurrentDays": 1, "NewerNoncurrentVersions": 101})], "InvalidArgument", "from 1 to 100"),
    ([rule(Prefix="", NoncurrentVersionExpiration={"NoncurrentDays": 1, "NewerNoncurrentVersions": 1})], "InvalidRequest", "Lifecycle V2"),
    ([rule(AbortIncompleteMultipartUpload={"DaysAfterInitiation": 0})], "InvalidArgument", LATER),
    ([rule(Filter={"Tag": TAG}, AbortIncompleteMultipartUpload={"DaysAfterInitiation": 1})], "InvalidRequest", "with Tags"),
    ([rule(Filter={"ObjectSizeLessThan": 9}, AbortIncompleteMultipartUpload={"DaysAfterInitiation": 1})], "InvalidRequest", "Object Size"),
    ([rule(Transitions=[{"Days": 1, "StorageClass": "GLACIER"}])], "InvalidStorageClass", ""),
    ([rule(Transitions=[{"Days": 1, "StorageClass": "STANDARD"}])], "InvalidStorageClass", ""),
    ([rule(Transitions=[{"Days": 1}])], "MalformedXML", ""),
    ([rule(Transitions=[{"Days": -1, "StorageClass": "STANDARD_IA"}])], "InvalidArgument", "nonnegative"),
    ([rule(Transitions=[{"Days": 3, "StorageClass": "STANDARD_IA"}], Expiration=DAYS)], "InvalidArgument", "later than the Transition"),
    ([rule(Transitions=[{"Days": 1, "StorageClass": "STANDARD_IA"}], Expiration={"Date": MIDNIGHT})], "InvalidRequest", "mixed"),
]


@pytest.mark.parametrize("rules, code, message", REFUSED, ids=range(len(REFUSED)))
def test_a_wrong_rule_changes_nothing(s3, bucket, rules, code, message):
    put_rules(s3, bucket, rule("before"))
    with fails(code, 400) as caught:
        put_rules(s3, bucket, *rules)
    assert message in caught.value.response["Error"]["Message"]
    assert s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"] == [rule("before")]


# ---- what clients are told

def end_in(headers, name, days):
    """What the header says: the midnight behind so many days from now. Returns the rule it names."""
    date, named = re.fullmatch(r'expiry-date="(.+)", rule-id="(.+)"', headers[name]).groups()
    at = datetime.datetime.strptime(date, "%a, %d %b %Y %H:%M:%S GMT")
    left = at - datetime.datetime.now(datetime.timezone.utc).replace(tzinfo=None)
    assert at.time() == datetime.time() and days <= left / datetime.timedelta(days=1) + 0.001 <= days + 1.001, headers
    return urllib.parse.unquote(named)


def headers_of(answer):
    return answer["ResponseMetadata"]["HTTPHeaders"]


def test_every_answer_tells_when_an_object_expires(s3, bucket):
    name = "x-amz-expiration"
    put_rules(s3, bucket, rule("all, in time", Expiration={"Days": 9}), rule("first", Filter={"Prefix": "tmp/"}, Expiration=DAYS))
    assert end_in(headers_of(s3.put_object(Bucket=bucket, Key="a", Body=b"x")), name, 9) == "all, in time"
    assert end_in(headers_of(s3.copy_object(Bucket=bucket, Key="tmp/a", CopySource=f"{bucket}/a")), name, 3) == "first"
    assert end_in(headers_of(s3.head_object(Bucket=bucket, Key="tmp/a")), name, 3) == "first"
    assert end_in(headers_of(s3.get_object(Bucket=bucket, Key="a")), name, 9) == "all, in time"
    upload = s3.create_multipart_upload(Bucket=bucket, Key="tmp/b")["UploadId"]
    part = s3.upload_part(Bucket=bucket, Key="tmp/b", UploadId=upload, PartNumber=1, Body=b"x")
    done = s3.complete_multipart_upload(Bucket=bucket, Key="tmp/b", UploadId=upload,
                                        MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
    assert end_in(headers_of(done), name, 3) == "first"
    put_rules(s3, bucket, rule(Filter={"Tag": TAG}, Expiration=DAYS))
    assert name not in headers_of(s3.head_object(Bucket=bucket, Key="a"))
    s3.put_object_tagging(Bucket=bucket, Key="a", Tagging={"TagSet": [TAG]})
    assert end_in(headers_of(s3.head_object(Bucket=bucket, Key="a")), name, 3) == "r"


def test_uploads_are_told_when_they_will_be_aborted(s3, bucket):
    put_rules(s3, bucket, rule("Ü", Filter={"Prefix": "tmp/"}, AbortIncompleteMultipartUpload={"DaysAfterInitiation": 2}))
    made = s3.create_multipart_upload(Bucket=bucket, Key="tmp/a")
    assert urllib.parse.unquote(made["AbortRuleId"]) == "Ü"
    days = (made["AbortDate"] - datetime.datetime.now(datetime.timezone.utc)) / datetime.timedelta(days=1)
    assert 2 <= days + 0.001 <= 3.001
    assert s3.list_parts(Bucket=bucket, Key="tmp/a", UploadId=made["UploadId"])["AbortDate"] == made["AbortDate"]
    assert "AbortDate" not in s3.create_multipart_upload(Bucket=bucket, Key="other")


# ---- storage classes

def test_storage_classes_are_kept(s3, other, bucket):
    s3.put_object(Bucket=bucket, Key="a", Body=b"x", StorageClass="STANDARD_IA")
    assert other.head_object(Bucket=bucket, Key="a")["StorageClass"] == "STANDARD_IA"
    s3.copy_object(Bucket=bucket, Key="a", CopySource=f"{bucket}/a", StorageClass="GLACIER_IR")
    assert [one["StorageClass"] for one in other.list_objects_v2(Bucket=bucket)["Contents"]] == ["GLACIER_IR"]
    s3.copy_object(Bucket=bucket, Key="b", CopySource=f"{bucket}/a")
    assert "StorageClass" not in s3.head_object(Bucket=bucket, Key="b")
    upload = s3.create_multipart_upload(Bucket=bucket, Key="c", StorageClass="ONEZONE_IA")["UploadId"]
    assert s3.list_parts(Bucket=bucket, Key="c", UploadId=upload)["StorageClass"] == "ONEZONE_IA"
    with fails("NotImplemented", 501):  # its objects would have to be restored before they can be read
        s3.put_object(Bucket=bucket, Key="d", Body=b"x", StorageClass="GLACIER")


# ---- rules at work

def keys(s3, bucket):
    return [one["Key"] for one in s3.list_objects_v2(Bucket=bucket).get("Contents", [])]


def wait_for_keys(s3, bucket, wanted, days):
    """They are all that is left, at the latest after so many (short) days."""
    end = time.monotonic() + days * DAY_S + 30
    while keys(s3, bucket) != wanted and time.monotonic() < end:
        time.sleep(0.1)
    assert keys(s3, bucket) == wanted


@short_days
def test_objects_expire(s3, other, bucket):
    put_rules(s3, bucket, rule("soon", Filter={"Prefix": "soon/"}, Expiration={"Days": 1}),
              rule("later", Filter={"Prefix": "later/"}, Expiration={"Days": 8}),
              rule("never", "Disabled", Expiration={"Days": 1}),
              rule("tagged", Filter={"And": {"Prefix": "tagged/", "Tags": [TAG]}}, Expiration={"Days": 1}),
              rule("large", Filter={"And": {"Prefix": "sized/", "ObjectSizeGreaterThan": 10}}, Expiration={"Days": 1}))
    began = time.monotonic()
    put_all(s3, bucket, ["kept", "later/a", "soon/a", "soon/b", "tagged/no"], b"x")
    s3.put_object(Bucket=bucket, Key="tagged/yes", Body=b"x", Tagging=urllib.parse.urlencode({TAG["Key"]: TAG["Value"]}))
    s3.put_object(Bucket=bucket, Key="sized/large", Body=bytes(MIB))
    s3.put_object(Bucket=bucket, Key="sized/small", Body=bytes(10))
    wait_for_keys(other, bucket, ["kept", "later/a", "sized/small", "tagged/no"], days=1)
    assert DAY_S < time.monotonic() - began
    wait_for_keys(other, bucket, ["kept", "sized/small", "tagged/no"], days=8)
    assert 8 * DAY_S < time.monotonic() - began


@short_days
def test_a_date_that_has_passed_ends_what_is_there(s3, bucket):
    put_all(s3, bucket, ["a", "b/c", "b/d"])
    past = datetime.datetime(2020, 1, 1, tzinfo=datetime.timezone.utc)
    put_rules(s3, bucket, rule(Filter={"Prefix": "b/"}, Expiration={"Date": past}), rule("future", Expiration={"Date": MIDNIGHT}))
    wait_for_keys(s3, bucket, ["a"], days=0)


def versions(s3, bucket):
    """Newest first: "marker", or the body's size."""
    listed = s3.list_object_versions(Bucket=bucket)
    all_of_them = [*listed.get("Versions", []), *listed.get("DeleteMarkers", [])]
    return [one.get("Size", "marker") for one in sorted(all_of_them, key=lambda one: one["VersionId"], reverse=True)]


def wait_for_versions(s3, bucket, wanted, days):
    end = time.monotonic() + days * DAY_S + 30
    while versions(s3, bucket) != wanted and time.monotonic() < end:
        time.sleep(0.1)
    assert versions(s3, bucket) == wanted


@short_days
def test_past_versions_go_and_then_the_marker_before_them(s3, bucket):
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    for size in range(1, 6):
        s3.put_object(Bucket=bucket, Key="a", Body=bytes(size))
    put_rules(s3, bucket, rule(NoncurrentVersionExpiration={"NewerNoncurrentVersions": 3}))
    wait_for_versions(s3, bucket, [5, 4, 3, 2], days=0)
    put_rules(s3, bucket, rule(NoncurrentVersionExpiration={"NoncurrentDays": 1, "NewerNoncurrentVersions": 2}))
    wait_for_versions(s3, bucket, [5, 4, 3], days=1)
    put_rules(s3, bucket, rule(Expiration={"Days": 1}))
    wait_for_versions(s3, bucket, ["marker", 5, 4, 3], days=1)
    put_rules(s3, bucket, rule(NoncurrentVersionExpiration={"NoncurrentDays": 1}))
    wait_for_versions(s3, bucket, ["marker"], days=1)
    put_rules(s3, bucket, rule(Expiration={"ExpiredObjectDeleteMarker": True}))
    wait_for_versions(s3, bucket, [], days=0)


@short_days
def test_uploads_are_aborted(s3, bucket):
    for key in ("tmp/a", "other"):
        upload = s3.create_multipart_upload(Bucket=bucket, Key=key)["UploadId"]
        s3.upload_part(Bucket=bucket, Key=key, UploadId=upload, PartNumber=1, Body=b"x")
    put_rules(s3, bucket, rule(Filter={"Prefix": "tmp/"}, AbortIncompleteMultipartUpload={"DaysAfterInitiation": 1}))
    end = time.monotonic() + DAY_S + 30
    while len(left := s3.list_multipart_uploads(Bucket=bucket)["Uploads"]) == 2 and time.monotonic() < end:
        time.sleep(0.1)
    assert [one["Key"] for one in left] == ["other"]


@short_days
def test_objects_change_their_storage_class(s3, bucket):
    put_rules(s3, bucket, rule(Transitions=[{"Days": 1, "StorageClass": "STANDARD_IA"}, {"Days": 4, "StorageClass": "GLACIER_IR"}]))
    s3.put_object(Bucket=bucket, Key="a", Body=b"x")
    seen, end = ["STANDARD"], time.monotonic() + 4 * DAY_S + 30
    while seen[-1] != "GLACIER_IR" and time.monotonic() < end:
        now = s3.list_objects_v2(Bucket=bucket)["Contents"][0]["StorageClass"]
        if now != seen[-1]:
            seen.append(now)
        time.sleep(0.1)
    assert seen == ["STANDARD", "STANDARD_IA", "GLACIER_IR"]
    assert s3.get_object(Bucket=bucket, Key="a")["Body"].read() == b"x"


@pytest.mark.parametrize("name", ["ObjectSizeGreaterThan", "ObjectSizeLessThan"])
def test_size_filters_reach_the_largest_object(s3, bucket, name):
    largest = 10_000 * 5 * 1024 * MIB
    put_rules(s3, bucket, rule(Filter={name: largest}, Expiration=DAYS))
    assert s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"][0]["Filter"] == {name: largest}
    with fails("MalformedXML", 400):
        put_rules(s3, bucket, rule(Filter={name: largest + 1}, Expiration=DAYS))
