"""The settings of buckets come along, and the survey names those that cannot."""
import json

import botocore.exceptions
import pytest

from local import status_of
from sites import Site

CORS = {"CORSRules": [{"AllowedMethods": ["PUT"], "AllowedOrigins": ["https://app.example.net"], "MaxAgeSeconds": 60}]}
TAGS = [{"Key": "team", "Value": "a b"}]


def encryption_of(s3, bucket):
    return s3.get_bucket_encryption(Bucket=bucket)["ServerSideEncryptionConfiguration"]["Rules"][0]["ApplyServerSideEncryptionByDefault"]


def test_minios_settings_come(single, minio):
    s3, locked, versioned, suspended, plain = minio.s3, minio.bucket(lock=True), minio.bucket(), minio.bucket(versions=True), minio.bucket()
    s3.put_bucket_versioning(Bucket=suspended, VersioningConfiguration={"Status": "Suspended"})
    s3.put_bucket_tagging(Bucket=locked, Tagging={"TagSet": TAGS})
    minio.mc("retention", "set", "--default", "governance", "3d", f"old/{locked}")
    minio.mc("encrypt", "set", "sse-kms", "tests", f"old/{locked}")
    minio.mc("encrypt", "set", "sse-s3", f"old/{versioned}")
    minio.mc("version", "enable", f"old/{versioned}", "--excluded-prefixes", "scratch/")
    for options in (("--prefix", "logs/", "--tags", "a=b", "--expire-days", "30"), ("--expire-delete-marker", "--noncurrent-expire-days", "2"),
                    ("--prefix", "few/", "--noncurrent-expire-newer", "3"), ("--prefix", "all/", "--expire-days", "9", "--expire-all-object-versions")):
        minio.mc("ilm", "rule", "add", f"old/{versioned}", *options)
    minio.mc("quota", "set", f"old/{plain}", "--size", "100KiB")
    minio.mc("anonymous", "set", "download", f"old/{plain}/pub")

    said = " ".join(single.begin(minio, "--fast").split())
    for words in ("scratch/", "covey kms create tests", "not all versions", "after one day"):
        assert words in said
    single.switch()
    here = single.s3_of(minio.key)
    for bucket in (locked, versioned, suspended, plain):
        assert here.get_bucket_versioning(Bucket=bucket).get("Status") == s3.get_bucket_versioning(Bucket=bucket).get("Status")
    assert here.get_object_lock_configuration(Bucket=locked)["ObjectLockConfiguration"] == {
        "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 3}}}
    assert here.get_bucket_tagging(Bucket=locked)["TagSet"] == TAGS
    assert encryption_of(here, locked) == encryption_of(here, versioned) == {"SSEAlgorithm": "AES256"}
    rules = here.get_bucket_lifecycle_configuration(Bucket=versioned)["Rules"]
    assert [rule.pop("ID") for rule in rules] == [rule["ID"] for rule in s3.get_bucket_lifecycle_configuration(Bucket=versioned)["Rules"]]
    assert rules == [{"Status": "Enabled", **rule} for rule in (
        {"Filter": {"And": {"Prefix": "logs/", "Tags": [{"Key": "a", "Value": "b"}]}}, "Expiration": {"Days": 30}},
        {"Filter": {}, "Expiration": {"ExpiredObjectDeleteMarker": True}, "NoncurrentVersionExpiration": {"NoncurrentDays": 2}},
        {"Filter": {"Prefix": "few/"}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1, "NewerNoncurrentVersions": 3}},
        {"Filter": {"Prefix": "all/"}, "Expiration": {"Days": 9}})]
    assert here.get_bucket_cors(Bucket=plain)["CORSRules"][0]["AllowedOrigins"] == ["*"]  # as MinIO answers browsers
    with pytest.raises(botocore.exceptions.ClientError, match="QuotaExceeded"):
        here.put_object(Bucket=plain, Key="large", Body=bytes(200_000))
    minio.url = single.endpoint(1)
    assert "`download`" in minio.mc("anonymous", "get", f"old/{plain}/pub")


def test_a_kms_key_that_is_here_keeps_its_name(single, minio):
    bucket = minio.bucket()
    minio.mc("encrypt", "set", "sse-kms", "tests", f"old/{bucket}")
    assert single.covey(1, "kms", "create", "tests").returncode == 0
    assert "covey kms create" not in single.begin(minio, "--fast")
    single.switch()
    assert single.s3_of(minio.key).put_object(Bucket=bucket, Key="k")["SSEKMSKeyId"] == "tests"


@pytest.fixture
def like_aws():
    """Another Covey has the settings of AWS that MinIO lacks."""
    made = Site("old", nodes=1)
    try:
        made.up()
        made.kind, made.url, made.ca = "s3", made.endpoint(1), None
        yield made
    finally:
        made.down()


def test_the_settings_of_a_store_like_aws_come(single, like_aws):
    s3, bucket, blocked = like_aws.client(1), like_aws.bucket(), like_aws.bucket()
    friend = json.loads(like_aws.covey(1, "key", "create", "--name", "friend", "--json").stdout)

    def reads(name, principal):
        return {"Effect": "Allow", "Principal": principal, "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{name}/*"}

    s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": [reads(bucket, "*"), reads(bucket, {"CanonicalUser": friend["user_id"]})]}))
    s3.put_bucket_policy(Bucket=blocked, Policy=json.dumps({"Statement": [reads(blocked, "*")]}))
    s3.put_public_access_block(Bucket=blocked, PublicAccessBlockConfiguration={"RestrictPublicBuckets": True})
    s3.put_bucket_cors(Bucket=bucket, CORSConfiguration=CORS)
    s3.put_bucket_acl(Bucket=bucket, GrantRead=f"id={friend['user_id']}")
    s3.put_bucket_website(Bucket=bucket, WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})
    rule = {"ID": "cold", "Status": "Enabled", "Filter": {"ObjectSizeGreaterThan": 5}, "Expiration": {"Days": 90},
            "Transitions": [{"Days": 30, "StorageClass": "STANDARD_IA"}]}
    s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})

    said = " ".join(single.begin(like_aws, "--fast", "--no-way-back").split())
    for words in ("website", "ACL", "users of the source store", "public access block"):
        assert words in said
    single.switch()
    here = single.s3_of(like_aws.key)
    assert here.get_bucket_cors(Bucket=bucket)["CORSRules"] == CORS["CORSRules"]
    assert here.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"] == [rule]
    assert json.loads(here.get_bucket_policy(Bucket=bucket)["Policy"]) == {"Statement": [reads(bucket, "*")]}
    with pytest.raises(botocore.exceptions.ClientError) as refused:
        here.get_bucket_policy(Bucket=blocked)
    assert status_of(refused.value) == 404
