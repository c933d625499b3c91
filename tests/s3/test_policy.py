"""Bucket policies: whom they let in and keep out, through every operation. The language itself: tests/unit/store/policy/cases.txt."""

import json

import pytest
import requests

from conftest import ALT, ENDPOINTS, REGION, make_client
from helpers import fails, put_all, read
from wire import Wire


def document(bucket, *statements):
    """A policy; what a statement does not say is: everybody may read all objects."""
    full = [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"} | statement
            for statement in statements or ({},)]
    return json.dumps({"Version": "2012-10-17", "Statement": full})


def both(bucket):
    return [f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"]


@pytest.fixture
def let(s3, bucket):
    """Sets the bucket's policy."""
    return lambda *statements: s3.put_bucket_policy(Bucket=bucket, Policy=document(bucket, *statements))


def url(bucket, key=""):
    return f"{ENDPOINTS[0]}/{bucket}/{key}"


def alt_id():
    return make_client(ENDPOINTS[0], ALT).list_buckets()["Owner"]["ID"]


# ---- the document

def test_it_comes_back_as_it_was(s3, other, bucket):
    text = ' { "Version" : "2012-10-17",\n\t"Statement":[{"Sid":"ü","Effect":"Allow","Principal":{"AWS":"*"},' \
           f'"Action":["s3:GetObject"],"Resource":"arn:aws:s3:::{bucket}/*"}}] }}\n'
    answer = s3.put_bucket_policy(Bucket=bucket, Policy=text)
    assert answer["ResponseMetadata"]["HTTPStatusCode"] == 204
    answer = other.get_bucket_policy(Bucket=bucket)
    assert answer["Policy"] == text
    assert answer["ResponseMetadata"]["HTTPHeaders"]["content-type"] == "application/json"
    other.delete_bucket_policy(Bucket=bucket)
    with fails("NoSuchBucketPolicy", 404):
        s3.get_bucket_policy(Bucket=bucket)
    s3.delete_bucket_policy(Bucket=bucket)


@pytest.mark.parametrize("statement,message", [
    ({"Action": "s3:GetObjects*"}, "Policy has invalid action: s3:getobjects*"),
    ({"Resource": "arn:aws:s3:::another/*"}, "Policy has invalid resource: arn:aws:s3:::another/*"),
    ({"Resource": "photos/*"}, "Policy has invalid resource: photos/*"),
    ({"Action": "s3:ListBucket"}, "Action does not apply to any resource(s) in statement: s3:listbucket applies to arn:aws:s3:::t-"),
    ({"Condition": {"StringEquals": {"s3:nonsense": "x"}}}, "Policy has an invalid condition key"),
    ({"Principal": {"AWS": "arn:aws:iam::000000000000:root"}}, "Invalid principal in policy"),
    ({"Principal": {"CanonicalUser": "0" * 64}}, "Invalid principal in policy"),
    ({"Effect": "Deny", "Principal": {"AWS": "arn:aws:iam::tenant:root"}}, "Invalid principal in policy"),
])
def test_a_refused_document_changes_nothing(s3, wire, bucket, let, statement, message):
    let()
    before = s3.get_bucket_policy(Bucket=bucket)["Policy"]
    answer = wire.request("PUT", f"/{bucket}", [("policy", "")], body=document(bucket, statement).encode())
    assert (answer.status, answer.code) == (400, "MalformedPolicy") and answer.message.startswith(message), answer
    assert s3.get_bucket_policy(Bucket=bucket)["Policy"] == before


def test_where_a_document_is_no_json(wire, bucket):
    text = json.dumps(json.loads(document(bucket)), indent=1).replace("]", ",]")
    answer = wire.request("PUT", f"/{bucket}", [("policy", "")], body=text.encode())
    assert (answer.status, answer.code) == (400, "MalformedPolicy")
    assert answer.message.endswith(": line 10, column 3: trailing comma before the closing bracket"), answer.message


def test_what_is_no_policy(s3, wire, bucket):
    for body in (b"", b"<Policy/>", b"{}", b'{"Statement":' + b"[" * 5000, b"x" * 20481):
        answer = wire.request("PUT", f"/{bucket}", [("policy", "")], body=body)
        assert (answer.status, answer.code) == (400, "MalformedPolicy" if body else "MissingRequestBodyError"), answer
    with fails("NoSuchBucketPolicy", 404):
        s3.get_bucket_policy(Bucket=bucket)


# ---- whom it lets in

def test_everybody_reads(s3, alt, bucket, let):
    put_all(s3, bucket, ["public/a", "private/a"], b"x")
    assert requests.get(url(bucket, "public/a"), timeout=9).status_code == 403
    let({"Resource": f"arn:aws:s3:::{bucket}/public/*"})
    assert requests.get(url(bucket, "public/a"), timeout=9).content == b"x"
    assert read(alt, bucket, "public/a") == b"x"
    assert requests.get(url(bucket, "private/a"), timeout=9).status_code == 403
    with fails("AccessDenied", 403):
        alt.list_objects_v2(Bucket=bucket)
    with fails("AccessDenied", 403):
        alt.put_object(Bucket=bucket, Key="public/b", Body=b"")


def test_one_user(s3, alt, bucket, let):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    let({"Principal": {"CanonicalUser": alt_id()}, "Action": "s3:*", "Resource": both(bucket)})
    assert read(alt, bucket, "k") == b"x"
    alt.put_object(Bucket=bucket, Key="new", Body=b"")
    alt.put_bucket_tagging(Bucket=bucket, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
    assert requests.get(url(bucket, "k"), timeout=9).status_code == 403
    assert bucket in [one["Name"] for one in alt.list_buckets()["Buckets"]]


def test_a_denial_beats_the_owner(s3, other, bucket, let):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    let({"Effect": "Deny", "Action": "s3:*", "Resource": both(bucket)})
    for call in (lambda: other.get_object(Bucket=bucket, Key="k"), lambda: other.list_objects_v2(Bucket=bucket),
                 lambda: other.delete_object(Bucket=bucket, Key="k"), lambda: other.get_bucket_acl(Bucket=bucket)):
        with fails("AccessDenied", 403):
            call()
    other.get_bucket_policy(Bucket=bucket)
    other.delete_bucket_policy(Bucket=bucket)
    assert read(s3, bucket, "k") == b"x"


def test_each_key_of_a_deletion(s3, alt, bucket, let):
    """With dots and encoded slashes, too: they are letters of a key, and lead nowhere."""
    keys = ["tmp/a", "tmp/b", "keep/a", "tmp/../keep/a", "tmp%2Fa"]
    put_all(s3, bucket, keys)
    let({"Action": "s3:DeleteObject", "Resource": f"arn:aws:s3:::{bucket}/tmp/*"})
    answer = alt.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": key} for key in keys]})
    assert {one["Key"] for one in answer["Deleted"]} == {"tmp/a", "tmp/b", "tmp/../keep/a"}
    assert {(one["Key"], one["Code"]) for one in answer["Errors"]} == {("keep/a", "AccessDenied"), ("tmp%2Fa", "AccessDenied")}
    assert [one["Key"] for one in s3.list_objects_v2(Bucket=bucket)["Contents"]] == ["keep/a", "tmp%2Fa"]


def test_versions_are_rights_of_their_own(s3, alt, bucket, let):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    let({"Action": ["s3:ListBucket", "s3:GetObject", "s3:DeleteObject"], "Resource": both(bucket)})
    alt.list_objects_v2(Bucket=bucket)
    with fails("AccessDenied", 403):
        alt.list_object_versions(Bucket=bucket)
    with fails("AccessDenied", 403):
        alt.get_object(Bucket=bucket, Key="k", VersionId="null")
    with fails("AccessDenied", 403):
        alt.delete_object(Bucket=bucket, Key="k", VersionId="null")
    gone = alt.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "k", "VersionId": "null"}]})
    assert gone["Errors"][0]["Code"] == "AccessDenied"


