"""POST Object: browser forms and their policies.

AWS: "Browser-Based Uploads Using POST (AWS Signature Version 4)"."""

import datetime
import json

import pytest

from helpers import fails, read


def form(wire, bucket, conditions=None, fields=(), data=b"hello", minutes=10, change=None, sign=True, key="foo.txt",
         age_s=0, **send):
    """Sends a signed form whose policy covers what it sends, unless told otherwise."""
    date = wire.now(-age_s)
    scope = wire.scope(date)
    base = [("key", key), ("x-amz-algorithm", "AWS4-HMAC-SHA256"), ("x-amz-credential", f"{wire.access}/{scope}"),
            ("x-amz-date", date)]
    if conditions is None:
        conditions = [["starts-with", "$key", ""]]
    expires = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(minutes=minutes)
    document = {"expiration": expires.strftime("%Y-%m-%dT%H:%M:%SZ"),
                "conditions": [{"bucket": bucket}, *({name: value} for name, value in base[1:]), *conditions]}
    if change:
        document = change(document)
    text = document if isinstance(document, str) else json.dumps(document)
    policy, signature = wire.form_signature(text, date, scope)
    all_fields = [*base, *fields, ("policy", policy)] + ([("x-amz-signature", signature)] if sign else [])
    return wire.form(f"/{bucket}", all_fields, data, **send)


def refused(answer, status, code):
    assert answer is not None, "closed without an answer"
    assert (answer.status, answer.code) == (status, code), answer


def test_upload(wire, s3, bucket):
    answer = form(wire, bucket)
    assert answer.status == 204, answer
    assert answer.headers["etag"]
    assert read(s3, bucket, "foo.txt") == b"hello"


def test_by_boto(s3, bucket):
    import requests
    post = s3.generate_presigned_post(bucket, "k/${filename}", Fields={"acl": "private", "Content-Type": "a/b"},
                                      Conditions=[{"acl": "private"}, ["starts-with", "$Content-Type", "a/"],
                                                  ["content-length-range", 1, 100]])
    answer = requests.post(post["url"], data=post["fields"], files={"file": ("name.txt", b"data")}, timeout=20)
    assert answer.status_code == 204, answer.text
    got = s3.get_object(Bucket=bucket, Key="k/name.txt")
    assert (got["Body"].read(), got["ContentType"]) == (b"data", "a/b")


def test_a_page_of_another_origin_sees_the_answer(wire, s3, bucket):
    s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [
        {"AllowedOrigins": ["https://a.test"], "AllowedMethods": ["POST"], "ExposeHeaders": ["ETag"]}]})
    for minutes, status in ((10, 204), (-1, 403)):
        answer = form(wire, bucket, minutes=minutes, headers=[("Origin", "https://a.test")])
        assert (answer.status, answer.headers["access-control-allow-origin"]) == (status, "https://a.test")
    assert "access-control-allow-origin" not in form(wire, bucket, headers=[("Origin", "https://b.test")]).headers


