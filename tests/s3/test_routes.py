"""A request for one operation is never taken for another: whatever is not built must leave the object alone."""

import itertools
import json

import pytest

from helpers import fails

# Sub-resources of objects and buckets in AWS's API, and one that AWS may add tomorrow.
OF_OBJECTS = ["annotation", "attributes", "encryption", "legal-hold", "part", "renameObject", "restore", "retention",
              "select", "torrent", "uploads", "tomorrow"]
OF_BUCKETS = ["abac", "accelerate", "analytics", "cors", "default-storage-class", "encryption", "inventory",
              "intelligent-tiering", "lifecycle", "metadataAnnotationTable", "metadataConfiguration", "metadataTable",
              "metrics", "object-lock", "policy", "policyStatus", "replication", "session", "versioning", "website",
              "delete", "location", "uploads", "versions", "tomorrow"]
REFUSED = (400, 404, 405, 501)


@pytest.mark.parametrize("method,name", list(itertools.product(["PUT", "DELETE"], OF_OBJECTS + OF_BUCKETS)))
def test_no_subresource_is_a_plain_write(s3, wire, bucket, method, name):
    s3.put_object(Bucket=bucket, Key="k", Body=b"precious")
    answer = wire.request(method, f"/{bucket}/k", [(name, "")], body=b"<x/>" if method == "PUT" else b"")
    assert answer.status in REFUSED, answer
    assert s3.get_object(Bucket=bucket, Key="k")["Body"].read() == b"precious"


@pytest.mark.parametrize("name", OF_BUCKETS + OF_OBJECTS)
def test_no_subresource_deletes_the_bucket(s3, wire, bucket, name):
    answer = wire.request("DELETE", f"/{bucket}", [(name, "")])
    assert answer.status in (204, *REFUSED), answer
    s3.head_bucket(Bucket=bucket)


@pytest.mark.parametrize("method,query,code,message", [
    ("PUT", [("partNumber", "1")], "InvalidArgument", "partNumber"),
    ("PUT", [("uploadId", "x")], "InvalidArgument", "uploadId"),
    ("PUT", [("versionId", "null")], "InvalidArgument", "This operation does not accept a version-id."),
    ("PUT", [("annotationName", "a")], "InvalidArgument", "annotationName"),
    ("DELETE", [("partNumber", "1")], "InvalidArgument", "partNumber"),
    ("PUT", [("acl", ""), ("tagging", "")], "InvalidArgument", "Conflicting query string parameters: acl, tagging"),
    ("PUT", [("annotation", ""), ("annotationName", "a")], "NotImplemented", "PutObjectAnnotation"),
    ("DELETE", [("annotation", ""), ("annotationName", "a")], "NotImplemented", "DeleteObjectAnnotation"),
    ("PUT", [("tomorrow", "")], "NotImplemented", "tomorrow"),
    ("POST", [("acl", "")], "MethodNotAllowed", ""),
])
def test_what_no_operation_has(s3, wire, bucket, method, query, code, message):
    s3.put_object(Bucket=bucket, Key="k", Body=b"precious")
    answer = wire.request(method, f"/{bucket}/k", query, body=b"lost" if method == "PUT" else b"")
    assert answer.code == code and message in answer.message, answer
    assert s3.get_object(Bucket=bucket, Key="k")["Body"].read() == b"precious"


def test_what_aws_ignores(s3, wire, bucket):
    """Names that no operation has, with a value; when reading also without one, as browsers pass by a cache."""
    assert wire.request("PUT", f"/{bucket}/k", [("x-id", "PutObject"), ("mine", "1")], body=b"new").status == 200
    for query in ([("v2", "")], [("x-id", "GetObject")], [("prefix", "")]):
        assert wire.request("GET", f"/{bucket}/k", query).body == b"new"


def test_an_upload_needs_both(s3, wire, bucket):
    upload = s3.create_multipart_upload(Bucket=bucket, Key="k")["UploadId"]
    answer = wire.request("PUT", f"/{bucket}/k", [("uploadId", upload)], body=b"x")
    assert (answer.status, answer.code) == (400, "InvalidArgument"), answer
    assert wire.request("PUT", f"/{bucket}/k", [("uploadId", upload), ("partNumber", "1")], body=b"x").status == 200
    with fails("NoSuchKey", 404):
        s3.get_object(Bucket=bucket, Key="k")


@pytest.mark.parametrize("method,path,command", [
    ("GET", "v3/storageinfo", "covey status"), ("POST", "v3/idp/ldap/policy/attach", "aws iam"), ("GET", "v3/trace", "covey trace"),
    ("POST", "v3/service", "systemctl restart covey"), ("GET", "v4/new", "covey --help")])
def test_minios_admin_api_is_another(wire, method, path, command):
    """Its clients read errors as JSON."""
    answer = wire.request(method, f"/minio/admin/{path}", [("x", "y")])
    error = json.loads(answer.body)
    assert (answer.status, error["Code"]) == (501, "NotImplemented") and "MinIO admin API" in error["Message"]
    assert f"`{command}" in error["Message"]


def test_minios_info_is_not_for_everybody(wire):
    for answer in (wire.request("GET", "/minio/admin/v3/info"), wire.plain("GET", "/minio/admin/v3/info")):
        error = json.loads(answer.body)
        assert (answer.status, error["Code"]) == (403, "AccessDenied") and "`covey status`" in error["Message"]
    assert json.loads(wire.request("GET", "/minio/admin/v3/info", secret="another").body)["Code"] == "SignatureDoesNotMatch"


@pytest.mark.parametrize("method,path", [("PUT", "add-user"), ("GET", "list-users"), ("PUT", "add-service-account")])
def test_minios_users_are_for_administrators(wire, method, path):
    for answer in (wire.request(method, f"/minio/admin/v3/{path}"), wire.plain(method, f"/minio/admin/v3/{path}")):
        assert (answer.status, json.loads(answer.body)["Code"]) == (403, "AccessDenied")


def test_a_bucket_may_be_called_minio(wire, s3, new_bucket):
    new_bucket("minio")
    s3.put_object(Bucket="minio", Key="admin/v3/info", Body=b"x")
    answer = wire.request("GET", "/minio/admin/v3/info")
    assert (answer.status, answer.body) == (200, b"x")
    s3.put_object(Bucket="minio", Key="health/live", Body=b"y")
    assert wire.request("GET", "/minio/health/live").body == wire.presigned("GET", "/minio/health/live").body == b"y"
    assert (wire.plain("GET", "/minio/health/live").status, wire.plain("GET", "/minio/health/other").status) == (200, 403)


@pytest.mark.parametrize("method", ["GET", "HEAD"])
@pytest.mark.parametrize("check", ["live", "ready", "cluster", "cluster/read"])
def test_minios_health_checks_need_no_signature(wire, method, check):
    answer = wire.plain(method, f"/minio/health/{check}")
    assert (answer.status, answer.body) == (200, b"")