# ---- copies

def test_a_copy_needs_the_source(s3, alt, bucket, new_bucket, let):
    """However the source is written: dots and encoded slashes reach no other key than they name."""
    put_all(s3, bucket, ["public/a", "private/a"], b"x")
    let({"Resource": f"arn:aws:s3:::{bucket}/public/*"})
    mine = new_bucket(client=alt)
    raw = Wire(ENDPOINTS[0], ALT, REGION)

    def copy(source, **query):
        return raw.request("PUT", f"/{mine}/copy", list(query.items()), [("x-amz-copy-source", f"/{bucket}/{source}")])

    upload = {"uploadId": alt.create_multipart_upload(Bucket=mine, Key="copy")["UploadId"], "partNumber": "1"}
    for query in ({}, upload):
        for source in ("public/a", "public%2Fa", "%70ublic/a"):
            assert copy(source, **query).status == 200, source
        for source in ("private/a", "private%2Fa", "%70rivate/a", "private/a?versionId=null"):
            assert copy(source, **query).code == "AccessDenied", source
        for source in ("public/../private/a", "public%2F..%2Fprivate%2Fa", "public/%2E%2E/private/a"):
            assert copy(source, **query).code == "NoSuchKey", source


def test_where_copies_come_from(s3, alt, bucket, new_bucket, let):
    source = new_bucket()
    put_all(s3, source, ["public/a", "private/a"])
    s3.put_bucket_policy(Bucket=source, Policy=document(source))
    let({"Action": "s3:PutObject", "Condition": {"StringLike": {"s3:x-amz-copy-source": f"{source}/public/*"}}})
    alt.copy_object(Bucket=bucket, Key="a", CopySource=f"{source}/public/a")
    alt.copy_object(Bucket=bucket, Key="a", CopySource=f"/{source}/public/a")
    with fails("AccessDenied", 403):
        alt.copy_object(Bucket=bucket, Key="a", CopySource=f"{source}/private/a")
    with fails("AccessDenied", 403):
        alt.put_object(Bucket=bucket, Key="a", Body=b"")


