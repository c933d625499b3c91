"""MinIO's `metadata=true` in listings, through minio-py."""
import pytest
import requests

from accounts import document
from conftest import ALT, ENDPOINTS, MAIN, make_client, minio_client


def listed(bucket, keys=MAIN, **options):
    return [(one.object_name, one.metadata, one.tags) for one in minio_client(keys).list_objects(bucket, recursive=True, **options)]


def test_metadata_and_tags(s3, wire, bucket):
    s3.put_object(Bucket=bucket, Key="a", Metadata={"model-id": "<v2> & 1", "odd!name": "x"}, ContentType="text/plain", Tagging="set=train&n=1")
    assert wire.request("PUT", f"/{bucket}/b", headers=[("x-amz-meta-city", "Köln"), ("x-amz-meta-bad", "\uffff")]).status == 200
    s3.put_object(Bucket=bucket, Key="c", Metadata={"needs": "the key"}, SSECustomerAlgorithm="AES256", SSECustomerKey="k" * 32)
    assert listed(bucket, include_user_meta=True) == [
        ("a", {"content-type": "text/plain", "X-Amz-Meta-Model-Id": "<v2> & 1", "X-Amz-Missing-Meta": "1"}, {"set": "train", "n": "1"}),
        ("b", {"content-type": "binary/octet-stream", "X-Amz-Meta-City": "Köln", "X-Amz-Meta-Bad": "=?UTF-8?B?77+/?="}, None),
        ("c", {}, None)]
    assert listed(bucket) == [(key, {}, None) for key in "abc"]
    url = make_client(ENDPOINTS[0], signature_version="s3").generate_presigned_url("list_objects", {"Bucket": bucket})
    page = requests.get(f"{url}&metadata=true", timeout=60).text
    assert "<Key>a</Key>" in page and "<User" not in page


@pytest.mark.parametrize("versions", [False, True])
def test_only_what_the_sender_may_read(s3, bucket, versions):
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    for key in ("by-tag", "current", "hidden", "readable", "tags"):
        s3.put_object(Bucket=bucket, Key=key, Metadata={"m": key}, Tagging=f"t={key}")

    def allow(path, action, **more):
        return {"Principal": "*", "Action": action, "Resource": f"arn:aws:s3:::{bucket}{path}", **more}

    read = ["s3:GetObject", "s3:GetObjectVersion"]
    s3.put_bucket_policy(Bucket=bucket, Policy=document(
        allow("", "s3:ListBucket*"), allow("/readable", read), allow("/current", "s3:GetObject"), allow("/tags", "s3:GetObject*Tagging"),
        allow("/*", read, Condition={"StringEquals": {"s3:ExistingObjectTag/t": "by-tag"}})))
    found = listed(bucket, ALT, include_version=versions, extra_query_params={"metadata": "true"})
    assert [(metadata.get("X-Amz-Meta-M"), tags) for _, metadata, tags in found] == [
        ("by-tag", None), (None if versions else "current", None), (None, None), ("readable", None), (None, {"t": "tags"})]