@pytest.mark.parametrize("size", [0, 1, 65536, 3 * 1024 * 1024 + 1])
def test_sizes(wire, s3, bucket, size):
    data = (b"\r\n--covey-form-boundar" * (size // 22 + 1))[:size]
    assert form(wire, bucket, data=data).status == 204
    assert read(s3, bucket, "foo.txt") == data


def test_success_status(wire, bucket):
    for wanted, status in (("200", 200), ("201", 201), ("204", 204), ("404", 204)):
        answer = form(wire, bucket, [["starts-with", "$key", ""], {"success_action_status": wanted}],
                      [("success_action_status", wanted)])
        assert answer.status == status, answer
    answer = form(wire, bucket, [["starts-with", "$key", ""], {"success_action_status": "201"}],
                  [("success_action_status", "201")])
    assert b"<PostResponse>" in answer.body and b"<Key>foo.txt</Key>" in answer.body


def test_redirect(wire, bucket):
    answer = form(wire, bucket, [["starts-with", "$key", ""], ["eq", "$success_action_redirect", "http://x.test/y"]],
                  [("success_action_redirect", "http://x.test/y")])
    assert answer.status == 303, answer
    assert answer.headers["location"].startswith("http://x.test/y?bucket=" + bucket)


def test_names_ignore_case(wire, s3, bucket):
    answer = form(wire, bucket, [["StArTs-WiTh", "$KeY", "foo"], {"AcL": "private"}, ["eq", "$x-AMZ-meta-A", "1"]],
                  [("aCl", "private"), ("X-Amz-Meta-a", "1")])
    assert answer.status == 204, answer
    assert s3.head_object(Bucket=bucket, Key="foo.txt")["Metadata"] == {"a": "1"}


def test_ignored_fields(wire, bucket):
    assert form(wire, bucket, fields=[("x-ignore-this", "1")]).status == 204


@pytest.mark.parametrize("conditions, fields", [
    ([["starts-with", "$key", "bar"]], ()),
    ([["eq", "$key", "foo"]], ()),
    ([{"key": "Foo.txt"}], ()),
    ([["starts-with", "$key", ""], {"acl": "public-read"}], [("acl", "private")]),
    ([["starts-with", "$key", ""], {"x-amz-meta-a": "1"}], ()),
    ([["starts-with", "$key", ""]], [("x-amz-meta-uncovered", "1")]),
    ([["starts-with", "$key", ""]], [("content-language", "de")]),
    ([["starts-with", "$key", ""]], [("submit", "Upload")]),
    ([], ()),
])
def test_conditions_not_met(wire, s3, bucket, conditions, fields):
    refused(form(wire, bucket, conditions, fields), 403, "AccessDenied")
    with fails("404", 404):
        s3.head_object(Bucket=bucket, Key="foo.txt")


def test_a_field_that_may_be_anything_may_be_missing(wire, bucket):
    conditions = [["starts-with", "$key", ""], ["starts-with", "$x-amz-meta-a", ""]]
    assert form(wire, bucket, conditions).status == 204
    assert form(wire, bucket, conditions, [("x-amz-meta-a", "b")]).status == 204
    refused(form(wire, bucket, [*conditions, ["starts-with", "$x-amz-meta-b", "b"]]), 403, "AccessDenied")


def test_a_field_sent_twice_passes_no_condition(wire, s3, bucket):
    """What the policy is asked about is what is done."""
    for key, second in (("mine/a", "yours/a"), ("yours/a", "mine/a")):
        answer = form(wire, bucket, [["starts-with", "$key", "mine/"]], [("key", second)], key=key)
        assert answer.status in (204, 400, 403), answer
    for acl in (("private", "public-read"), ("public-read", "private")):
        form(wire, bucket, [["starts-with", "$key", ""], {"acl": "private"}], [("acl", one) for one in acl], key="mine/b")
    assert {one["Key"] for one in s3.list_objects_v2(Bucket=bucket).get("Contents", [])} <= {"mine/a", "mine/b"}
    assert wire.plain("GET", f"/{bucket}/mine/b").status == 403, "nobody made it public"


def test_a_file_name_leads_nowhere(wire, s3, bucket):
    conditions = [["starts-with", "$key", "mine/"]]
    for name in ("../yours/a", "..\\yours\\a", "/yours/a"):
        assert form(wire, bucket, conditions, key="mine/${filename}", filename=name).status == 204
    assert [one["Key"] for one in s3.list_objects_v2(Bucket=bucket)["Contents"]] == ["mine/a"]


def test_a_file_without_a_name_makes_no_empty_key(wire, s3, bucket):
    assert form(wire, bucket, [["starts-with", "$key", ""]], key="${filename}", filename="").status == 400
    assert s3.list_objects_v2(Bucket=bucket)["KeyCount"] == 0


def test_failed_condition_is_named(wire, bucket):
    answer = form(wire, bucket, [["eq", "$key", "foo"]])
    assert b'Policy Condition failed: ["eq", "$key", "foo"]</Message>' in answer.body, answer


def test_other_bucket(wire, new_bucket):
    one, two = new_bucket(), new_bucket()

    def swap(document):
        document["conditions"][0] = {"bucket": two}
        return document
    refused(form(wire, one, change=swap), 403, "AccessDenied")


def test_no_bucket_in_the_policy(wire, bucket):
    answer = form(wire, bucket, change=lambda d: {**d, "conditions": d["conditions"][1:]})
    refused(answer, 403, "AccessDenied")
    assert answer.message == "Invalid according to Policy: Extra input fields: bucket"


def test_fields_are_kept_as_headers_are(wire, s3, bucket):
    sent = {"Cache-Control": "no-cache", "Content-Disposition": "inline", "Content-Encoding": "gzip", "Content-Language": "de",
            "Content-Type": "a/b", "Expires": "Thu, 01 Dec 2044 16:00:00 GMT", "x-amz-website-redirect-location": "/x",
            "x-amz-meta-a": "Grüße"}
    answer = form(wire, bucket, [["starts-with", "$key", ""], *({name: value} for name, value in sent.items())], sent.items())
    assert answer.status == 204, answer
    got = wire.request("HEAD", f"/{bucket}/foo.txt").headers
    assert {name: got[name.lower()] for name in sent} == {**sent, "x-amz-meta-a": "=?UTF-8?B?R3LDvMOfZQ==?="}


@pytest.mark.parametrize("name, value", [("x-amz-meta-a b", "1"), ("x-amz-meta-ü", "1"), ("x-amz-meta-a", "1\r\nx: y"),
                                         ("content-type", "a/b\x01")])
def test_fields_that_can_be_no_header(wire, bucket, name, value):
    answer = form(wire, bucket, [["starts-with", "$key", ""], {name: value}], [(name, value)])
    refused(answer, 400, "InvalidArgument")


def test_expired(wire, bucket):
    refused(form(wire, bucket, minutes=-1), 403, "AccessDenied")


@pytest.mark.parametrize("least, most, size, code", [(0, 4, 5, "EntityTooLarge"), (6, 9, 5, "EntityTooSmall"),
                                                     (5, 5, 5, None), (0, 0, 0, None),
                                                     (0, 2000000, 3000000, "EntityTooLarge")])
def test_length_range(wire, s3, bucket, least, most, size, code):
    answer = form(wire, bucket, [["starts-with", "$key", ""], ["content-length-range", least, most]], data=b"x" * size)
    assert answer.code == code and answer.status == (400 if code else 204), answer
    assert s3.list_objects_v2(Bucket=bucket)["KeyCount"] == (0 if code else 1)


def test_length_range_is_named(wire, bucket):
    for least, most, limit in ((6, 9, b"<ProposedSize>5</ProposedSize><MinSizeAllowed>6</MinSizeAllowed>"),
                               (0, 4, b"<MaxSizeAllowed>4</MaxSizeAllowed>")):
        answer = form(wire, bucket, [["starts-with", "$key", ""], ["content-length-range", least, most]], data=b"12345")
        assert limit in answer.body, answer


@pytest.mark.parametrize("change", [
    lambda d: "{not json", lambda d: "[]", lambda d: {**d, "expiration": "soon"},
    lambda d: {"conditions": d["conditions"]}, lambda d: {"expiration": d["expiration"]},
    lambda d: {"EXPIRATION": d["expiration"], "conditions": d["conditions"]},
    lambda d: {**d, "conditions": [{}]}, lambda d: {**d, "conditions": [["like", "$key", "x"]]},
    lambda d: {**d, "conditions": [["content-length-range", 0]]},
    lambda d: {**d, "conditions": [["content-length-range", -1, 0]]},
    lambda d: {**d, "conditions": "x"}, lambda d: {**d, "conditions": [7]},
    lambda d: "[" * 5000,
])
def test_bad_documents(wire, bucket, change):
    answer = form(wire, bucket, change=change)
    assert answer is not None and answer.status == 400, answer
    assert answer.code in ("InvalidPolicyDocument", "InvalidArgument"), answer


def test_signatures(wire, bucket):
    def bad(fields):
        return wire.form(f"/{bucket}", fields, b"x")
    date = wire.now()
    policy, signature = wire.form_signature("{}", date)
    base = [("key", "a"), ("x-amz-algorithm", "AWS4-HMAC-SHA256"), ("x-amz-date", date), ("policy", policy)]
    mine = ("x-amz-credential", f"{wire.access}/{wire.scope(date)}")
    refused(bad([*base, mine, ("x-amz-signature", signature[::-1])]), 403, "SignatureDoesNotMatch")
    refused(bad([*base, ("x-amz-credential", f"CVNOBODY/{wire.scope(date)}"), ("x-amz-signature", signature)]), 403,
            "InvalidAccessKeyId")
    answer = bad([*base, mine])
    assert answer.status in (400, 403), answer
    assert wire.form(f"/{bucket}", [("key", "a")], b"x").status == 403, "an anonymous form"


def test_malformed_forms(wire, bucket):
    kind = "multipart/form-data; boundary=b"
    good = b'--b\r\nContent-Disposition: form-data; name="key"\r\n\r\na\r\n'
    for content_type, body in ((kind, b""), (kind, b"junk"), (kind, good), ("multipart/form-data", good),
                               ("multipart/form-data; boundary=" + "b" * 500, good), (kind, good + b"--b--\r\n"),
                               (kind, good * 3000), (kind, b"--b\r\n" + b"X: " + b"y" * 50000 + b"\r\n\r\n"),
                               ("text/plain", good)):
        answer = wire.plain("POST", f"/{bucket}", headers=[("content-type", content_type)], body=body)
        assert answer is not None and 400 <= answer.status < 500, (content_type[:60], body[:60], answer)


def test_no_key(wire, bucket):
    answer = wire.form(f"/{bucket}", [("acl", "private")], b"x")
    assert answer.status in (400, 403), answer


@pytest.mark.parametrize("given, status", [
    ("image/png", 204), ("image/png,image/gif", 204), ("image/png, image/gif", 204),
    ("image/png,text/html", 403), ("text/html,image/png", 403), ("image/png,", 403), ("image/png, image/gif, text/html", 403),
])
def test_each_type_of_a_list_must_do(wire, bucket, given, status):
    """A form for images takes no page, which a browser would run."""
    conditions = [["starts-with", "$key", ""], ["starts-with", "$Content-Type", "image/"]]
    assert form(wire, bucket, conditions, [("Content-Type", given)]).status == status
    anything = [["starts-with", "$key", ""], ["starts-with", "$Content-Type", ""], ["starts-with", "$x-amz-meta-a", "a,"]]
    assert form(wire, bucket, anything, [("Content-Type", given), ("x-amz-meta-a", "a,b")]).status == 204