def test_a_copy_is_no_way_around_tags(s3, alt, bucket, new_bucket, let):
    s3.put_object(Bucket=bucket, Key="plain", Body=b"")
    s3.put_object(Bucket=bucket, Key="tagged", Body=b"", Tagging="salary=1")
    let()
    mine = new_bucket(client=alt)
    alt.copy_object(Bucket=mine, Key="a", CopySource=f"{bucket}/plain")
    with fails("AccessDenied", 403):
        alt.copy_object(Bucket=mine, Key="a", CopySource=f"{bucket}/tagged")
    alt.copy_object(Bucket=mine, Key="a", CopySource=f"{bucket}/tagged", TaggingDirective="REPLACE")
    let({"Action": ["s3:GetObject", "s3:GetObjectTagging"]})
    alt.copy_object(Bucket=mine, Key="a", CopySource=f"{bucket}/tagged")


# ---- what a request says

def test_tags_of_the_object(s3, alt, bucket, let):
    s3.put_object(Bucket=bucket, Key="open", Body=b"x", Tagging="security=public")
    s3.put_object(Bucket=bucket, Key="closed", Body=b"x", Tagging="security=private")
    let({"Action": ["s3:GetObject", "s3:PutObjectTagging"],
         "Condition": {"StringEquals": {"s3:ExistingObjectTag/security": "public"}}})
    assert read(alt, bucket, "open") == b"x"
    assert requests.get(url(bucket, "open"), timeout=9).content == b"x"
    with fails("AccessDenied", 403):
        alt.get_object(Bucket=bucket, Key="closed")
    with fails("AccessDenied", 403):
        alt.get_object(Bucket=bucket, Key="nothing")
    close = {"TagSet": [{"Key": "security", "Value": "private"}]}
    alt.put_object_tagging(Bucket=bucket, Key="open", Tagging=close)
    with fails("AccessDenied", 403):
        alt.put_object_tagging(Bucket=bucket, Key="open", Tagging=close)


def test_tags_in_the_request(s3, alt, bucket, let):
    """In a header, in a document, and in neither where a copy takes the source's."""
    let({"Action": ["s3:PutObject", "s3:PutObjectTagging"], "Condition": {"StringEquals": {"s3:RequestObjectTag/team": "red"}}},
        {"Action": ["s3:GetObject", "s3:GetObjectTagging"]})
    alt.put_object(Bucket=bucket, Key="k", Body=b"", Tagging="team=red&a=b")
    for tagging in ("team=blue", ""):
        with fails("AccessDenied", 403):
            alt.put_object(Bucket=bucket, Key="k", Body=b"", Tagging=tagging)
    alt.put_object_tagging(Bucket=bucket, Key="k", Tagging={"TagSet": [{"Key": "team", "Value": "red"}]})
    with fails("AccessDenied", 403):
        alt.put_object_tagging(Bucket=bucket, Key="k", Tagging={"TagSet": [{"Key": "team", "Value": "blue"}]})
    s3.put_object(Bucket=bucket, Key="blue", Body=b"", Tagging="team=blue")
    with fails("AccessDenied", 403):
        alt.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/blue", Tagging="team=red")


def test_acls_in_the_request(s3, alt, bucket, let):
    let({"Action": "s3:PutObject"}, {"Effect": "Deny", "Action": "s3:PutObject", "Condition": {"StringLike": {"s3:x-amz-acl": "public*"}}})
    alt.put_object(Bucket=bucket, Key="a", Body=b"")
    alt.put_object(Bucket=bucket, Key="a", Body=b"", ACL="private")
    with fails("AccessDenied", 403):
        alt.put_object(Bucket=bucket, Key="a", Body=b"", ACL="public-read")
    with fails("AccessDenied", 403):
        alt.create_multipart_upload(Bucket=bucket, Key="a", ACL="public-read")
    let({"Action": "s3:PutObject"}, {"Effect": "Deny", "Action": "s3:PutObjectAcl"})
    alt.put_object(Bucket=bucket, Key="a", Body=b"")
    with fails("AccessDenied", 403):
        alt.put_object(Bucket=bucket, Key="a", Body=b"", ACL="public-read")


def test_parts_of_an_upload_were_judged_when_it_began(s3, alt, bucket, let):
    let({"Action": "s3:PutObject", "Condition": {"StringEquals": {"s3:x-amz-acl": "bucket-owner-full-control"}}})
    with fails("AccessDenied", 403):
        alt.create_multipart_upload(Bucket=bucket, Key="k")
    begun = alt.create_multipart_upload(Bucket=bucket, Key="k", ACL="bucket-owner-full-control")
    upload = {"Bucket": bucket, "Key": "k", "UploadId": begun["UploadId"]}
    etag = alt.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]
    alt.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
    assert read(s3, bucket, "k") == b"x"


def test_nothing_is_overwritten(s3, bucket, let):
    """AWS's own example, with parts of uploads."""
    let({"Effect": "Deny", "Action": "s3:PutObject",
         "Condition": {"Null": {"s3:if-none-match": "true"}, "Bool": {"s3:ObjectCreationOperation": "true"}}})
    s3.put_object(Bucket=bucket, Key="k", Body=b"x", IfNoneMatch="*")
    with fails("AccessDenied", 403):
        s3.put_object(Bucket=bucket, Key="k", Body=b"y")
    upload = {"Bucket": bucket, "Key": "new", "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="new")["UploadId"]}
    parts = {"Parts": [{"PartNumber": 1, "ETag": s3.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]}]}
    with fails("AccessDenied", 403):
        s3.complete_multipart_upload(**upload, MultipartUpload=parts)
    s3.complete_multipart_upload(**upload, MultipartUpload=parts, IfNoneMatch="*")


def test_listings(s3, alt, bucket, let):
    put_all(s3, bucket, ["home/a", "work/a"])
    let({"Action": "s3:ListBucket", "Resource": f"arn:aws:s3:::{bucket}",
         "Condition": {"StringLike": {"s3:prefix": "home/*"}, "NumericLessThanEquals": {"s3:max-keys": "10"}}})
    assert alt.list_objects_v2(Bucket=bucket, Prefix="home/", MaxKeys=10)["KeyCount"] == 1
    for options in ({"Prefix": "home/"}, {"Prefix": "home/", "MaxKeys": 11}, {"Prefix": "work/", "MaxKeys": 1}, {"MaxKeys": 1}):
        with fails("AccessDenied", 403):
            alt.list_objects_v2(Bucket=bucket, **options)


def test_who_may_list_a_key_hears_that_it_is_missing(alt, bucket, let):
    let({"Action": "s3:ListBucket", "Resource": f"arn:aws:s3:::{bucket}", "Condition": {"StringLike": {"s3:prefix": "public/*"}}})
    with fails("404", 404):
        alt.head_object(Bucket=bucket, Key="public/nothing")
    with fails("403", 403):
        alt.head_object(Bucket=bucket, Key="private/nothing")
    answer = requests.head(url(bucket, "private/nothing?prefix=public/"), timeout=9)
    assert answer.status_code == 403


def test_from_where_and_with_what(s3, bucket, let):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")

    def status(**headers):
        return requests.get(url(bucket, "k"), headers=headers, timeout=9).status_code

    for condition, answer in [
        ({"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}, 200),
        ({"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}, 403),
        ({"NotIpAddress": {"aws:SourceIp": "127.0.0.1"}}, 403),
        ({"Bool": {"aws:SecureTransport": "false"}}, 200),
        ({"Bool": {"aws:SecureTransport": "true"}}, 403),
        ({"DateLessThan": {"aws:CurrentTime": "2001-01-01T00:00:00Z"}}, 403),
        ({"DateGreaterThan": {"aws:CurrentTime": "2001-01-01T00:00:00Z"}}, 200),
    ]:
        let({"Condition": condition})
        assert status() == answer, condition
        # Anybody can write this: it is not believed.
        assert status(**{"X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "https"}) == answer
    let({"Condition": {"StringLike": {"aws:Referer": "https://example.org/*", "aws:UserAgent": "Mozilla*"}}})
    assert status(Referer="https://example.org/page", **{"User-Agent": "Mozilla/5"}) == 200
    assert status(Referer="https://example.com/", **{"User-Agent": "Mozilla/5"}) == 403


def test_how_it_was_signed(s3, wire, bucket, let):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    let({"Effect": "Deny", "Condition": {"StringNotEquals": {"s3:authType": "REST-HEADER"}}})
    assert read(s3, bucket, "k") == b"x"
    link = s3.generate_presigned_url("get_object", Params={"Bucket": bucket, "Key": "k"})
    assert requests.get(link, timeout=9).status_code == 403


# ---- forms

def post(bucket, key, client=None, **fields):
    if client:
        conditions = [{name: value} for name, value in fields.items()]
        form = client.generate_presigned_post(bucket, key, Fields=dict(fields), Conditions=conditions)["fields"]
    else:
        form = {"key": key, **fields}
    return requests.post(url(bucket), data=form, files={"file": ("f", b"x")}, timeout=9)


def test_forms(alt, bucket, let):
    """A form's own policy gives no right that the bucket's does not."""
    let({"Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/in/*"},
        {"Effect": "Deny", "Action": "s3:PutObject", "Condition": {"StringLike": {"s3:x-amz-acl": "public*"}}})
    assert post(bucket, "in/a").status_code == 204
    assert post(bucket, "in/a", alt).status_code == 204
    assert post(bucket, "out/a").status_code == 403
    assert post(bucket, "out/a", alt).status_code == 403
    assert post(bucket, "in/../out/a", alt).status_code == 204
    assert post(bucket, "in/a", alt, acl="public-read").status_code == 403
    assert post(bucket, "in/a", acl="public-read").status_code == 403


# ---- public or not

def test_policy_status(s3, bucket, let):
    def public():
        return s3.get_bucket_policy_status(Bucket=bucket)["PolicyStatus"]["IsPublic"]

    assert not public()
    let()
    assert public()
    let({"Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}}})
    assert not public()
    s3.delete_bucket_policy(Bucket=bucket)
    s3.put_bucket_acl(Bucket=bucket, ACL="public-read")
    assert public()


def block(**options):
    names = ("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets")
    return {name: options.get(name, False) for name in names}


def test_public_policies_are_refused(s3, bucket, let):
    s3.put_public_access_block(Bucket=bucket, PublicAccessBlockConfiguration=block(BlockPublicPolicy=True))
    with fails("AccessDenied", 403):
        let()
    let({"Principal": {"CanonicalUser": alt_id()}})
    let({"Effect": "Deny"})


def test_public_policies_do_not_count(s3, alt, bucket, let):
    s3.put_object(Bucket=bucket, Key="k", Body=b"x", ACL="public-read")
    let({}, {"Principal": {"CanonicalUser": alt_id()}})
    assert requests.get(url(bucket, "k"), timeout=9).content == b"x"
    s3.put_public_access_block(Bucket=bucket, PublicAccessBlockConfiguration=block(RestrictPublicBuckets=True))
    assert requests.get(url(bucket, "k"), timeout=9).status_code == 403
    with fails("AccessDenied", 403):
        alt.get_object(Bucket=bucket, Key="k")
    assert read(s3, bucket, "k") == b"x"
    let({"Principal": {"CanonicalUser": alt_id()}})
    assert read(alt, bucket, "k") == b"x"
